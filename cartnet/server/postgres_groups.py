"""Assembles all groups of a shop on PostgreSQL in one process."""

from collections.abc import Callable
from contextlib import suppress
from typing import Any, Final

from twisted.internet.defer import Deferred
from twisted.internet.task import LoopingCall, deferLater
from twisted.logger import Logger
from twisted.python.failure import Failure

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.limits import DATABASE_RETRY_SECONDS
from cartnet.base.logs.wait_notice import WaitNotice
from cartnet.config.configuration import Configuration
from cartnet.postgres.change_notifier import ChangeNotifier
from cartnet.postgres.encoding import describe_problem
from cartnet.postgres.gateway.local_client import LocalClient
from cartnet.postgres.heartbeat import DatabaseHeartbeat
from cartnet.postgres.leader_election import LeaderElection
from cartnet.postgres.pictures import DatabasePictureStore
from cartnet.postgres.pool import ConnectionPool
from cartnet.postgres.rehearsal import RehearsalWatcher
from cartnet.postgres.schema import (
    LostSchema,
    NewerShop,
    ShardMismatch,
    create,
    create_decoy_schema,
)
from cartnet.postgres.search_index import DatabaseIndex
from cartnet.postgres.store import DatabaseStore
from cartnet.replication.cluster.topology import Group
from cartnet.replication.replica.interfaces import RequestHandler
from cartnet.replication.storage.folders import make_folder
from cartnet.server.background_jobs import (
    make_job_context,
    make_leader_jobs,
    make_reset_mailer,
)
from cartnet.server.handlers import make_handlers
from cartnet.shop.accounts.passwords import Argon2Hasher, Passwords
from cartnet.shop.catalogue.cache import CatalogueCache
from cartnet.shop.settings.cache import SettingsCache
from cartnet.shop.settings.file_warning import FileWarning
from cartnet.supervisor.health import ProcessHealth

DATABASE_POLL_SECONDS: Final = 0.25
"""The interval between polls of PostgreSQL for changes that subscribers wait for."""

DATABASE_POLLS_SKIPPED: Final = 20
"""While PostgreSQL's NOTIFY works, only one in this many polls runs, as a fallback."""

DATABASE_CLEANUP_SECONDS: Final = 5.0
"""The interval between clean-ups of expired sessions, idempotency keys and unpaid
orders.
"""


