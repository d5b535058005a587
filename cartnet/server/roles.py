"""Creates the services of a process from its plan.

Start reading here. A :class:`~cartnet.config.placement.ProcessPlan` lists what this
process runs. Each of its replicas is assembled from a storage file, a Raft node, a port
and the call handlers of its group.

Modules that only some processes need are imported where they are used, because imports
take most of the start-up time.
"""

from __future__ import annotations

import sys
from collections.abc import Callable, Mapping
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING, Any, Final, assert_never

from twisted.internet.defer import Deferred, DeferredLock, succeed
from twisted.logger import Logger

from cartnet.base.limits import STARTUP_SCRUB_BYTES_MAX, TICK_SECONDS
from cartnet.base.logs.files import LoggedService, Logs
from cartnet.base.logs.terminal import warn
from cartnet.replication.client.discovery import Discovery, log_membership_changes
from cartnet.replication.client.group import GroupClient
from cartnet.replication.cluster.membership_view import MembershipView
from cartnet.replication.raft.timing import Ticks
from cartnet.replication.replica.config import ReplicaConfig
from cartnet.replication.replica.fault_gate import FaultGate
from cartnet.replication.replica.gated_environment import apply_gate
from cartnet.replication.rpc.tls.expiry import certificate_expiries, expiry_warnings
from cartnet.replication.storage.owner import Owner, StartError
from cartnet.server.background_jobs import make_leader_jobs, make_reset_mailer
from cartnet.server.process import Process
from cartnet.server.system_environment import system_environment
from cartnet.shop.accounts.passwords import Argon2Hasher, Hasher, Passwords
from cartnet.shop.api.admin_commands import RUN_REPLICA
from cartnet.shop.api.missing_shards import ShardCheck
from cartnet.shop.catalogue.cache import CatalogueCache
from cartnet.shop.machines.factory import machine_for
from cartnet.supervisor.child import command
from cartnet.supervisor.child_processes import ChildProcessSupervisor
from cartnet.supervisor.cluster import Cluster
from cartnet.supervisor.health import ProcessHealth
from cartnet.supervisor.in_process import InProcessSupervisor
from cartnet.supervisor.membership_admin import MembershipAdmin, warn_on_member_mismatch

if TYPE_CHECKING:
    from twisted.application.service import IService
    from twisted.python.failure import Failure

    from cartnet.base.environment import Environment
    from cartnet.config.configuration import Configuration
    from cartnet.config.placement import ProcessPlan
    from cartnet.ops.backups.schedule import BackupSchedule
    from cartnet.postgres.gateway.local_client import LocalClient
    from cartnet.replication.client.interfaces import Client
    from cartnet.replication.cluster.topology import Group
    from cartnet.replication.objects.store import Store
    from cartnet.replication.replica.interfaces import RequestHandler
    from cartnet.replication.replica.replica import Replica
    from cartnet.replication.rpc.handshake import Purpose
    from cartnet.server.postgres_groups import DatabaseGroups
    from cartnet.shop.api.arguments import Supervise
    from cartnet.supervisor.interfaces import HostedReplica, Supervisor
    from cartnet.web.console import Console

SWITCH_INTERVAL_SECONDS: Final = 0.0005
"""The interpreter's thread switch interval in a process that runs many replicas."""


