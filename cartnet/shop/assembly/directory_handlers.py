"""A balancer's handlers: the username-to-shard directory, and call routing."""

from collections.abc import Callable, Mapping, Sequence
from functools import partial
from typing import Final

from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IReactorTime
from twisted.logger import Logger
from twisted.python.failure import Failure

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.timeouts import with_timeout
from cartnet.replication.client.interfaces import Client
from cartnet.replication.objects.store import Store
from cartnet.replication.replica.interfaces import Caller
from cartnet.replication.rpc.requests import Request
from cartnet.shop.accounts import directory
from cartnet.shop.accounts.results import ShardAssigned
from cartnet.shop.accounts.shard_locator import LocalLookup
from cartnet.shop.accounts.usernames import directory_key
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.leader_tasks import LeaderTask, LeaderTasks, TaskGroup
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.api.sender import send_raw
from cartnet.shop.assembly.definitions import CALLS
from cartnet.shop.assembly.feature import InDirectory
from cartnet.shop.assembly.features import FEATURES
from cartnet.shop.assembly.router import Router
from cartnet.shop.customers.returns import release_taken_names
from cartnet.shop.orders.calls import PLACE_EVENTS
from cartnet.shop.shards.calls import LIST_SHARDS, ShardNames
from cartnet.shop.shards.follower import ShardMap
from cartnet.shop.shards.keeper import MapKeeper

LOCAL_LOOKUP_SECONDS_MAX: Final = 0.5
"""The longest that a balancer waits for its own copy of the username-to-shard
directory, before it asks the balancers' leader instead.
"""


def local_locator(store: Store, clock: IReactorTime) -> LocalLookup:
    """Return a function that looks usernames up in this replica's possibly stale state.

    The function raises :class:`~cartnet.base.errors.ApiError` if the read takes too
    long.
    """

    async def locate(username: str) -> ShardAssigned | None:
        reading = store.read(
            lambda tables: directory.find(tables, directory_key(username)), stale=True
        )
        return await with_timeout(
            clock, LOCAL_LOOKUP_SECONDS_MAX, reading, _read_timed_out
        )

    return locate


def _read_timed_out() -> ApiError:
    return ApiError("unavailable", "this balancer's database did not respond in time")


class DirectoryHandlers:
    """Handles calls to the username-to-shard directory, and routes all other calls.

    A balancer serves the shop API in any Raft role. Only the leader serves the
    directory's calls, and only to the cluster's own processes.

    :param shards: The names of the configured shards.
    :param on_fatal_error: Called after an unexpected failure, to stop the replica.
    :param shard_map: This process's copy of the shard map; None if the configured
        shards are fixed, as on PostgreSQL.
    :param clients: A client for each group, by name; needed only with a shard map.
    """

    def __init__(
        self,
        store: Store,
        router: Router,
        shards: Sequence[str],
        environment: Environment,
        request_timeout: float,
        logger: Logger,
        on_fatal_error: Callable[[Failure], None],
        shard_map: ShardMap | None = None,
        clients: Mapping[str, Client] | None = None,
    ) -> None:
        assert shards
        self._router = router
        self._dispatcher = dispatcher = Dispatcher(
            store, environment, request_timeout, logger, on_fatal_error
        )
        dispatcher.serve(LIST_SHARDS, self._list_shards)
        tasks: list[LeaderTask] = [
            LeaderTasks(store, environment, request_timeout, logger, on_fatal_error)
        ]
        keeper = None
        if shard_map is not None and clients is not None:
            release_names = partial(release_taken_names, self._dispatcher)
            keeper = MapKeeper(
                self._dispatcher, shard_map, clients, release_names, _announce_shard
            )
            tasks.append(keeper)
        self._leader_tasks = TaskGroup(*tasks)
        shared = InDirectory(dispatcher, shards, keeper)
        for feature in FEATURES:
            if feature.in_directory is not None:
                feature.in_directory(shared)
        dispatcher.serve_rest(CALLS.values())

    def call(self, request: Request, caller: Caller) -> Deferred[object]:
        """Handle one request. The Deferred fails with ``ApiError``."""
        if self._dispatcher.serves(request.call):
            return self._dispatcher.dispatch(request, caller)
        return self._router.call(request, caller)

    def on_elected(self) -> None:
        """Start the leader's tasks."""
        self._leader_tasks.on_elected()
        for listener in self._dispatcher.listeners:
            listener.on_elected()

    def on_step_down(self) -> None:
        """Stop the leader's tasks."""
        self._leader_tasks.on_step_down()

    def on_applied(self, index: int) -> None:
        """Tell the handlers that entries were applied."""
        for listener in self._dispatcher.listeners:
            listener.on_applied()

    def stop(self) -> None:
        """Cancel all requests, subscriptions and tasks."""
        self.on_step_down()
        self._dispatcher.stop()
        for listener in self._dispatcher.listeners:
            listener.stop()
        self._router.stop()

    async def _list_shards(self, context: RequestContext) -> ShardNames:
        return ShardNames(
            await self._dispatcher.read_linearizable(context, directory.shards_in_use)
        )


async def _announce_shard(inventory: Client, name: str, group_id: str) -> None:
    call = PLACE_EVENTS(group_id=group_id, events=0, shard=name)
    await send_raw(inventory.call, call, resend=True)
