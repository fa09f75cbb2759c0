"""Message brokers, each as one server on the loopback address: NATS JetStream, RabbitMQ, and ActiveMQ with XA."""

import shutil
from collections.abc import Mapping
from pathlib import Path
from typing import ClassVar

from ..declared import Member, Options, Program
from ..declared.roles import CLIENT, listens
from ..xa.coordinator.activemq import SOURCE, BrokerSession
from ..xa.coordinator.branch import Unreachable

JAVA = Path("/usr/share/java")
"""Where Debian keeps libraries of Java."""
JARS = (
    "activemq-broker", "activemq-client", "activemq-kahadb-store", "activemq-openwire-legacy", "activemq-protobuf",
    "geronimo-j2ee-management-1.1-spec", "geronimo-jms_1.1_spec", "geronimo-jta-1.2-spec", "hawtbuf", "slf4j-api",
    "slf4j-nop",
)  # fmt: skip


class NatsProgram(Program):
    """Its options are those of its command line, without their dashes."""

    title = "NATS"
    binary = "nats-server"
    package = "Debian's package nats-server"
    libraries: ClassVar[Mapping[str, str]] = {"nats": "nats-py"}

    def command(self, member: Member, options: Options) -> list[str]:
        """See :class:`..declared.roles.Program`, here and below."""
        given = {"store_dir": member.path, "addr": member.address, "port": member.port, **options}
        return [self.path(), "--jetstream", *(f"--{name}={value}" for name, value in given.items())]

    async def answers(self, member: Member) -> bool:
        """Whether it listens, which it does only after it has recovered."""
        return await listens(member)


class RabbitProgram(Program):
    """It takes no options."""

    title = "RabbitMQ"
    binary = "rabbitmq-server"
    package = "Debian's package rabbitmq-server"
    libraries: ClassVar[Mapping[str, str]] = {"aio_pika": "aio-pika"}
    ports = (CLIENT, "mapper", "distribution")
    start_s = 120.0

    def path(self) -> str:
        """The script itself; the one on Debian's PATH changes to the user and folders of the system's own server."""
        script = Path("/usr/lib/rabbitmq/bin/rabbitmq-server")
        return str(script) if script.exists() else ""

    def command(self, member: Member, options: Options) -> list[str]:
        """The server. Without a port mapper of ours, Erlang would start one that listens everywhere and stays."""
        member.servers.start("epmd", ["epmd", "-address", member.address, "-port", str(member.ports["mapper"])])
        member.put("plugins", "[].\n")
        member.put("rabbitmq.conf", f"listeners.tcp.1 = {member.address}:{member.port}\n")
        return [self.path()]

    def environment(self, member: Member) -> Mapping[str, str]:
        """Its configuration."""
        folder = member.path
        environment = {
            "HOME": folder,  # of Erlang's cookie
            "ERL_EPMD_ADDRESS": member.address,
            "ERL_EPMD_PORT": member.ports["mapper"],
            "ERL_FLAGS": "+S 1:1 -start_epmd false -kernel inet_dist_use_interface {127,0,0,1}",
            "RUNNING_UNDER_SYSTEMD": 1,  # the script then becomes the server, instead of its parent
            "RABBITMQ_SCHEDULER_BIND_TYPE": "u",
            "RABBITMQ_NODENAME": "broker@localhost",
            "RABBITMQ_DIST_PORT": member.ports["distribution"],
            "RABBITMQ_CONF_ENV_FILE": folder / "none",
            "RABBITMQ_ADVANCED_CONFIG_FILE": folder / "none.config",
            "RABBITMQ_CONFIG_FILE": folder / "rabbitmq.conf",
            "RABBITMQ_CONFIG_FILES": folder / "none",
            "RABBITMQ_ENABLED_PLUGINS_FILE": folder / "plugins",
            "RABBITMQ_MNESIA_BASE": folder / "data",
            "RABBITMQ_LOG_BASE": folder,
            "RABBITMQ_LOGS": "-",
        }
        return {name: str(value) for name, value in environment.items()}

    async def answers(self, member: Member) -> bool:
        """Whether it listens, which it does only after it has recovered."""
        return await listens(member)


class ActiveProgram(Program):
    """A small Java program of ours that runs the broker and offers its XA, which JMS has for Java only."""

    title = "ActiveMQ"
    binary = "java"
    package = "Debian's package activemq"

    def missing(self) -> str | None:
        """What to install."""
        if shutil.which("javac") is None:
            return "no Java compiler is installed: install Debian's package default-jdk-headless"
        if not all((JAVA / f"{jar}.jar").exists() for jar in JARS):
            return "ActiveMQ is not installed: install Debian's package activemq"
        return None

    def install(self, member: Member) -> None:
        """Compile the program."""
        member.run(["javac", "-cp", _classes(), "-d", member.name, str(SOURCE)])

    def command(self, member: Member, options: Options) -> list[str]:
        """The broker."""
        return ["java", "-Xmx256m", "-cp", _classes(member.name), "Broker", str(member.port), member.name]

    async def answers(self, member: Member) -> bool:
        """Whether it accepts a session."""
        try:
            (await BrokerSession.connect(member.port, 1.0)).close()
        except (OSError, Unreachable):
            return False
        return True


def _classes(*more: str) -> str:
    return ":".join([*more, *(str(JAVA / f"{jar}.jar") for jar in JARS)])


NATS, RABBITMQ, ACTIVEMQ = NatsProgram(), RabbitProgram(), ActiveProgram()
