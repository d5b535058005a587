"""A balancer's handlers: the username directory, and the router for all other calls."""

from __future__ import annotations

from typing import TYPE_CHECKING

from twisted.internet.defer import Deferred

from cartnet.base import versions
from cartnet.base.errors import Refused
from cartnet.base.limits import LOCATE_HERE_SECONDS_MAX
from cartnet.base.timeouts import within
from cartnet.shop.accounts import directory
from cartnet.shop.accounts.usernames import home_name, is_plain
from cartnet.shop.api.dispatcher import Answering
from cartnet.shop.api.leader_tasks import Duties
from cartnet.shop.api.request_context import Asked
from cartnet.shop.machines.commands import AssignShard
from cartnet.shop.machines.results import Assigned

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from twisted.internet.interfaces import IReactorTime
    from twisted.logger import Logger
    from twisted.python.failure import Failure

    from cartnet.base.environment import Seams
    from cartnet.replication.objects.store import Store
    from cartnet.replication.replica.interfaces import Caller
    from cartnet.replication.rpc.requests import Request
    from cartnet.shop.accounts.shard_locator import Located
    from cartnet.shop.api.router import Router


def located_by(store: Store, clock: IReactorTime) -> Located:
    """Return a function that looks usernames up in this replica's possibly stale state.

    The function raises :class:`~cartnet.base.errors.Refused` if the read takes too
    long.
    """

    async def located(username: str) -> str | None:
        reading = store.read(
            lambda tables: directory.locate(tables, home_name(username)), stale=True
        )
        return await within(clock, LOCATE_HERE_SECONDS_MAX, reading, _late)

    return located


def _late() -> Refused:
    return Refused("unavailable", "this balancer's file does not answer")


class DirectoryCalls:
    """Handles the directory's calls, and passes all other calls to the router.

    A balancer serves the shop API in any Raft role. Only the leader serves the
    directory's calls, and only to the cluster's own processes.

    :param shards: The names of the shards to which new users can be assigned.
    :param on_fatal_error: Called after an unexpected failure, to stop the replica.
    """

    def __init__(
        self,
        store: Store,
        router: Router,
        shards: Sequence[str],
        seams: Seams,
        request_timeout: float,
        logger: Logger,
        broken: Callable[[Failure], None],
    ) -> None:
        assert shards
        self._router = router
        self._shards = tuple(shards)
        self._random = seams.random
        self._duties = Duties(store, seams, request_timeout, logger, broken)
        self._internal = {
            "locate": self._locate,
            "assign": self._assign,
            "list_shards": self._list_shards,
        }
        self._answering = Answering(
            store,
            seams,
            request_timeout,
            logger,
            broken,
            public={},
            internal=self._internal,
        )

    def call(self, request: Request, caller: Caller) -> Deferred[object]:
        """Handle one request. Errors are :class:`~cartnet.base.errors.Refused`
        failures.
        """
        if request.call in self._internal:
            return self._answering.answer(request, caller)
        return self._router.call(request, caller)

    def led(self) -> None:
        """Start the leader's tasks."""
        self._duties.led()

    def deposed(self) -> None:
        """Stop the leader's tasks."""
        self._duties.deposed()

    def applied(self, index: int) -> None:
        """Do nothing, because the directory has no subscribers."""

    def stop(self) -> None:
        """Cancel all requests, watches and tasks."""
        self.deposed()
        self._answering.stop()
        self._router.stop()

    async def _locate(self, asked: Asked) -> object:
        name = home_name(asked.args.username)
        shard = await self._answering.read(
            asked, lambda tables: directory.locate(tables, name)
        )
        return {"shard": shard}

    async def _list_shards(self, asked: Asked) -> object:
        return {
            "shards": await self._answering.read_now(asked, directory.shards_in_use)
        }

    async def _assign(self, asked: Asked) -> object:
        username, version = asked.args.username, self._answering.store.version
        if version < versions.DESCRIBED and not is_plain(username):
            raise Refused(
                "bad_request",
                "a username is of a-z 0-9 . _ - before the cluster's upgrade has ended",
            )
        # Choose at random here, because the state machine must be deterministic. If the
        # name already has a shard, the result names that shard instead.
        shard = asked.args.preferred_shard
        if shard not in self._shards:
            shard = self._random.choice(self._shards)
        command = AssignShard(username=home_name(username), shard=shard)
        answer = await self._answering.propose(command, asked.deadline)
        assert isinstance(answer, Assigned)
        return {"shard": answer.shard}
