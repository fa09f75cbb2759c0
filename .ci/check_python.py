"""Exits with a message unless the release of Ray in constraints.txt has a wheel for this Python.

`make` runs it before it installs anything, so it must also work on the old Pythons that it refuses.
"""

import platform
import sys
import sysconfig

VERSION = (3, 14, 2)
"""On earlier patch releases, each call to an async actor leaks memory."""
MACHINES = (("Linux", "x86_64"), ("Linux", "aarch64"), ("Darwin", "arm64"))


def objection():
    """Why this Python will not do; empty if it will."""
    system, machine = platform.system(), platform.machine()
    if (system, machine) not in MACHINES:
        refusal = f"quorumbench needs Ray for Linux (x86-64, ARM) or Apple silicon, and this is {system} on {machine}."
        return refusal + " On Apple silicon, choose a Python that is built for arm64." * (system == "Darwin")
    if system == "Linux" and platform.libc_ver()[0] != "glibc":
        return "quorumbench needs Ray, which has wheels only for a Linux with glibc."
    kind = "free-threaded CPython" if sysconfig.get_config_var("Py_GIL_DISABLED") else platform.python_implementation()
    if kind != "CPython" or sys.version_info[:2] != VERSION[:2] or sys.version_info[:3] < VERSION:
        needed, this = (".".join(map(str, version[:3])) for version in (VERSION, sys.version_info))
        series = needed.rpartition(".")[0]
        return f"quorumbench needs standard CPython {needed} or a later {series}, and this is {kind} {this}."
    return ""


if __name__ == "__main__":
    sys.exit(objection() or 0)