def make_service(plan: ProcessPlan, reactor: Any, *, background: bool) -> IService:
    """Create the service that ``twistd`` runs.

    :param background: whether the process will detach from its terminal.
    :raises StartError: if the log files cannot be opened.
    """
    configuration = plan.configuration
    try:
        logs = Logs(configuration.logs)
    except OSError as error:
        raise _log_error(error) from None
    plain_environment = system_environment(
        reactor, plan.interfaces, plan.bind_addresses
    )
    book = MembershipView(configuration.topology)
    environment = with_tls(
        configuration, plain_environment, (*plan.replicas, "console")[0], book
    )
    logger = Logger("cartnet.process", observer=logs.process)
    read_log = partial(environment.in_thread, logs.tail)
    health = process_health(plan, reactor, environment, book, logger)
    groups: DatabaseGroups | None = None
    if configuration.engine is not None:
        groups = database_groups(
            plan,
            reactor,
            environment,
            health.schedule,
            logger,
            lambda reason: process.on_fatal_error(reason),
        )
    supervisor: InProcessSupervisor | ChildProcessSupervisor
    if plan.processes:
        supervisor = ChildProcessSupervisor(
            environment.clock,
            reactor,
            configuration.topology,
            plan.replicas,
            lambda name: command(name, plan.options(name)),
            read_log,
            logger,
        )
    else:
        # A dozen writer threads and the reactor compete for the GIL, and each switch
        # can wait for a whole interval.
        sys.setswitchinterval(SWITCH_INTERVAL_SECONDS)
        replicas = ReplicaFactory(
            plan,
            plain_environment,
            logs,
            groups=groups,
            reactor=reactor,
            book=book,
            health=health,
        )
        supervisor = replicas.supervisor = InProcessSupervisor(
            environment.clock,
            configuration.topology,
            plan.replicas,
            replicas.assemble,
            read_log,
            logger,
            on_empty=lambda reason: process.on_last_replica_died(reason),
            chaos=configuration.chaos,
            add_health=health.add_to_status,
        )

    def clients(name: str) -> Mapping[str, GroupClient | LocalClient]:
        if groups is not None:
            return groups.clients
        return group_clients(configuration, environment, name, book=book)

    if health.schedule is not None:
        inventory = clients("backup")[configuration.topology.inventory.name]
        _run_schedule(health.schedule, inventory, groups, reactor)
    admin_clients = group_clients(configuration, environment, "admin", book=book)
    visible_clients: Mapping[str, GroupClient | LocalClient] = admin_clients
    if groups is None:
        log_membership_changes(book, configuration.source, logger)
        warn_on_member_mismatch(book, configuration.source, partial(warn, logger))
        discovery = Discovery(book, admin_clients, environment.clock)
        reactor.callWhenRunning(discovery.start)
        reactor.addSystemEventTrigger("during", "shutdown", discovery.stop)
    else:
        # Use real connections for the balancers, to get the status of other processes.
        balancers = configuration.topology.balancers.name
        visible_clients = {**groups.clients, balancers: admin_clients[balancers]}
    cluster = cluster_view(plan, environment, supervisor, visible_clients, book)
    console = make_console(plan, reactor, environment, cluster, clients, health, logger)
    process = Process(
        plan,
        reactor,
        environment,
        supervisor,
        cluster,
        console,
        logs,
        logger,
        background=background,
    )
    service = LoggedService(logs.process, process)
    expiry_warnings(plan, environment, logger).setServiceParent(service)
    return service


def process_health(
    plan: ProcessPlan,
    reactor: Any,
    environment: Environment,
    book: MembershipView,
    logger: Logger,
) -> ProcessHealth:
    """Assemble the health checks of this process. The caller starts the backups."""
    configuration, topology = plan.configuration, plan.configuration.topology
    shard_check = schedule = None
    if configuration.engine is None:
        clients = group_clients(configuration, environment, "admin", book=book)
        witnesses = [clients[topology.balancers.name], clients[topology.inventory.name]]
        shard_check = ShardCheck(configuration, witnesses, environment, logger)
        reactor.callWhenRunning(shard_check.start)
        reactor.addSystemEventTrigger("before", "shutdown", shard_check.stop)
    hosts_inventory = not plan.processes and {*plan.replicas} & {
        *topology.inventory.names
    }
    if configuration.backups and (configuration.engine is not None or hosts_inventory):
        from cartnet.ops.backups.schedule import BackupSchedule

        schedule = BackupSchedule(configuration, reactor, environment, logger)
    return ProcessHealth(
        environment, shard_check, schedule, partial(certificate_expiries, plan)
    )


def _run_schedule(
    schedule: BackupSchedule,
    inventory: Client,
    groups: DatabaseGroups | None,
    reactor: Any,
) -> None:
    """Start the backup schedule as soon as the inventory can be called."""

    def start() -> None:
        opened = succeed(None) if groups is None else groups.open()
        opened.addCallback(lambda _: schedule.start(inventory))

    reactor.callWhenRunning(start)
    reactor.addSystemEventTrigger("before", "shutdown", schedule.stop)


def with_tls(
    configuration: Configuration,
    environment: Environment,
    name: str,
    book: MembershipView | None = None,
) -> Environment:
    """Return the environment with TLS between replicas, if that is configured.

    :param name: the replica, or ``console``, whose certificate is used.
    :raises StartError: if the certificate cannot be loaded.
    """
    if configuration.tls is None:
        return environment
    from cartnet.replication.rpc.tls.cluster import Credentials, SecureNetwork

    try:
        credentials = Credentials(configuration.tls, name)
    except (OSError, TypeError, ValueError) as error:
        raise StartError(
            f"{configuration.source}: [cluster] tls_certificate, tls_key and"
            f" tls_authority are of no use to {name}: {error}"
        ) from None
    network = SecureNetwork(
        environment.network,
        credentials,
        book or MembershipView(configuration.topology),
        environment.clock,
    )
    return replace(environment, network=network, server_tls=credentials)


