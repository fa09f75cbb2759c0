"""The process that drives live trials for :class:`.lanes.Lanes`, and the orders that it takes."""

import threading
from contextlib import ExitStack, suppress
from multiprocessing.connection import Connection
from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec

from .. import run
from ..errors import HarnessError, UsageError
from ..runtime import receiving
from ..runtime.joining import join
from ..support.hidden import remember
from ..trial import Floor, Trial
from ..trial.sample import listening
from .live import LiveTrials, run_granted
from .worker import run_one, signed, start_worker

if TYPE_CHECKING:
    from ..runtime.ray.driver.session import RaySession


class Way(NamedTuple):
    """The connection details with which a lane joins the Ray cluster of the runner's process."""

    name: str
    address: str
    embedded: bool
    runtime_env: dict[str, Any]


def way_to(trials: LiveTrials) -> Way | None:
    """Return how a lane connects to the executor's Ray cluster, or None under Ray Client, which hides the address."""
    import ray
    from ray.util.client import ray as client

    name = trials.session.reservations.name
    if trials.address is not None:
        return Way(name, trials.address, False, {})
    if client.is_connected():  # type: ignore[no-untyped-call]
        return None
    context, embedded = ray.get_runtime_context(), trials.session.cluster.embedded
    return Way(name, context.gcs_address, embedded, {} if embedded else dict(context.runtime_env))


class Order(msgspec.Struct, frozen=True):
    """A trial for a lane, with the Ray node of each CPU that is reserved for it, and those known to be lost.

    ``hidden`` has the values of a program's variables, which the trial itself does not hold.
    """

    trial: Trial
    machines: tuple[str, ...] = ()
    floor: Floor | None = None
    lost: frozenset[str] = frozenset()
    hidden: dict[str, str] = {}
    ray_is_behind: bool = False


def drive(pipe: Connection, way: Way | None, entry: str, bundle: bytes) -> None:
    """Run live trials until the other end of the pipe is closed. Each answer also names the machines that were lost.

    The samples of a trial go through the same pipe, before its answer.
    """
    start_worker()
    sending = threading.Lock()  # samples come from another thread

    def send(message: object) -> None:
        with sending, suppress(BrokenPipeError):  # the next read finds that the other end is closed
            pipe.send(message)

    with ExitStack() as stack:
        try:
            receiving.install(bundle)
            session = None if way is None else stack.enter_context(_joined(way))
        except (HarnessError, UsageError) as error:
            pipe.send(str(error))  # its stderr is hidden with Ray's
            return
        stack.enter_context(listening(send))
        while True:
            try:
                order = msgspec.json.decode(pipe.recv_bytes(), type=Order)
            except EOFError:
                return
            if session is None:
                send((signed(run_one(order.trial, entry)), False, set()))
                continue
            session.pool.lost.update(order.lost)
            remember(order.hidden)
            result = run_granted(session, order.trial, entry, order.machines, order.floor)
            if result.cpus is not None:
                cpus = msgspec.structs.replace(result.cpus, side_by_side=True, after_lost_host=order.ray_is_behind)
                result = msgspec.structs.replace(result, cpus=cpus)
            send((signed(result), result.error is not None, session.pool.lost - order.lost))


def _joined(way: Way) -> RaySession:
    name, address, embedded, runtime_env = way
    if runtime_env:  # of the user's own ray.init
        join(address, runtime_env=runtime_env)
    return run.open_session(address, name=name, embedded=embedded)
