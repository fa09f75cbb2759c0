# Two commands do everything on a fresh clone: `make demo` and `make test`.
VERSION := $(shell cat .python-version)
UV := $(shell command -v uv)
VENV := .venv
BIN := $(VENV)/bin
STAMP := $(VENV)/.installed

# Tests start hundreds of processes, each of which would compile the whole package anew.
unexport PYTHONDONTWRITEBYTECODE

.PHONY: setup no-python demo test test-all test-rest live pure slow-list lint results renew performance docs long near bench newest clean

setup: $(STAMP)

# venv writes `activate` last, so an environment without it is unfinished.
CHECK := .ci/check_python.py
USABLE := test -f $(BIN)/activate && $(BIN)/python $(CHECK) && { $(BIN)/python -m pip --version || $(BIN)/python -m ensurepip; }
CHOSEN := $(or $(PYTHON),python$(VERSION))
FOUND = command -v $(CHOSEN) >/dev/null || { echo "quorumbench needs Python $(VERSION), and $(CHOSEN) was not found." >&2; false; }
ADVICE = echo "Install uv, which fetches that Python for you (pipx install uv, or https://docs.astral.sh/uv), and run make again." >&2; \
	echo "Or install Python $(VERSION) (https://www.python.org/downloads), and run: make PYTHON=/path/to/python$(VERSION) setup" >&2
SUITABLE = { $(FOUND); } && $(CHOSEN) $(CHECK) || { $(ADVICE); exit 1; }

# uv finds or fetches a Python that pyproject.toml admits, unless PYTHON names one.
ifeq ($(UV),)
INSTALL := $(BIN)/python -m pip install --quiet --disable-pip-version-check -c constraints.txt
else
INSTALL := "$(UV)" pip install --quiet --compile-bytecode --python $(BIN)/python -c constraints.txt
endif
ifeq ($(if $(PYTHON),,$(UV)),)
CREATE = $(SUITABLE); $(CHOSEN) -m venv --clear $(VENV)
else
ADMITTED := $(shell sed -n 's/^requires-python = "\([^"]*\)".*/\1/p' pyproject.toml)
CREATE = "$(UV)" venv --quiet --clear --seed --python "cpython$(ADMITTED)" $(VENV) && $(BIN)/python $(CHECK)
endif

# An upgrade of the system may have removed the Python to which the environment links.
$(STAMP): pyproject.toml constraints.txt $(if $(realpath $(BIN)/python),,no-python)
	@{ $(USABLE); } >/dev/null 2>&1 || { $(CREATE); }
	@echo "installing quorumbench and its dependencies into $(VENV) (a few minutes the first time)"
	@$(INSTALL) -e ".[dev]"
	@touch $(STAMP)

SIMULATE = $(shell $(BIN)/python -c 'from bench.support.platforms import is_linux; print("" if is_linux() else "--runtime sim")')

demo: setup
	@test -z "$(SIMULATE)" || echo "Live trials need Linux, so the demo simulates its trials."
	$(BIN)/bench sweep raft election_timeout_s=50ms..100ms,250ms..500ms,500ms..1s --arrival constant --duration 3 \
	  --latency "lognormal(5ms,0.5)" --fault "pause leader at 300ms for 120ms" --fault "crash leader at 1s" \
	  --show needless_elections --decide --budget 120 $(SIMULATE)

lint: setup
	$(BIN)/ruff check .
	$(BIN)/mypy
	$(BIN)/mypy $(wildcard experiments/*/ask_*.py)
	$(BIN)/lint-imports
	$(BIN)/python -m bench.tools.refresh.pages --check

# Reruns a few trials of each published result, regenerates the stale ones and refreshes the pages (docs/results.md).
# Those that these pages show must be made with this release.
LEAD_PAGES := README.md $(wildcard docs/tutorial*.md) docs/tradeoffs.md
results: setup
	$(BIN)/python -m bench.tools.refresh $(addprefix --lead=,$(LEAD_PAGES)) $(ARGS)

# Rewrites transcripts, and the noted seeds and scenarios of mutants, after a change of a protocol (docs/testing.md).
renew: setup
	$(BIN)/python -m tests.renew $(ARGS)

# Rewrites the table of simulated performance, tests/protocols/performance.md. ARGS names protocols.
performance: setup
	$(BIN)/python -m tests.protocols.performance $(ARGS)

# The manual as a static site with a search, in build/site. It needs no network and no server.
docs: setup
	@$(INSTALL) -e ".[docs]"
	$(BIN)/python -m bench.tools.refresh.site

PYTEST := $(BIN)/python -m pytest
PARALLEL := -n logical --dist worksteal
SLOW := $(PYTEST) $(PARALLEL) --listed -m "slow and not live and not alone and not long"
# These tests do not depend on real time.
PURE := tests/protocols tests/bench/checkers
# Naming the files that use a marker saves collecting all the others.
marked = $$(grep -rlF "mark.$(1)" tests --include="test_*.py")

# Every test that is not slow, and one live sweep (tests/quick.py). It needs no root, and skips what needs Linux
# on any other system (tests/linux.py).
test: setup
	$(BIN)/ruff check .
	$(PYTEST) $(PARALLEL) --quick

test-all: test
	@$(MAKE) --no-print-directory test-rest

# What `make test` leaves out. The live tests mostly wait, so the linters and the pure tests run beside them at low
# priority. Tests that hold real time against a bound run last, with nothing beside them. tests/reruns.py deals with
# delays on a busy machine.
test-rest: setup
	@$(MAKE) --no-print-directory -j3 live background-lint background-pure
	$(SLOW) $(addprefix --ignore=,$(PURE))
	$(PYTEST) -m "alone and not long" $(call marked,alone)

# One worker takes the tests that share a Ray, and the other takes a file at a time.
live: setup
	$(PYTEST) -n 2 --dist loadgroup -m "slow and live and not alone and not long" $(call marked,live)

pure: setup
	$(SLOW) $(PURE)

background-%:
	@nice $(MAKE) --no-print-directory $*

# Rewrites tests/slow.txt from the times that pytest last recorded. ARGS=PATH measures and updates only those files.
slow-list: setup
	$(BIN)/python -m tests.relist $(ARGS)

# The next shard of every test at full length, on a frozen commit (docs/testing.md). ARGS=--status lists what has passed.
# COMMIT counts only on the command line, because CI systems export a variable of that name.
long: setup
	$(BIN)/python -m tests.long $(PARTS) $(if $(filter command line,$(origin COMMIT)),--commit='$(COMMIT)') $(ARGS)

# The tests nearest to what changed since the last commit, or since BASE, for about a minute.
near: setup
	@$(BIN)/ruff check .
	@$(BIN)/python -m tests.near $(BASE)

bench: setup
	$(PYTEST) --benchmark-enable tests/benchmarks -m "not alone"

# The quick tests, with the newest release of every dependency.
NEWEST := build/newest
newest: setup
	$(BIN)/python -m venv --clear $(NEWEST)
	$(NEWEST)/bin/python -m pip install --quiet --disable-pip-version-check -e ".[dev]"
	$(NEWEST)/bin/python -m pytest $(PARALLEL) --quick

clean:
	rm -rf $(VENV) runs build *.egg-info
