"""Builds a replica's components from the state that was read from its database."""

from collections.abc import Callable
from dataclasses import dataclass

import msgspec
from twisted.internet.defer import DeferredLock
from twisted.logger import Logger

from cartnet.base.environment import Environment
from cartnet.replication.raft.configurations import ConfigurationHistory
from cartnet.replication.raft.log import Log
from cartnet.replication.raft.messages import Incarnation
from cartnet.replication.raft.raft import Raft
from cartnet.replication.replica.bootstrap import Bootstrap
from cartnet.replication.replica.bootstrap_guard import BootstrapGuard, FindWitness
from cartnet.replication.replica.config import ReplicaConfig
from cartnet.replication.replica.driver import Driver, DriverCallbacks
from cartnet.replication.replica.leadership import LeadershipControl
from cartnet.replication.replica.peer_sessions import PeerSessions
from cartnet.replication.replica.reconfiguration import Reconfiguration
from cartnet.replication.replica.report import StatusReporter
from cartnet.replication.replica.scrubber import Scrubber, ScrubSchedule
from cartnet.replication.replica.version_upgrade import VersionUpgrader
from cartnet.replication.rpc.handshake import Identity
from cartnet.replication.storage.storage import RecoveredState, Storage


@dataclass(frozen=True)
class ReplicaComponents:
    """The parts of a replica that exist once its database is open."""

    driver: Driver
    sessions: PeerSessions
    guard: BootstrapGuard
    upgrader: VersionUpgrader
    leadership: LeadershipControl
    reconfiguration: Reconfiguration
    reporter: StatusReporter
    scrubber: Scrubber


def build_components(
    recovered: RecoveredState,
    config: ReplicaConfig,
    environment: Environment,
    storage: Storage,
    callbacks: DriverCallbacks,
    identity: Identity,
    connections: Callable[[], int],
    scrub_lock: DeferredLock,
    logger: Logger,
    find_witness: FindWitness,
    *,
    has_lost_files: bool,
) -> ReplicaComponents:
    """Create and connect the components, without starting them.

    :param identity: the replica's identity before its database was opened.
    :param connections: returns the number of connections to the replica's port.
    :param scrub_lock: see :class:`~cartnet.replication.replica.scrubber.Scrubber`.
    :param has_lost_files: whether this process saw an earlier database disappear.
    :raises StartError: the configuration file lists the replica at the wrong position.
    """
    driver = Driver(
        _restore_raft(
            recovered, config, environment, checked=not storage.scans.is_unverified
        ),
        storage,
        environment.clock,
        callbacks,
        config.request_timeout,
        config.log_kept,
        logger,
    )
    bootstrap = Bootstrap(
        config.name,
        config.group.names,
        Incarnation(recovered.file_id, recovered.starts, identity.incarnation),
        recovered.founders,
        recovered.incarnations,
        recovered.epoch,
        (storage.files.marker_epoch or 0)
        if config.group.vacant
        else storage.files.marker_epoch,
    )
    upgrader = VersionUpgrader(
        config,
        driver,
        bootstrap,
        recovered.version,
        storage.minimum_version,
        logger,
        callbacks.on_failure,
        is_new=driver.raft.log.last_index == 0,
    )
    sessions = PeerSessions(
        config,
        environment,
        storage,
        driver,
        bootstrap,
        upgrader,
        msgspec.structs.replace(
            identity,
            file=recovered.file_id,
            starts=recovered.starts,
            group_id=recovered.group_id,
        ),
        logger,
        callbacks.on_failure,
    )
    guard = BootstrapGuard(
        bootstrap,
        driver,
        storage.files,
        find_witness,
        environment.clock,
        logger,
        sessions.on_veto_lifted,
        callbacks.on_failure,
        has_lost_files=has_lost_files,
        expect_data=config.expect_data,
    )
    address_of = sessions.peer_set.address
    leadership = LeadershipControl(
        config, driver, address_of, environment.clock, logger
    )
    reconfiguration = Reconfiguration(
        config,
        driver,
        bootstrap,
        address_of,
        leadership.not_leader_error,
        logger,
    )
    reporter = StatusReporter(
        config,
        driver,
        bootstrap,
        upgrader,
        storage.files,
        recovered.recovery,
        connections,
        environment.real_clock,
        logger,
    )
    order = config.group.preference
    schedule = ScrubSchedule(order.index(config.name), len(order), environment.wall)
    scrubber = Scrubber(
        driver,
        storage.scans.scrub,
        scrub_lock,
        schedule,
        environment.real_clock,
        callbacks.on_failure,
        logger,
    )
    return ReplicaComponents(
        driver,
        sessions,
        guard,
        upgrader,
        leadership,
        reconfiguration,
        reporter,
        scrubber,
    )


def _restore_raft(
    recovered: RecoveredState,
    config: ReplicaConfig,
    environment: Environment,
    *,
    checked: bool,
) -> Raft:
    configurations = ConfigurationHistory(
        config.initial_membership(recovered.founders), *recovered.configurations
    )
    config.check_position(configurations.latest)
    return Raft(
        config.name,
        configurations.latest.voters,
        configurations=configurations,
        ticks=config.ticks,
        random=environment.random,
        log=Log(
            recovered.term_runs,
            recovered.last_index,
            recovered.tail,
            recovered.base_index,
            recovered.base_term,
        ),
        hard_state=recovered.hard_state,
        commit_index=recovered.commit_index,
        applied_index=recovered.applied_index,
        admitted=recovered.founders.get(config.name) == recovered.file_id,
        lexical=config.lexical,
        is_verified=checked,
        required_index=config.committed_indexes.get(recovered.group_id or "", 0),
    )