def database_groups(
    plan: ProcessPlan,
    reactor: Any,
    environment: Environment,
    schedule: BackupSchedule | None,
    logger: Logger,
    broken: Callable[[Failure], None],
) -> DatabaseGroups:
    """Create the groups of a shop on PostgreSQL. They open when the reactor starts.

    :raises StartError: if the PostgreSQL driver is not installed.
    """
    # Imported here because psycopg is an optional dependency.
    try:
        from cartnet.server.postgres_groups import DatabaseGroups
    except ImportError as error:
        raise StartError(
            f"[cluster] engine needs what is not installed ({error}): run"
            " pip install '.[postgresql]' in the checkout of cartnet"
        ) from None

    passwords = Passwords(
        Argon2Hasher(), environment.in_thread, environment.token_bytes
    )
    name = plan.replicas[0] if plan.replicas else "console"
    groups = DatabaseGroups(
        name,
        plan.configuration,
        reactor,
        environment,
        passwords,
        logger,
        broken,
        partial(make_leader_jobs, schedule=schedule),
        make_reset_mailer(plan.configuration, reactor, environment, logger),
    )
    reactor.callWhenRunning(groups.open)
    reactor.addSystemEventTrigger("after", "shutdown", groups.stop)
    return groups


def cluster_view(
    plan: ProcessPlan,
    environment: Environment,
    supervisor: Supervisor,
    clients: Mapping[str, GroupClient | LocalClient],
    book: MembershipView,
) -> Cluster:
    """Create the admin line's view of all replicas, local and remote."""

    def run_command(name: str) -> str:
        options = plan.options(name) if name in book.configured.names else ()
        return " ".join([RUN_REPLICA, name, *options])

    return Cluster(
        environment.clock,
        environment.network,
        book,
        MembershipAdmin(plan, book, clients),
        supervisor,
        clients,
        run_command,
        group_clients(plan.configuration, environment, "admin", "supervisor", book),
        chaos=plan.configuration.chaos,
    )


def make_console(
    plan: ProcessPlan,
    reactor: Any,
    environment: Environment,
    cluster: Cluster,
    clients: Callable[[str], Mapping[str, GroupClient | LocalClient]],
    health: ProcessHealth,
    logger: Logger,
) -> Console | None:
    """Create the console, or return None if this process does not serve one."""
    if plan.console is None:
        return None
    # Imported here because it is slow to import, and Klein installs the reactor.
    from cartnet.web.console import Console

    return Console(
        plan.console,
        plan.configuration,
        reactor,
        environment,
        cluster,
        clients("console"),
        health,
        logger,
    )


def group_clients(
    configuration: Configuration,
    environment: Environment,
    name: str,
    purpose: Purpose = "client",
    book: MembershipView | None = None,
) -> dict[str, GroupClient]:
    """Return a client for every group, by group name, that calls as ``name``."""
    return {
        group.name: GroupClient(
            group,
            environment,
            configuration.topology.cluster,
            configuration.secrets,
            name,
            configuration.timing.request_timeout,
            purpose,
            book,
        )
        for group in configuration.topology.groups
    }


