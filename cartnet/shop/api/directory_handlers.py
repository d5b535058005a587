"""What a balancer answers: homes out of its group's log, and the shop to everyone."""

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
    """Look usernames up in what this replica has applied, for its router.

    Raises :class:`~cartnet.base.errors.Refused` where its file does not answer soon.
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
    """Answers ``locate`` and ``assign`` from the log, and passes the rest on.

    The shop API is served whatever this replica's Raft role; ``locate`` and ``assign``
    by the leader, to other balancers alone.

    :param shards: the names that a new user's home is drawn from.
    :param broken: told of a failure that must not be: the replica is to stop.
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
        """Do one request; fail with :class:`~cartnet.base.errors.Refused`."""
        if request.call in self._internal:
            return self._answering.answer(request, caller)
        return self._router.call(request, caller)

    def led(self) -> None:
        """See that the group has an id."""
        self._duties.led()

    def deposed(self) -> None:
        """Leave that to the next leader."""
        self._duties.deposed()

    def applied(self, index: int) -> None:
        """Nobody waits for the directory to change."""

    def stop(self) -> None:
        """Stop what is under way."""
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
        # Drawn here, not in the machine; where the name has a home already the answer
        # is that one.
        shard = asked.args.preferred_shard
        if shard not in self._shards:
            shard = self._random.choice(self._shards)
        command = AssignShard(username=home_name(username), shard=shard)
        answer = await self._answering.propose(command, asked.deadline)
        assert isinstance(answer, Assigned)
        return {"shard": answer.shard}
