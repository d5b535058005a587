"""The base classes of the features' background jobs."""

from abc import ABC, abstractmethod
from collections.abc import Coroutine
from contextlib import suppress
from typing import Any, ClassVar, Final, override

from twisted.internet.defer import CancelledError, Deferred
from twisted.python.failure import Failure

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import pause, with_timeout
from cartnet.replication.client.interfaces import Client
from cartnet.replication.objects.commands import Command
from cartnet.shop.api.call import BoundCall
from cartnet.shop.api.errors import timed_out
from cartnet.shop.api.sender import send
from cartnet.shop.jobs.context import JobContext
from cartnet.shop.shards.probe import is_response

POLL_SECONDS: Final = 1.0
"""The interval at which a job asks each shard for work."""

QUEUE_POLL_SECONDS: Final = 2.0
"""The interval at which a job looks for work in its queue."""


class Job(ABC):
    """A job that runs while its process leads the inventory group.

    A job must not keep state in memory that the next leader would need. It must also be
    safe for two leaders to run it at once.

    :cvar action: A phrase that describes the job's work. It fills the gap in logged
        messages such as "cannot ... of shard s1".
    """

    action: ClassVar[str]

    def __init__(self, context: JobContext) -> None:
        self._store = context.store
        self._shards = context.shards
        self._settings = context.settings
        self._clock = context.clock
        self._request_timeout = context.timeout
        self._logger = context.logger
        self._loops: list[Deferred[None]] = []
        self._last_problems: dict[str, str] = {}

    @abstractmethod
    async def run(self) -> None:
        """Run the job's main loop until it is cancelled."""

    def on_elected(self) -> None:
        """Start the main loop."""
        self.start(self.run())

    def on_step_down(self) -> None:
        """Stop all loops. The next leader repeats any unfinished work."""
        loops, self._loops = self._loops, []
        for loop in loops:
            loop.cancel()

    def start(self, work: Coroutine[Any, Any, None]) -> None:
        """Run a loop until this process stops leading."""
        loop = Deferred.fromCoroutine(work)
        self._loops.append(loop)
        loop.addErrback(self._on_failure)

    async def send[T](self, group: Client, call: BoundCall[T]) -> T:
        """Send a call that is safe to repeat, and retry for one request timeout."""
        return await send(group.call, call, resend=True, deadline=self._deadline())

    def in_time[T](self, request: Deferred[T]) -> Deferred[T]:
        """Limit a request to the inventory to one request timeout."""
        return with_timeout(self._clock, self._request_timeout, request, timed_out)

    def _deadline(self) -> float:
        return self._clock.seconds() + self._request_timeout

    def _report(self, shard: str, error: Exception) -> None:
        """Log why the job's work for a shard has failed, once for each cause."""
        if self._last_problems.get(shard) == str(error):
            return
        self._last_problems[shard] = str(error)
        task = f"{self.action} of shard {shard}"
        if not isinstance(error, ApiError):
            self._logger.failure("cannot {task}", task=task)
        elif is_response(error):  # A group without a leader is reported elsewhere.
            self._logger.warn(
                "cannot {task} for now: {why}", task=task, why=error.message
            )

    def _on_failure(self, failure: Failure) -> None:
        if not failure.check(CancelledError):
            self._logger.failure("cannot {task} any longer", failure, task=self.action)


class QueueJob(Job):
    """A job that works through a queue in the inventory's tables."""

    async def record(self, outcome: Command) -> None:
        """Propose an outcome until it is applied, so that no work is done twice."""
        while True:
            with suppress(ApiError):
                await self.in_time(self._store.propose(outcome))
                return
            await pause(self._clock, QUEUE_POLL_SECONDS)


class ShardJob(Job):
    """A job with a polling loop per shard, so that a dead shard delays no other."""

    @abstractmethod
    async def serve(self, shard: Client) -> bool:
        """Do some of a shard's work, and return whether more is waiting."""

    async def prepare(self) -> None:
        """Set the job up before it polls any shard. This is retried if it fails."""

    @override
    async def run(self) -> None:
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
                    self._logger.failure("cannot {task} yet", task=self.action)
                last_problem = str(error)
            await pause(self._clock, POLL_SECONDS)

    async def _poll(self, name: str) -> None:
        while True:
            shard, has_more = self._shards.get(name), False  # None while it is lost.
            try:
                has_more = shard is not None and await self.serve(shard)
                self._last_problems.pop(name, None)
            except CancelledError:
                raise
            except Exception as error:
                self._report(name, error)
            await pause(self._clock, 0 if has_more else POLL_SECONDS)
