"""The base of the background jobs that poll every shard for work."""

from __future__ import annotations

from abc import ABC, abstractmethod
from typing import TYPE_CHECKING, Any, Final, TypeVar

from twisted.internet.defer import CancelledError, Deferred

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import pause
from cartnet.shop.api.sender import send
from cartnet.shop.shards.probe import is_response

if TYPE_CHECKING:
    from collections.abc import Coroutine, Mapping

    from twisted.internet.interfaces import IReactorTime
    from twisted.logger import Logger

    from cartnet.replication.client.interfaces import Client
    from cartnet.shop.api.call import BoundCall

POLL_SECONDS: Final = 1.0
"""The interval at which a job asks each shard for work."""

T = TypeVar("T")


class ShardJob(ABC):
    """A job that runs on the inventory group's leader, with a polling loop per shard.

    A shard that is down does not delay the other shards. A job must not keep state in
    memory that the next leader would need. It must also be safe for two leaders to run
    it at once.

    :param action: A phrase that describes the job's work. It fills the gap in the
        logged warning "cannot ... of shard s1".
    :param shards: The clients of the shards, by name. Shards may be added to this
        mapping, or removed from it, while the job runs.
    """

    def __init__(
        self,
        action: str,
        shards: Mapping[str, Client],
        clock: IReactorTime,
        request_timeout: float,
        logger: Logger,
    ) -> None:
        self._action = action
        self._shards = shards
        self._clock = clock
        self._request_timeout = request_timeout
        self._logger = logger
        self._loops: list[Deferred[None]] = []

    @abstractmethod
    async def serve(self, shard: Client) -> bool:
        """Do some of a shard's work, and return whether more is waiting."""

    async def prepare(self) -> None:  # noqa: B027 (most jobs need nothing)
        """Set the job up before it polls any shard. This is retried if it fails."""

    def on_elected(self) -> None:
        """Start the loops."""
        self.start(self._follow_shards())

    def on_step_down(self) -> None:
        """Stop all loops."""
        loops, self._loops = self._loops, []
        for loop in loops:
            loop.cancel()

    def start(self, work: Coroutine[Any, Any, None]) -> None:
        """Run a loop until this process stops leading."""
        loop = Deferred.fromCoroutine(work)
        self._loops.append(loop)
        loop.addErrback(lambda failure: failure.trap(CancelledError))

    async def send(self, group: Client, call: BoundCall[T]) -> T:
        """Send a call that is safe to repeat, and retry for one request timeout."""
        deadline = self._clock.seconds() + self._request_timeout
        return await send(group.call, call, resend=True, deadline=deadline)

    async def _follow_shards(self) -> None:
        await self._prepare_until_done()
        started: set[str] = set()
        while True:
            for name in [name for name in self._shards if name not in started]:
                started.add(name)
                self.start(self._poll(name))
            await pause(self._clock, POLL_SECONDS)

    async def _prepare_until_done(self) -> None:
        last_problem = None
        while True:
            try:
                return await self.prepare()
            except CancelledError:
                raise
            except Exception as error:
                if str(error) != last_problem:
                    self._logger.failure("cannot {task} yet", task=self._action)
                last_problem = str(error)
            await pause(self._clock, POLL_SECONDS)

    async def _poll(self, name: str) -> None:
        last_problem = None
        while True:
            shard, has_more = self._shards.get(name), False  # None while it is lost.
            try:
                has_more = shard is not None and await self.serve(shard)
                last_problem = None
            except CancelledError:
                raise
            except Exception as error:
                if str(error) != last_problem:
                    self._report(name, error)
                last_problem = str(error)
            await pause(self._clock, 0 if has_more else POLL_SECONDS)

    def _report(self, shard: str, error: Exception) -> None:
        task = f"{self._action} of shard {shard}"
        if not isinstance(error, ApiError):
            self._logger.failure("cannot {task}", task=task)
        elif is_response(error):  # A group without a leader is reported elsewhere.
            self._logger.warn(
                "cannot {task} for now: {why}", task=task, why=error.message
            )