class DatabaseGroups:
    """The stores, call handlers and background tasks of all groups in this process.

    :ivar clients: a client for each group, by name.
    :ivar balancers: the balancers' call handlers.
    :ivar directory: the store of the balancers' group.
    :ivar pictures: the picture store.
    :ivar heartbeat: the regular check of the database.
    """

    def __init__(
        self,
        name: str,
        configuration: Configuration,
        reactor: Any,
        environment: Environment,
        health: ProcessHealth | None,
        logger: Logger,
        on_fatal_error: Callable[[Failure], None],
    ) -> None:
        """
        :param name: this process's name, unique among the processes that share its data
            directory.
        :param health: supplies the backups, which only the elected process runs.
        """
        assert configuration.engine is not None
        self._topology = topology = configuration.topology
        self._clock = clock = environment.clock
        self._in_thread = environment.in_thread
        self._data = configuration.data
        self._expect_data = configuration.expect_data
        self._refuses_older_backups = True
        self._logger = logger
        self._setup_problems = environment.setup_problems
        self._on_fatal_error = on_fatal_error
        self._opening: Deferred[None] | None = None
        self._was_reachable = False
        self._wait = WaitNotice("the database", clock, logger)
        self._pool = pool = ConnectionPool(
            reactor, self._in_thread, configuration.engine
        )
        self._rehearsal = RehearsalWatcher(
            pool, environment.outside, self._on_database_replaced
        )
        self.pictures = DatabasePictureStore(pool, environment)
        self._notifier = ChangeNotifier(pool, clock, self._on_remote_change, logger)
        lossless = configuration.lossless_failover
        self.heartbeat = DatabaseHeartbeat(
            topology, pool, environment.real_clock, logger, lossless_failover=lossless
        )
        self._poll_count = 0
        self._poll_loop = LoopingCall(self._poll)
        self._cleanup_loop = LoopingCall(self._clean_up)
        self._poll_loop.clock = self._cleanup_loop.clock = clock

        groups = (topology.inventory, *topology.shards, topology.balancers)
        self._stores = {
            group.name: DatabaseStore(
                name,
                group,
                topology,
                pool,
                environment,
                configuration.timing.request_timeout,
                self._on_local_change,
                logger,
                configuration.shop.terms,
                lossless_failover=lossless,
            )
            for group in groups
        }
        # Handlers call each other through the clients, so create all clients first.
        self.clients = {group.name: LocalClient(group, None, clock) for group in groups}
        self._catalogue = CatalogueCache(self.clients[topology.inventory.name])
        self._settings = settings = SettingsCache(configuration.shop)
        has_stripe = environment.stripe is not None
        FileWarning(configuration.source, has_stripe=has_stripe).follow(
            settings, logger
        )
        passwords = Passwords(Argon2Hasher(), self._in_thread, environment.token_bytes)
        reset_mailer = make_reset_mailer(
            configuration, settings, self.pictures, reactor, environment, logger
        )
        self._calls: dict[str, RequestHandler] = {}
        for group in groups:
            self._calls[group.name] = self.clients[group.name].calls = make_handlers(
                self._stores[group.name],
                configuration,
                reactor,
                environment,
                self.clients,
                self._catalogue,
                settings,
                passwords,
                logger,
                on_fatal_error,
                reset_mailer=reset_mailer,
                search_index=DatabaseIndex(
                    pool, topology.inventory.name, clock, logger
                ),
                checkout_failures=health.checkout_failures if health else None,
            )
        self.directory = self._stores[topology.balancers.name]
        self.balancers = self._calls[topology.balancers.name]

        # On PostgreSQL, every process acts as the inventory's leader. These jobs must
        # run in only one process, so they have an election of their own.
        context = make_job_context(
            configuration,
            settings,
            self.pictures,
            reactor,
            environment,
            self.clients,
            self._stores[topology.inventory.name],
            logger,
            on_fatal_error,
        )
        jobs = make_leader_jobs(context, health)
        self._election = LeaderElection(
            pool, environment.real_clock, jobs.on_elected, jobs.on_step_down, logger
        )

    def _on_database_replaced(self, failure: Failure) -> None:
        self._on_fatal_error(failure)
        self._election.stop()

    async def _clean_up(self) -> None:
        await self._rehearsal.check()
        for store in self._stores.values():
            if store.group.kind != "balancer":
                with suppress(ApiError):
                    await store.clean_up()

    def _on_local_change(self, group: Group) -> None:
        """Wake the subscribers of a group, in this process and in the others."""
        self._calls[group.name].on_applied(0)
        self._notifier.notify(group.name)

    def _on_remote_change(self, name: str) -> None:
        """Wake the subscribers of a group that another process has changed.

        A group that this process does not have is ignored.
        """
        if name in self._calls:
            self._calls[name].on_applied(0)

    def _poll(self) -> None:
        """Wake all subscribers, in case another process has changed something.

        After a PostgreSQL outage, all subscriptions are restarted, because a new server
        may lack the old server's last commits.
        """
        self._wait.update(self._pool.not_ready_reason)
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
        """Start the groups unless already started, and fire once their tables exist."""
        if self._opening is None:
            self._opening = Deferred.fromCoroutine(self._open())
            self._opening.addErrback(self._on_fatal_error)
        opened: Deferred[None] = Deferred()

        def on_opened(result: None) -> None:
            opened.callback(None)

        self._opening.addCallback(on_opened)
        return opened

    def _create_tables(self, connection: Any) -> None:
        create(self._topology, connection, expect_data=self._expect_data)
        self._refuses_older_backups = create_decoy_schema(connection)

    async def _open(self) -> None:
        prepare = self._rehearsal.prepare
        while True:
            try:
                # The generated operator password is stored in this directory.
                await self._in_thread(make_folder, self._data)
                await prepare(self._create_tables)
                break
            except Exception as error:
                # The database may still be starting, or another process may be creating
                # the tables.
                # Anyone can read `not_ready_reason`, so only these errors are shown in
                # it. Other errors may contain host names.
                if isinstance(error, ShardMismatch):
                    self._pool.not_ready_reason = f"configuration mismatch: {error}"
                elif isinstance(error, LostSchema | NewerShop):
                    self._pool.not_ready_reason = str(error)
                self._wait.update(str(error), at_once=True)
                await deferLater(self._clock, 10 * DATABASE_RETRY_SECONDS)
        self._pool.not_ready_reason = None
        if not self._refuses_older_backups:
            self._logger.warn(
                "a backup by cartnet 0.9.0 or earlier would silently leave out data: to"
                " prevent such backups, grant the database's user CREATE on the"
                " database, and restart cartnet"
            )
        if problem := describe_problem(self._pool.encoding):
            self._setup_problems["encoding_warning"] = problem
        for calls in self._calls.values():
            calls.on_elected()
        self._was_reachable = True
        self.heartbeat.start().addErrback(self._on_fatal_error)
        self._catalogue.start()
        self._settings.start(self.clients[self._topology.inventory.name], self._clock)
        self._notifier.start()
        self._election.start()
        self._poll_loop.start(DATABASE_POLL_SECONDS).addErrback(self._on_fatal_error)
        self._cleanup_loop.start(DATABASE_CLEANUP_SECONDS).addErrback(
            self._on_fatal_error
        )

    def stop(self) -> None:
        """Stop all tasks and close the connections, after the last request."""
        for loop in (self._poll_loop, self._cleanup_loop):
            if loop.running:
                loop.stop()
        self.heartbeat.stop()
        self._catalogue.stop()
        self._settings.stop()
        self._notifier.stop()
        self._election.stop()
        for calls in self._calls.values():
            calls.stop()
        self._pool.stop()
