# Two commands do everything on a fresh clone: `make demo` and `make test`.
PYTHON ?= python3
VENV := .venv
BIN := $(VENV)/bin
STAMP := $(VENV)/.installed

# Tests start hundreds of processes, each of which would compile the whole package anew.
unexport PYTHONDONTWRITEBYTECODE

.PHONY: setup demo test quick lint results docs long near bench fast lowest clean

setup: $(STAMP)

$(STAMP): pyproject.toml constraints.txt
	@$(PYTHON) -c 'import sys; sys.exit(0 if sys.version_info >= (3, 11) else "quorumbench needs Python 3.11 or newer; try: make PYTHON=python3.11 setup")'
	@test -d $(VENV) || $(PYTHON) -m venv $(VENV)
	@echo "installing quorumbench and its dependencies into $(VENV) (a few minutes the first time)"
	@$(BIN)/python -m pip install --quiet --disable-pip-version-check -c constraints.txt -e ".[dev]"
	@touch $(STAMP)

demo: setup
	$(BIN)/bench sweep raft election_timeout_s=50ms..100ms,250ms..500ms,500ms..1s --rate 200 --arrival constant --duration 3 \
	  --latency "lognormal(5ms,0.5)" --fault "pause leader at 300ms for 120ms" --fault "crash leader at 1s" \
	  --show needless_elections

lint: setup
	$(BIN)/ruff check .
	$(BIN)/mypy
	$(BIN)/mypy $(wildcard experiments/*/ask_*.py)
	$(BIN)/lint-imports
	$(BIN)/python -m bench.refresh.pages --check

# Reruns a few trials of each published result, regenerates the stale ones and refreshes the pages (docs/results.md).
results: setup
	$(BIN)/python -m bench.refresh $(ARGS)

# The manual as a static site with a search, in build/site. It needs no network and no server.
docs: setup
	@$(BIN)/python -m pip install --quiet --disable-pip-version-check -c constraints.txt -e ".[docs]"
	$(BIN)/python -m bench.refresh.site

# What starts real processes runs after the rest: the tests that share a Ray on one worker, a file at a time on the other.
# What holds real time against a bound runs last, with nothing beside it. A machine that others use can hold up both
# beyond any deadline: tests/reruns.py reruns a test once for a missed deadline or a void trial, and for nothing else.
PYTEST := $(BIN)/python -m pytest
REAL := $(shell grep -rlE "mark\.(live|alone)" tests --include="test_*.py")
LIVE := --dist loadgroup -m "live and not alone and not long" $(REAL)
ALONE := -m "alone and not long" $(REAL)

quick: setup
	$(PYTEST) -n logical --dist worksteal -m "not live and not alone and not long"

# mypy uses one core only, so the tests begin beside it.
test: setup
	@$(MAKE) --no-print-directory -j2 lint quick
	$(PYTEST) -n 2 $(LIVE)
	$(PYTEST) $(ALONE)

# Every test at full length, real servers and benchmarks included; after a kill it goes on where it was.
long: lint
	$(BIN)/python -m tests.long $(PARTS)

# The tests nearest to what changed since the last commit, or since BASE, for about a minute.
near: setup
	@$(BIN)/ruff check .
	@$(BIN)/python -m tests.near $(BASE)

bench: setup
	$(PYTEST) --benchmark-enable tests/benchmarks -m "not alone"

fast: setup
	$(PYTEST) -n logical --dist worksteal -m "not live and not alone and not slow and not long"

# The quick tests with the oldest releases that pyproject.toml admits of what it names: whether its lower bounds hold.
LOWEST := build/lowest
lowest: setup
	$(BIN)/python -m pip install --quiet --disable-pip-version-check uv
	$(BIN)/uv venv --quiet --clear --python $(BIN)/python $(LOWEST)
	$(BIN)/uv pip install --quiet --python $(LOWEST)/bin/python --resolution lowest-direct -e ".[dev]"
	$(LOWEST)/bin/python -m pytest -n auto --dist worksteal -m "not live and not alone and not slow and not long"

clean:
	rm -rf $(VENV) runs build *.egg-info
