"""Creates the services of a process from its plan.

Start reading here. A :class:`~cartnet.config.placement.ProcessPlan` lists what this
process runs, and :func:`make_service` creates its replicas, supervisor, admin line and
console from that.

Modules that only some processes need are imported where they are used, because imports
take most of the start-up time.
"""

import os
import sys
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import replace
from functools import partial
from typing import Any, Final

from twisted.application.internet import TimerService
from twisted.application.service import IService
from twisted.internet.defer import succeed
from twisted.logger import Logger
from twisted.python.failure import Failure

from cartnet.base.environment import Environment, OutsideAccess
from cartnet.base.logs.loggers import LOG_RETRY_SECONDS, LoggedService, Logs
from cartnet.base.logs.terminal import warn
from cartnet.base.translations import install_translations
from cartnet.config.placement import ProcessPlan
from cartnet.ops import rehearsal
from cartnet.postgres.gateway.local_client import LocalClient
from cartnet.replication.client.discovery import Discovery, log_membership_changes
from cartnet.replication.client.group import GroupClient
from cartnet.replication.cluster.membership_view import MembershipView
from cartnet.replication.cluster.topology import Group
from cartnet.replication.storage.owner import StartError
from cartnet.server.alerts import make_disk_watchdog, make_watchdog_mailer
from cartnet.server.clients import group_clients, with_stripe, with_tls
from cartnet.server.marker_files import REFUSAL
from cartnet.server.pictures import connect_to_replicas, make_picture_library
from cartnet.server.process import Process
from cartnet.server.replicas import ReplicaFactory, log_file_error
from cartnet.server.system_environment import process_clock, system_environment
from cartnet.server.unclean_stops import RunRecorder
from cartnet.shop.api.admin_commands import RUN_REPLICA
from cartnet.shop.pictures.replicated_store import ReplicatedStore
from cartnet.shop.pictures.store import PictureStore
from cartnet.shop.shards.follower import ShardMap
from cartnet.shop.shards.missing_shards import shards_with_files
from cartnet.shop.shards.release_gate import ReleaseGate
from cartnet.supervisor.certificate_expiry import certificate_expiries, expiry_warnings
from cartnet.supervisor.child import command
from cartnet.supervisor.child_processes import ChildProcessSupervisor
from cartnet.supervisor.cluster import Cluster
from cartnet.supervisor.disk_space import DiskMonitor
from cartnet.supervisor.group_waits import GroupWaits
from cartnet.supervisor.health import ProcessHealth
from cartnet.supervisor.in_process import InProcessSupervisor
from cartnet.supervisor.interfaces import HostedReplica, Supervisor
from cartnet.supervisor.lifeline import SUPERVISED
from cartnet.supervisor.membership_admin import MembershipAdmin, warn_on_member_mismatch
from cartnet.supervisor.periodic_check import PeriodicCheck
from cartnet.supervisor.shard_admin import ShardAdmin
from cartnet.supervisor.shard_launcher import ShardLauncher
from cartnet.supervisor.shop_section_check import ShopSectionCheck
from cartnet.supervisor.stalls import StallLog
from cartnet.supervisor.upgrade_admin import UpgradeAdmin
lazy from cartnet.ops.backups.offsite.child import UploaderProcess
lazy from cartnet.ops.backups.schedule import BackupSchedule
lazy from cartnet.server.old_copy_guard import OldCopyGuard
lazy from cartnet.server.postgres_groups import DatabaseGroups
lazy from cartnet.supervisor.alerts.checkout_watchdog import CheckoutWatchdog
lazy from cartnet.web.console import Console

SWITCH_INTERVAL_SECONDS: Final = 0.0005
"""The interpreter's thread switch interval in a process that runs many replicas."""


