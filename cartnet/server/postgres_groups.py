"""Assembles all groups of a shop on PostgreSQL in one process."""

from __future__ import annotations

from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING, Any, Final

from twisted.internet.defer import Deferred
from twisted.internet.task import LoopingCall, deferLater

from cartnet.base.errors import ApiError
from cartnet.base.limits import DATABASE_RETRY_SECONDS
from cartnet.base.logs.terminal import print_error
from cartnet.postgres.change_notifier import ChangeNotifier
from cartnet.postgres.gateway.local_client import LocalClient
from cartnet.postgres.heartbeat import DatabaseHeartbeat
from cartnet.postgres.leader_election import LeaderElection
from cartnet.postgres.pool import ConnectionPool
from cartnet.postgres.schema import ShardMismatch, create
from cartnet.postgres.store import DatabaseStore
from cartnet.replication.storage.folders import make_folder
from cartnet.shop.accounts.password_file import PasswordFile
from cartnet.shop.api.directory_handlers import DirectoryHandlers, local_locator
from cartnet.shop.api.inventory_handlers import InventoryHandlers
from cartnet.shop.api.router import Router
from cartnet.shop.api.shard_handlers import ShardHandlers
from cartnet.shop.catalogue.cache import CatalogueCache

if TYPE_CHECKING:
    from collections.abc import Callable

    from twisted.logger import Logger
    from twisted.python.failure import Failure

    from cartnet.base.environment import Environment
    from cartnet.config.configuration import Configuration
    from cartnet.replication.cluster.topology import Group
    from cartnet.replication.replica.interfaces import RequestHandler
    from cartnet.shop.accounts.handlers import MailLink
    from cartnet.shop.accounts.passwords import Passwords
    from cartnet.shop.api.leader_tasks import LeaderTask

DATABASE_POLL_SECONDS: Final = 0.25
"""The interval between polls of PostgreSQL for changes that subscribers wait for."""

DATABASE_POLLS_SKIPPED: Final = 20
"""While change notifications work, only one in this many polls runs, in case a
notification was missed.
"""

DATABASE_CLEANUP_SECONDS: Final = 5.0
"""The interval between clean-ups of expired sessions, idempotency keys and unpaid
orders in PostgreSQL.
"""


