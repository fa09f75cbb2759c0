"""MariaDB."""

from collections.abc import Mapping
from pathlib import Path
from typing import ClassVar

from ..declared import Member, Options, Program, found
from .coordinator.branch import Unreachable
from .coordinator.mariadb import MariaSession

ACCESS = """\
DELETE FROM mysql.global_priv WHERE User = '';
UPDATE mysql.global_priv SET Priv = JSON_SET(Priv, '$.authentication_string', PASSWORD('{password}'))
WHERE User = 'root';
FLUSH PRIVILEGES;
"""
"""What the server runs before it accepts a connection. It is installed with several accounts that need no password."""


class MariaProgram(Program):
    """Its options are those of its command line, without their dashes."""

    title = "MariaDB"
    binary = "mariadbd"
    package = "Debian's package mariadb-server"
    libraries: ClassVar[Mapping[str, str]] = {"asyncmy": "asyncmy"}
    user = "mysql"

    def version(self) -> str:
        """See :class:`..declared.roles.Program`, here and below."""
        return self.told("--no-defaults", "--version").partition("Ver ")[2].split("-")[0]

    def environment(self, member: Member) -> Mapping[str, str]:
        """A temporary folder that its user can write to."""
        return {"TMPDIR": str(member.path)}

    def install(self, member: Member) -> None:
        """Create the system tables."""
        script = found("mariadb-install-db") or str(Path(self.path()).with_name("mariadb-install-db"))
        options = ["--no-defaults", f"--datadir={member.path}/data", "--auth-root-authentication-method=normal"]
        member.run(["env", f"TMPDIR={member.path}", script, *options])
        member.put("access.sql", ACCESS.format(password=member.password))

    def command(self, member: Member, options: Options) -> list[str]:
        """The server."""
        given = {
            "datadir": member.path / "data",
            "port": member.port,
            "bind-address": member.address,
            "socket": "socket",  # within its data folder: the path of a socket has at most 107 characters
            "pid-file": member.path / "pid",
            "init-file": member.path / "access.sql",
            **options,
        }
        return [self.path(), "--no-defaults", *(f"--{name}={value}" for name, value in given.items())]

    async def answers(self, member: Member) -> bool:
        """Whether it accepts a session."""
        try:
            (await MariaSession.connect(member.port, 1.0, member.password)).close()
        except (OSError, Unreachable):
            return False
        return True


MARIADB = MariaProgram()