def make_service(
    plan: ProcessPlan, reactor: Any, *, background: bool, pidfile: str | None = None
) -> IService:
    """Create the service that ``twistd`` runs.

    :param background: whether the process will detach from its terminal.
    :param pidfile: the path of the PID file that twistd writes, if any.
    :raises StartError: if the log files cannot be opened.
    """
    configuration = plan.configuration
    try:
        logs = Logs(configuration.logs)
    except OSError as error:
        raise log_file_error(error) from None
    logger = Logger("cartnet.process", observer=logs.process)
    for problem in install_translations(configuration.shop.translations):
        warn(logger, f"translations: {problem}")
    system = system_environment(reactor, plan.interfaces, plan.bind_addresses)
    stalls = StallLog(reactor, logger)
    clock = process_clock(reactor, configuration.timing.request_timeout, stalls.record)
    system = replace(system, clock=clock, outside=_make_outside_access(plan, logger))
    plain_environment = with_stripe(configuration, system, reactor, logger)
    membership = MembershipView(configuration.topology)
    environment = with_tls(
        configuration, plain_environment, (*plan.replicas, "console")[0], membership
    )
    read_log = partial(environment.in_thread, logs.tail)
    health = _make_process_health(plan, reactor, environment, membership, logs, logger)
    health.stalls = stalls
    groups: DatabaseGroups | None = None
    if configuration.engine is not None:
        groups = _make_database_groups(
            plan,
            reactor,
            environment,
            health,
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
            membership=membership,
            health=health,
        )
        supervisor = replicas.supervisor = InProcessSupervisor(
            environment.clock,
            configuration.topology,
            plan.replicas,
            partial(_assemble_replica, plan, replicas),
            read_log,
            logger,
            on_empty=lambda reason: process.on_last_replica_died(reason),
            chaos=configuration.chaos,
            add_health=health.add_to_status,
            upload_now=health.upload_now,
        )

    def clients(name: str) -> Mapping[str, GroupClient | LocalClient]:
        if groups is not None:
            return groups.clients
        return group_clients(configuration, environment, name, membership=membership)

    if (schedule := health.schedule) is not None:
        inventory = clients("backup")[configuration.topology.inventory.name]
        start = partial(schedule.start, inventory)
        _run_while_open(start, schedule.stop, groups, reactor)
    admin_clients = group_clients(
        configuration, environment, "admin", membership=membership
    )
    visible_clients: Mapping[str, GroupClient | LocalClient] = admin_clients
    if groups is None:
        log_membership_changes(membership, configuration.source, logger)
        warn_on_member_mismatch(membership, configuration.source, partial(warn, logger))
        discovery = Discovery(membership, admin_clients, environment.clock)
        reactor.callWhenRunning(discovery.start)
        reactor.addSystemEventTrigger("during", "shutdown", discovery.stop)
    else:
        # Use real connections for the balancers, to get the status of other processes.
        balancers = configuration.topology.balancers.name
        visible_clients = {**groups.clients, balancers: admin_clients[balancers]}
    check = health.shop_section = ShopSectionCheck(
        plan,
        membership,
        admin_clients[configuration.topology.balancers.name],
        visible_clients[configuration.topology.inventory.name],
        environment.clock,
        logger,
    )
    _run_while_open(check.start, check.stop, groups, reactor)
    shop_clients = admin_clients if groups is None else groups.clients
    gate = ReleaseGate(
        configuration.topology, shop_clients, environment.clock, health.shard_map
    )
    upgrade = UpgradeAdmin(
        gate,
        shop_clients[configuration.topology.inventory.name],
        lambda: groups is None and _runs_every_replica(cluster),
        environment.clock,
        logger,
    )
    _run_while_open(upgrade.start, upgrade.stop, groups, reactor)
    cluster = health.cluster = _make_cluster_view(
        plan,
        environment,
        supervisor,
        visible_clients,
        membership,
        health.shard_map,
        upgrade,
    )
    if watchdog := make_disk_watchdog(plan, reactor, health, logger):
        _run_while_open(watchdog.start, watchdog.stop, groups, reactor)
    if checkouts := _make_checkout_watchdog(plan, reactor, health, logger):
        _run_while_open(checkouts.start, checkouts.stop, groups, reactor)
    launcher = None
    if plan.runs_added_shards and health.shard_map is not None:
        launcher = ShardLauncher(
            plan,
            health.shard_map,
            supervisor,
            cluster.leader,
            environment.clock,
            logger,
        )

    def picture_store() -> PictureStore:
        if groups is not None:
            return groups.pictures
        store = connect_to_replicas("console", configuration, environment, membership)
        reactor.addSystemEventTrigger("during", "shutdown", store.stop)
        return store

    console = _make_console(
        plan, reactor, environment, cluster, clients, picture_store, health, logger
    )
    waits = None
    if groups is None and SUPERVISED not in os.environ:  # A child's parent reports.
        needed = partial(_needed_groups, cluster)
        waits = GroupWaits(needed, admin_clients, environment.clock, logger)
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
        pidfile=pidfile,
        launcher=launcher,
        waits=waits,
        old_copy_guard=_make_old_copy_guard(plan, health, logger),
        run_recorder=_make_run_recorder(plan, environment, logger),
    )
    service = LoggedService(logs.process, process)
    expiry_warnings(plan, environment, logger).setServiceParent(service)
    log_retries = TimerService(LOG_RETRY_SECONDS, logs.flush)
    log_retries.clock = environment.clock
    log_retries.setServiceParent(service)
    reactor.addSystemEventTrigger("after", "shutdown", logs.flush_or_print)
    return service


