"""The first trial of a process measures what later ones do."""

import subprocess
import sys

FINAL_READ = """
import sys
from types import SimpleNamespace

from bench.runtime.ray.node.generator import Generator
from bench.trial import Trial
from bench.trial.mutation import load_family
from bench.workload.final import final_read

generator = Generator(Trial(protocol="ring"), load_family("ring", None), None, [SimpleNamespace()], None)
before = set(sys.modules)
final_read(generator.load)
print(sorted(set(sys.modules) - before))
"""


def test_the_final_read_begins_without_an_import() -> None:
    """The last requests of the load are still open then, so an import would count as their latency."""
    done = subprocess.run([sys.executable, "-c", FINAL_READ], capture_output=True, text=True, check=False)
    assert done.stdout.strip() == "[]", done.stderr