class DatabaseGroups:
    """The stores, call handlers and background tasks of all groups in this process.

    :ivar clients: a client for each group, by name.
    :ivar balancers: the balancers' call handlers.
    :ivar directory: the store of the balancers' group.
    """

    def __init__(
        self,
        name: str,
        configuration: Configuration,
        reactor: Any,
        environment: Environment,
        passwords: Passwords,
        logger: Logger,
        broken: Callable[[Failure], None],
        make_leader_jobs: Callable[..., LeaderTask | None],
        mail_link: MailLink | None,
    ) -> None:
        """:param name: this process's name, unique among those that share a data
            directory.
        :param make_leader_jobs: creates the jobs that run in only one process at a
            time.
        """
        assert configuration.engine is not None
        self._name = name
        self._terms = configuration.shop.terms
        self._topology = topology = configuration.topology
        self._timeout = configuration.timing.request_timeout
        self._clock = environment.clock
        self._in_thread = environment.in_thread
        self._data = configuration.data
        self._pool = ConnectionPool(
            reactor, environment.in_thread, configuration.engine
        )
        self._notifier = ChangeNotifier(
            self._pool, environment.clock, self._on_remote_change, logger
        )
        self._heartbeat = DatabaseHeartbeat(
            topology, self._pool, environment.clock, logger
        )
        self._poll_count = 0
        self._logger = logger
        self._broken = broken
        self._opening: Deferred[None] | None = None
        self._was_reachable = False
        self._calls: dict[str, RequestHandler] = {}
        self._stores: list[DatabaseStore] = []
        self.clients: dict[str, LocalClient] = {}
        inventory = self._store(topology.inventory, environment)
        stock = InventoryHandlers(
            inventory,
            environment,
            passwords,
            self._timeout,
            logger,
            broken,
            operator_password=configuration.operator_password,
            first_password=PasswordFile(
                configuration.operator_password_file, inventory.name
            ),
            receivers=configuration.subscriber_names,
            shop=configuration.shop,
        )
        self._add(topology.inventory, stock)
        for group in topology.shards:
            shard = ShardHandlers(
                self._store(group, environment),
                environment,
                self.clients[topology.inventory.name],
                passwords,
                self._timeout,
                logger,
                broken,
                configuration.shop,
                mail_link,
            )
            self._add(group, shard)
        beside = make_leader_jobs(
            configuration, reactor, environment, self.clients, inventory, logger, broken
        )
        self._election: LeaderElection | None = None
        if beside is not None:
            self._election = LeaderElection(
                self._pool,
                environment.clock,
                beside.on_elected,
                beside.on_step_down,
                logger,
            )
        self.directory = self._store(topology.balancers, environment)
        # The router and the balancers' handlers need each other, so the handlers are
        # filled in below.
        homes = self.clients[topology.balancers.name] = LocalClient(
            topology.balancers, stock, environment.clock
        )
        self._catalogue = CatalogueCache(self.clients[topology.inventory.name])
        located = local_locator(self.directory, environment.clock)
        router = Router(
            topology,
            self.clients,
            self._catalogue,
            environment,
            self._timeout,
            logger,
            located,
            shop=configuration.shop,
            mail=configuration.can_mail_links,
        )
        names = [shard.name for shard in topology.shards]
        self.balancers = homes.calls = DirectoryHandlers(
            self.directory, router, names, environment, self._timeout, logger, broken
        )
        self._calls[topology.balancers.name] = self.balancers
        self._poll_loop = LoopingCall(self._poll)
        self._cleanup_loop = LoopingCall(self._clean_up)
        self._poll_loop.clock = self._cleanup_loop.clock = environment.clock

    def _store(self, group: Group, environment: Environment) -> DatabaseStore:
        store = DatabaseStore(
            self._name,
            group,
            self._topology,
            self._pool,
            environment,
            self._timeout,
            self._on_local_change,
            self._logger,
            self._terms,
        )
        self._stores.append(store)
        return store

    async def _clean_up(self) -> None:
        for store in self._stores:
            if store.group.kind != "balancer":
                with suppress(ApiError):
                    await store.clean_up()

    def _add(self, group: Group, calls: RequestHandler) -> None:
        self._calls[group.name] = calls
        self.clients[group.name] = LocalClient(group, calls, self._clock)

    def _on_local_change(self, group: Group) -> None:
        """Wake the subscribers of a group, in this process and in the others."""
        self._calls[group.name].on_applied(0)
        self._notifier.notify(group.name)

    def _on_remote_change(self, name: str) -> None:
        """Wake a group's subscribers, unless this process lacks that group."""
        if name in self._calls:
            self._calls[name].on_applied(0)

    def _poll(self) -> None:
        """Wake all subscribers, in case another process has changed something.

        After an outage all watches are resubscribed, because a new server may lack the
        old one's last commits.
        """
        reachable = self._pool.reachable
        if reachable and not self._was_reachable:
            for client in self.clients.values():
                client.resubscribe_all()
        self._was_reachable = reachable
        self._poll_count += 1
        if self._notifier.is_listening and self._poll_count % DATABASE_POLLS_SKIPPED:
            return
        for calls in self._calls.values():
            calls.on_applied(0)

    def open(self) -> Deferred[None]:
        """Start the groups on the first call, and fire once the tables exist."""
        if self._opening is None:
            self._opening = Deferred.fromCoroutine(self._open())
            self._opening.addErrback(self._broken)
        opened: Deferred[None] = Deferred()

        def on_opened(result: None) -> None:
            opened.callback(None)

        self._opening.addCallback(on_opened)
        return opened

    async def _open(self) -> None:
        last_error, prepare = "", self._pool.prepare
        while True:
            try:
                # The generated operator password is stored in this directory.
                await self._in_thread(make_folder, self._data)
                await prepare(partial(create, self._topology))
                break
            except Exception as error:
                # The database may still be starting, or another process may be creating
                # the tables.
                if isinstance(error, ShardMismatch):  # Other errors may name hosts.
                    self._pool.not_ready_reason = f"the database does not fit: {error}"
                if str(error) != last_error:
                    last_error = str(error)
                    self._logger.warn(
                        "the database is waited for: {why}", why=last_error
                    )
                    print_error(
                        f"cartnet: the database is waited for: {last_error.strip()}"
                    )
                await deferLater(self._clock, 10 * DATABASE_RETRY_SECONDS)
        self._pool.not_ready_reason = None
        for calls in self._calls.values():
            calls.on_elected()
        self._was_reachable = True
        self._heartbeat.start().addErrback(self._broken)
        self._catalogue.start()
        self._notifier.start()
        if self._election is not None:
            self._election.start()
        self._poll_loop.start(DATABASE_POLL_SECONDS).addErrback(self._broken)
        self._cleanup_loop.start(DATABASE_CLEANUP_SECONDS).addErrback(self._broken)

    def stop(self) -> None:
        """Stop all tasks and close the connections, after the last request."""
        for loop in (self._poll_loop, self._cleanup_loop):
            if loop.running:
                loop.stop()
        self._heartbeat.stop()
        self._catalogue.stop()
        self._notifier.stop()
        if self._election is not None:
            self._election.stop()
        for calls in self._calls.values():
            calls.stop()
        self._pool.stop()