def _needed_groups(cluster: Cluster) -> list[Group]:
    """Return all groups but the lost shards, and the unused ones that run elsewhere."""
    shards = {shard.name: shard for shard in cluster.shards.known()}

    def is_needed(group: Group) -> bool:
        if (shard := shards.get(group.name)) is None:
            return True
        is_local = not set(group.names).isdisjoint(cluster.local_names)
        return shard.state != "lost" and (shard.in_use or is_local)

    return [group for group in cluster.topology.groups if is_needed(group)]


def _runs_every_replica(cluster: Cluster) -> bool:
    """Return whether this process supervises all members of the groups in use."""
    names = {name for group in _needed_groups(cluster) for name in group.names}
    return names <= set(cluster.local_names)


def _make_outside_access(plan: ProcessPlan, logger: Logger) -> OutsideAccess:
    """Return the permission to reach the outside. PostgreSQL's groups give it later."""
    configuration = plan.configuration
    outside = OutsideAccess(is_open=False, is_rehearsal=bool(configuration.rehearsal))
    if configuration.engine is None:
        outside.decide(is_rehearsal=outside.is_rehearsal)
        with suppress(OSError):  # The replicas report a folder that is not writable.
            rehearsal.write_marker(configuration.data, configuration.rehearsal)
    if outside.is_rehearsal:
        warn(logger, rehearsal.NOTICE)
    return outside


def _assemble_replica(
    plan: ProcessPlan, replicas: ReplicaFactory, name: str
) -> HostedReplica:
    """Create a replica, unless its file was replaced by another copy of the shop."""
    if plan.configuration.engine is None:
        ids, _ = rehearsal.read_rehearsal_ids([plan.database(name)])
        if ids.keys() - {plan.configuration.rehearsal}:
            raise StartError(
                f"{plan.database(name)} and this process belong to different copies of"
                " the shop, and one is a rehearsal. Move the file away."
            )
    return replicas.assemble(name)


def _make_process_health(
    plan: ProcessPlan,
    reactor: Any,
    environment: Environment,
    membership: MembershipView,
    logs: Logs,
    logger: Logger,
) -> ProcessHealth:
    """Assemble this process's health checks, without starting the backup schedule."""
    configuration, topology = plan.configuration, plan.configuration.topology
    shard_map = schedule = uploads = None
    folders = [configuration.data]
    if configuration.engine is None:
        clients = group_clients(
            configuration, environment, "admin", membership=membership
        )
        shard_map = ShardMap(
            membership, clients, environment.clock, logger, configuration.source
        )
        reactor.callWhenRunning(shard_map.start, shards_with_files(configuration.data))
        reactor.addSystemEventTrigger("before", "shutdown", shard_map.stop)
        reactor.addSystemEventTrigger("during", "shutdown", clients.stop)
    hosts_inventory = not plan.processes and {*plan.replicas} & {
        *topology.inventory.names
    }
    may_lead = configuration.engine is not None or hosts_inventory
    if configuration.offsite and may_lead:
        uploads = UploaderProcess(configuration, reactor, environment, logger)
    if configuration.backups and may_lead:
        schedule = BackupSchedule(configuration, reactor, environment, logger)
        folders.append(configuration.backups.folder)
    if may_lead:
        # Check the web server's certificate here too. The web server may run in another
        # process of this host, and that process sends no alerts.
        plan = replace(plan, console=plan.console or configuration.console_listen)
    return ProcessHealth(
        environment,
        shard_map,
        schedule,
        uploads,
        partial(certificate_expiries, plan),
        DiskMonitor(folders, environment, configuration.logs),
        logs,
    )


def _make_old_copy_guard(
    plan: ProcessPlan, health: ProcessHealth, logger: Logger
) -> OldCopyGuard | None:
    """Return the guard of a process whose replicas have, or had, an off-site backup."""
    configuration = plan.configuration
    is_needed = configuration.offsite or os.path.exists(configuration.data / REFUSAL)
    if not is_needed or configuration.engine or configuration.rehearsal:
        return None
    return OldCopyGuard(plan, health, logger)


