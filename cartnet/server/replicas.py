"""Assembles the replicas of a process.

A replica consists of a storage file, a Raft node, a port and the call handlers of its
group. On PostgreSQL, a stateless gateway takes its place.
"""

import os
from collections.abc import Callable
from functools import partial
from typing import Any, cast

from twisted.internet.defer import Deferred, DeferredLock, ensureDeferred, succeed
from twisted.logger import Logger
from twisted.python.failure import Failure

from cartnet.base.environment import Environment
from cartnet.base.limits import STARTUP_SCRUB_BYTES_MAX, TICK_SECONDS
from cartnet.base.logs.loggers import Logs
from cartnet.config.placement import ProcessPlan
from cartnet.replication.cluster.membership_view import MembershipView
from cartnet.replication.objects.store import Store
from cartnet.replication.raft.timing import Ticks
from cartnet.replication.replica.config import ReplicaConfig
from cartnet.replication.replica.fault_gate import FaultGate
from cartnet.replication.replica.gated_environment import apply_gate
from cartnet.replication.replica.interfaces import RequestHandler
from cartnet.replication.rpc.arguments import Supervise
from cartnet.replication.storage.owner import Owner, StartError
from cartnet.server.background_jobs import (
    make_job_context,
    make_leader_jobs,
    make_reset_mailer,
)
from cartnet.server.clients import group_clients, with_tls
from cartnet.server.handlers import make_handlers
from cartnet.server.marker_files import NUMBERS_TO_SKIP, shard_marker
from cartnet.server.pictures import make_picture_replica
from cartnet.server.unclean_stops import HoldingStore, SkippingStore
from cartnet.shop.accounts.passwords import Argon2Hasher, Hasher, Passwords
from cartnet.shop.api.leader_tasks import LeaderTask, TaskGroup
from cartnet.shop.assembly.definitions import CALL_TABLE
from cartnet.shop.assembly.machines import machine_for
from cartnet.shop.assembly.witnesses import find_witness
from cartnet.shop.catalogue.cache import CatalogueCache
from cartnet.shop.pictures.replicated_store import ReplicatedStore
from cartnet.shop.search.sqlite_index import SqliteIndex, index_path
from cartnet.shop.settings.cache import SettingsCache
from cartnet.shop.settings.file_warning import FileWarning
from cartnet.shop.shards.follower import ShardMap
from cartnet.supervisor.health import ProcessHealth
from cartnet.supervisor.in_process import InProcessSupervisor
from cartnet.supervisor.interfaces import HostedReplica
lazy from cartnet.postgres.gateway.gateway import Gateway
lazy from cartnet.replication.replica.replica import Replica
lazy from cartnet.replication.storage.storage import Storage
lazy from cartnet.server.postgres_groups import DatabaseGroups