def _log_error(error: OSError) -> StartError:
    return StartError(
        f"cannot write logs into {error.filename}: {error.strerror}; change `logs` in"
        " the configuration, or its permissions"
    )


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
        checked_first_bytes: int = STARTUP_SCRUB_BYTES_MAX,
        book: MembershipView | None = None,
        health: ProcessHealth | None = None,
    ) -> None:
        """:param reactor: used to connect to webhooks and mail servers, if there are
            any.
        :param hasher: the password hasher, Argon2id by default.
        :param groups: the groups that the gateways serve, if the shop is on PostgreSQL.
        :param checked_first_bytes: a replica with a larger file starts before verifying
            it.
        :param book: the process's view of the cluster's members. By default, a new one.
        :param health: the process's checks. Without it, backups and the shard check are
            off.
        """
        self._shard_check = health.shard_check if health else None
        self._schedule = health.schedule if health else None
        self._book = book or MembershipView(plan.configuration.topology)
        self._checked_first_bytes = checked_first_bytes
        self._reactor = reactor
        self._groups = groups
        self._plan = plan
        self._environment = environment
        self._logs = logs
        self._passwords = Passwords(
            hasher or Argon2Hasher(), environment.in_thread, environment.token_bytes
        )
        self._scrub_lock = DeferredLock()

    def assemble(self, name: str) -> HostedReplica:
        """Create the replica called ``name``, or its gateway on PostgreSQL.

        :raises StartError: if its log file cannot be opened.
        """
        if self._groups is None:
            return self.make(name)
        from cartnet.postgres.gateway.gateway import Gateway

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
        )

    def _logger(self, name: str, term: Callable[[], int]) -> Logger:
        try:
            return self._logs.replica_logger(name, term)
        except OSError as error:
            raise _log_error(error) from None

    def make(self, name: str) -> Replica:
        """Create a replica. Until it is claimed, it opens nothing but its log file.

        :raises StartError: if its log file cannot be opened.
        """
        from cartnet.replication.replica.replica import Replica
        from cartnet.replication.storage.storage import Storage

        configuration = self._plan.configuration
        timing = configuration.timing
        group = configuration.topology.group_of(name)
        logger = self._logger(name, lambda: replica.term)
        gate = FaultGate(name, self._environment.clock, logger)
        environment = apply_gate(
            with_tls(configuration, self._environment, name, self._book), gate
        )
        membership = ReplicaConfig(
            cluster=configuration.topology.cluster,
            group=group,
            name=name,
            secrets=configuration.secrets,
            ticks=Ticks.of(timing.heartbeat, timing.election_timeout, TICK_SECONDS),
            lexical=configuration.prefer == "lexical",
            request_timeout=timing.request_timeout,
            log_kept=timing.log_kept,
            book=self._book,
        )
        storage = Storage(
            self._plan.database(name),
            environment.disk,
            machine_for(group.kind),
            Owner.of(configuration.topology.cluster, group, name),
            environment.token_bytes,
            self._checked_first_bytes,
        )
        clients = group_clients(configuration, environment, name, book=self._book)
        catalogue = CatalogueCache(clients[configuration.topology.inventory.name])
        replica = Replica(
            membership,
            environment,
            storage,
            partial(self._calls, group, environment, clients, catalogue, logger),
            partial(self._supervise, name),
            self._scrub_lock,
            logger,
            clients=tuple(clients.values()),
            started=catalogue.start if group.kind == "balancer" else None,
            gate=gate,
        )
        return replica

    def _supervise(self, via: str, request: Supervise) -> Deferred[object]:
        """Run a supervisor command that arrived on the port of the replica ``via``."""
        return Deferred.fromCoroutine(
            self.supervisor.call(
                request.command,
                request.replica or via,
                via=via,
                target=request.target,
                lines=request.lines,
            )
        )

    def _calls(
        self,
        group: Group,
        environment: Environment,
        clients: Mapping[str, GroupClient],
        catalogue: CatalogueCache,
        logger: Logger,
        store: Store,
        broken: Callable[[Failure], None],
    ) -> RequestHandler:
        """Create the call handlers for a replica of ``group``."""
        configuration = self._plan.configuration
        topology, timeout = configuration.topology, configuration.timing.request_timeout
        match group.kind:
            case "balancer":
                from cartnet.shop.api.directory_handlers import (
                    DirectoryHandlers,
                    local_locator,
                )
                from cartnet.shop.api.router import Router

                located = local_locator(store, environment.clock)
                router = Router(
                    topology,
                    clients,
                    catalogue,
                    environment,
                    timeout,
                    logger,
                    located,
                    lambda: store.version,
                    configuration.shop,
                    configuration.can_mail_links,
                    self._shard_check,
                )
                shards = [shard.name for shard in topology.shards]
                return DirectoryHandlers(
                    store, router, shards, environment, timeout, logger, broken
                )
            case "shard":
                from cartnet.shop.api.shard_handlers import ShardHandlers

                inventory = clients[topology.inventory.name]
                return ShardHandlers(
                    store,
                    environment,
                    inventory,
                    self._passwords,
                    timeout,
                    logger,
                    broken,
                    configuration.shop,
                    make_reset_mailer(
                        configuration, self._reactor, environment, logger
                    ),
                )
            case "inventory":
                from cartnet.shop.accounts.password_file import PasswordFile
                from cartnet.shop.api.inventory_handlers import InventoryHandlers

                return InventoryHandlers(
                    store,
                    environment,
                    self._passwords,
                    timeout,
                    logger,
                    broken,
                    operator_password=configuration.operator_password,
                    first_password=PasswordFile(
                        configuration.operator_password_file, store.name
                    ),
                    leader_task=make_leader_jobs(
                        configuration,
                        self._reactor,
                        environment,
                        clients,
                        store,
                        logger,
                        broken,
                        schedule=self._schedule,
                        shard_check=self._shard_check,
                    ),
                    receivers=configuration.subscriber_names,
                    shop=configuration.shop,
                )
            case _:
                assert_never(group.kind)