def _make_run_recorder(
    plan: ProcessPlan, environment: Environment, logger: Logger
) -> RunRecorder | None:
    """Return the recorder of a process that runs or supervises inventory replicas."""
    configuration = plan.configuration
    if configuration.engine or configuration.rehearsal or SUPERVISED in os.environ:
        return None
    if {*plan.replicas}.isdisjoint(configuration.topology.inventory.names):
        return None
    return RunRecorder(plan, environment, logger)


def _make_checkout_watchdog(
    plan: ProcessPlan, reactor: Any, health: ProcessHealth, logger: Logger
) -> PeriodicCheck | None:
    """Return the watchdog of a process that has a web server or runs a balancer."""
    configuration = plan.configuration
    balancers = {*plan.replicas} & {*configuration.topology.balancers.names}
    if plan.console is None and (plan.processes or not balancers):
        return None
    mailer = None
    if configuration.mail is not None:
        mailer = make_watchdog_mailer(configuration, reactor, health.environment)
    return CheckoutWatchdog(health, mailer.send if mailer else None, logger)


def _run_while_open(
    start: Callable[[], None],
    stop: Callable[[], None],
    groups: DatabaseGroups | None,
    reactor: Any,
) -> None:
    """Start a task once the groups accept calls, and stop it when the process stops."""

    def start_when_open() -> None:
        opened = succeed(None) if groups is None else groups.open()
        opened.addCallback(lambda _: start())

    reactor.callWhenRunning(start_when_open)
    reactor.addSystemEventTrigger("before", "shutdown", stop)


def _make_database_groups(
    plan: ProcessPlan,
    reactor: Any,
    environment: Environment,
    health: ProcessHealth,
    logger: Logger,
    on_fatal_error: Callable[[Failure], None],
) -> DatabaseGroups:
    """Create the groups of a shop on PostgreSQL. They open when the reactor starts.

    :raises StartError: if the PostgreSQL driver is not installed.
    """
    name = plan.replicas[0] if plan.replicas else "console"
    try:
        groups = DatabaseGroups(
            name,
            plan.configuration,
            reactor,
            environment,
            health,
            logger,
            on_fatal_error,
        )
    except ImportError as error:
        raise StartError(
            f"[cluster] engine needs the PostgreSQL driver ({error}): run pip "
            "install '.[postgresql]' in cartnet's source directory"
        ) from None
    health.database = groups.heartbeat
    reactor.callWhenRunning(groups.open)
    reactor.addSystemEventTrigger("after", "shutdown", groups.stop)
    return groups


def _make_cluster_view(
    plan: ProcessPlan,
    environment: Environment,
    supervisor: Supervisor,
    clients: Mapping[str, GroupClient | LocalClient],
    membership: MembershipView,
    shard_map: ShardMap | None,
    upgrade: UpgradeAdmin,
) -> Cluster:
    """Create the ``Cluster`` through which admin commands reach every replica."""

    def run_command(name: str) -> str:
        group = membership.combined.group_of(name)
        options: tuple[str, ...] = ()
        if name in membership.configured.names:
            options = plan.options(name)
        elif group.kind == "shard":
            options = replace(plan, added_shards={group.name: group}).options(name)
        return " ".join([RUN_REPLICA, name, *options])

    inventory = clients[plan.configuration.topology.inventory.name]
    pictures = ReplicatedStore(inventory, membership, environment)
    return Cluster(
        environment.clock,
        environment.network,
        membership,
        MembershipAdmin(plan, membership, clients, pictures),
        ShardAdmin(
            plan, membership, clients, shard_map, environment.clock, environment.network
        ),
        upgrade,
        supervisor,
        clients,
        run_command,
        group_clients(
            plan.configuration, environment, "admin", "supervisor", membership
        ),
        chaos=plan.configuration.chaos,
    )


def _make_console(
    plan: ProcessPlan,
    reactor: Any,
    environment: Environment,
    cluster: Cluster,
    clients: Callable[[str], Mapping[str, GroupClient | LocalClient]],
    picture_store: Callable[[], PictureStore],
    health: ProcessHealth,
    logger: Logger,
) -> Console | None:
    """Create the console (web server), or return None if this process has none."""
    if plan.console is None:
        return None
    return Console(
        plan.console,
        plan.configuration,
        reactor,
        environment,
        cluster,
        clients("console"),
        make_picture_library(picture_store(), plan.configuration, environment, logger),
        health,
        logger,
    )