class ReplicaFactory:
    """Creates the replicas of this process, once for each start or restart.

    :ivar supervisor: runs the supervisor commands that other processes send to them.
    """

    supervisor: InProcessSupervisor

    def __init__(
        self,
        plan: ProcessPlan,
        environment: Environment,
        logs: Logs,
        hasher: Hasher | None = None,
        groups: DatabaseGroups | None = None,
        reactor: Any = None,
        startup_scrub_bytes: int = STARTUP_SCRUB_BYTES_MAX,
        membership: MembershipView | None = None,
        health: ProcessHealth | None = None,
    ) -> None:
        """
        :param reactor: used to connect to webhooks and mail servers, if there are
            any.
        :param hasher: the password hasher, Argon2id by default.
        :param groups: the groups that the gateways serve, if the shop is on PostgreSQL.
        :param startup_scrub_bytes: a replica whose database exceeds this size starts
            before checking it for damage.
        :param membership: the process's view of the cluster's members. By default, a
            new one.
        :param health: the process's health checks. If it is None, there are no backups
            and no warnings about the configuration file, and each replica follows the
            shard map itself.
        """
        self._shard_map = health.shard_map if health else None
        self._health = health
        has_stripe = environment.stripe is not None
        warning = FileWarning(plan.configuration.source, has_stripe=has_stripe)
        self._file_warning = warning if health else None
        self._membership = membership or MembershipView(plan.configuration.topology)
        self._startup_scrub_bytes = startup_scrub_bytes
        self._reactor = reactor
        self._groups = groups
        self._plan = plan
        self._environment = environment
        self._logs = logs
        self._passwords = Passwords(
            hasher or Argon2Hasher(), environment.in_thread, environment.token_bytes
        )
        self._scrub_lock = DeferredLock()
        # The replicas whose files have vanished. They are remembered in memory, because
        # no record remains on disk if the whole data folder is deleted.
        self._with_lost_files: set[str] = set()

    def assemble(self, name: str) -> HostedReplica:
        """Create the replica called ``name``, or its gateway on PostgreSQL.

        :raises StartError: if its log file cannot be opened.
        """
        if self._groups is None:
            return self.make(name)
        configuration = self._plan.configuration
        environment = with_tls(configuration, self._environment, name)
        return Gateway(
            name,
            self._groups.directory,
            self._groups.balancers,
            self._groups.open,
            environment,
            configuration.topology.cluster,
            configuration.secrets,
            configuration.timing.request_timeout,
            partial(self._supervise, name),
            self._logger(name, lambda: 0),
            self._health.minimum_version if self._health else lambda: 0,
        )

    def _logger(self, name: str, term: Callable[[], int]) -> Logger:
        try:
            return self._logs.replica_logger(name, term)
        except OSError as error:
            raise log_file_error(error) from None

    def make(self, name: str) -> Replica:
        """Create a replica. Until ``claim()`` is called, it opens only its log file.

        :raises StartError: if its log file cannot be opened.
        """
        configuration = self._plan.configuration
        timing = configuration.timing
        group = self._plan.group_of(name)
        logger = self._logger(name, lambda: replica.term)
        gate = FaultGate(name, self._environment.clock, logger)
        environment = apply_gate(
            with_tls(configuration, self._environment, name, self._membership), gate
        )
        config = ReplicaConfig(
            cluster=configuration.topology.cluster,
            group=group,
            name=name,
            secrets=configuration.secrets + configuration.joining_secrets,
            ticks=Ticks.of(timing.heartbeat, timing.election_timeout, TICK_SECONDS),
            lexical=configuration.prefer == "lexical",
            request_timeout=timing.request_timeout,
            log_kept=timing.log_kept,
            membership=self._membership,
            # A shard may be new in an old shop. The other groups know whether it is.
            expect_data=configuration.expect_data and group.kind != "shard",
            committed_indexes=self._health.committed_indexes if self._health else {},
        )
        storage = Storage(
            self._plan.database(name),
            environment.disk,
            machine_for(group.kind),
            Owner.of(configuration.topology.cluster, group, name),
            environment.token_bytes,
            self._startup_scrub_bytes,
        )
        clients = group_clients(
            configuration, environment, name, membership=self._membership
        )
        inventory = clients[configuration.topology.inventory.name]
        catalogue = CatalogueCache(inventory)
        settings = SettingsCache(configuration.shop)
        if self._file_warning is not None:
            self._file_warning.follow(settings, logger)
        pictures = None
        # The simulator has no reactor, and no disk for pictures.
        if group.kind == "inventory" and self._reactor is not None:
            pictures = make_picture_replica(
                name,
                self._plan.database(name),
                configuration,
                environment,
                self._membership,
                logger,
            )

        own_map = None
        if self._shard_map is None:
            own_map = ShardMap(
                self._membership,
                clients,
                environment.clock,
                logger,
                configuration.source,
            )
        shard_map = self._shard_map or own_map

        def on_ended() -> None:
            if replica.has_lost_files:
                self._with_lost_files.add(name)
            if own_map is not None:
                own_map.stop()
            clients.stop()

        def ask_other_groups() -> Deferred[str | None]:
            # Use temporary clients, because most of their connections are never needed
            # again.
            asking = group_clients(
                configuration, environment, name, membership=self._membership
            )

            def disconnect(outcome: str | Failure | None) -> str | Failure | None:
                asking.stop()
                return outcome

            # Disconnect in a callback, not in a finally block. A finally block would
            # also run when an abandoned `find_witness` coroutine is garbage-collected.
            # Disconnecting would then fail its pending calls, and so resume the
            # coroutine.
            return ensureDeferred(
                find_witness(group, configuration.topology, asking, environment.clock)
            ).addBoth(disconnect)

        def start_caches() -> None:
            if own_map is not None:
                own_map.start()
            settings.start(inventory, environment.clock)
            if group.kind == "balancer":
                catalogue.start()
            if pictures is not None:
                pictures.start()

        def make_calls(
            store: Store, on_fatal_error: Callable[[Failure], None]
        ) -> RequestHandler:
            data, reset_mailer = configuration.data, None
            leader_jobs: LeaderTask | None = None
            # Mails read only the logo from the picture store, so the store can share
            # the inventory client's connections.
            logos = ReplicatedStore(inventory, self._membership, environment)
            if group.kind == "shard":
                if os.path.exists(marker := shard_marker(data, group.name)):
                    store = cast("Store", HoldingStore(store, marker))
                reset_mailer = make_reset_mailer(
                    configuration, settings, logos, self._reactor, environment, logger
                )
            elif group.kind == "inventory":
                skipping = []
                if os.path.exists(marker := data / NUMBERS_TO_SKIP):
                    skipping = [SkippingStore(store, marker, environment, logger)]
                    store = cast("Store", skipping[0])
                context = make_job_context(
                    configuration,
                    settings,
                    logos,
                    self._reactor,
                    environment,
                    clients,
                    store,
                    logger,
                    on_fatal_error,
                    shard_map,
                )
                jobs = make_leader_jobs(context, self._health)
                leader_jobs = TaskGroup(*skipping, jobs)
            health = self._health
            return make_handlers(
                store,
                configuration,
                self._reactor,
                environment,
                clients,
                catalogue,
                settings,
                self._passwords,
                logger,
                on_fatal_error,
                reset_mailer=reset_mailer,
                leader_jobs=leader_jobs,
                search_index=SqliteIndex(
                    environment.disk, index_path(self._plan.database(name))
                ),
                pictures=pictures,
                shard_map=shard_map,
                checkout_failures=health.checkout_failures if health else None,
            )

        replica = Replica(
            config,
            environment,
            storage,
            CALL_TABLE,
            make_calls,
            partial(self._supervise, name),
            self._scrub_lock,
            logger,
            ended=on_ended,
            started=start_caches,
            gate=gate,
            find_witness=ask_other_groups,
            has_lost_files=name in self._with_lost_files,
        )
        return replica

    def _supervise(self, via: str, request: Supervise) -> Deferred[object]:
        """Run a supervisor command that arrived on the port of the replica ``via``."""
        if request.checkouts is not None and self._health is not None:
            return succeed(self._health.checkout_reports.add(request.checkouts))
        return Deferred.fromCoroutine(
            self.supervisor.call(
                request.command,
                request.replica or via,
                via=via,
                target=request.target,
                lines=request.lines,
            )
        )


def log_file_error(error: OSError) -> StartError:
    """Return the start-up error for a log file that cannot be opened."""
    return StartError(
        f"cannot write logs into {error.filename}: {error.strerror}; fix its "
        "permissions, or change `logs` in the configuration"
    )
