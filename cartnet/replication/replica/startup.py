"""Builds a replica's components from the state that was read from its database."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING

import msgspec

from cartnet.replication.raft.configurations import Rosters
from cartnet.replication.raft.log import Log
from cartnet.replication.raft.messages import Life
from cartnet.replication.raft.raft import Raft
from cartnet.replication.replica.bootstrap import Formation
from cartnet.replication.replica.driver import Driver
from cartnet.replication.replica.leadership import Office
from cartnet.replication.replica.peer_sessions import Meeting
from cartnet.replication.replica.reconfiguration import Changing
from cartnet.replication.replica.report import Report
from cartnet.replication.replica.scrubber import Scrubber, Turns
from cartnet.replication.replica.version_upgrade import Upgrading

if TYPE_CHECKING:
    from collections.abc import Callable

    from twisted.internet.defer import DeferredLock
    from twisted.logger import Logger

    from cartnet.base.environment import Seams
    from cartnet.replication.replica.config import Membership
    from cartnet.replication.replica.driver import Surroundings
    from cartnet.replication.rpc.handshake import Identity
    from cartnet.replication.storage.storage import Recovered, Storage


@dataclass(frozen=True)
class Parts:
    """The parts of a replica that exist once its database is open."""

    driver: Driver
    meeting: Meeting
    upgrading: Upgrading
    office: Office
    changing: Changing
    report: Report
    scrubber: Scrubber


def recover(
    recovered: Recovered,
    membership: Membership,
    seams: Seams,
    storage: Storage,
    surroundings: Surroundings,
    identity: Identity,
    connections: Callable[[], int],
    recounts: DeferredLock,
    logger: Logger,
) -> Parts:
    """Create and connect the components, without starting them.

    :param identity: the replica's identity before its database was opened.
    :param connections: returns the number of connections to the replica's port.
    :param scrub_lock: see :class:`~cartnet.replication.replica.scrubber.Scrubber`.
    :raises StartError: the configuration file lists the replica at the wrong position.
    """
    driver = Driver(
        _raft(recovered, membership, seams, checked=not storage.unchecked),
        storage,
        seams.clock,
        surroundings,
        membership.request_timeout,
        membership.log_kept,
        logger,
    )
    formation = Formation(
        membership.name,
        membership.group.names,
        Life(recovered.file_id, recovered.starts, identity.incarnation),
        recovered.founders,
        recovered.lives,
        recovered.epoch,
        (recovered.mark or 0) if membership.group.vacant else recovered.mark,
    )
    upgrading = Upgrading(
        membership,
        driver,
        formation,
        recovered.version,
        logger,
        surroundings.failed_by,
    )
    meeting = Meeting(
        membership,
        seams,
        storage,
        driver,
        formation,
        upgrading,
        msgspec.structs.replace(
            identity,
            file=recovered.file_id,
            starts=recovered.starts,
            group_id=recovered.group_id,
        ),
        logger,
        surroundings.failed_by,
    )
    address_of = meeting.contacts.address
    office = Office(membership, driver, address_of, seams.clock, logger)
    changing = Changing(
        membership, driver, formation, upgrading, address_of, office.not_leader, logger
    )
    report = Report(
        membership,
        driver,
        formation,
        upgrading,
        storage.file_bytes,
        connections,
        seams.clock,
        logger,
    )
    order = membership.group.preference
    turns = Turns(order.index(membership.name), len(order), seams.wall)
    scrubber = Scrubber(
        driver,
        storage.recount,
        recounts,
        turns,
        seams.clock,
        surroundings.failed_by,
        logger,
    )
    return Parts(driver, meeting, upgrading, office, changing, report, scrubber)


def _raft(
    recovered: Recovered, membership: Membership, seams: Seams, *, checked: bool
) -> Raft:
    rosters = Rosters(membership.first_roster(recovered.founders), *recovered.rosters)
    membership.check_place(rosters.latest)
    return Raft(
        membership.name,
        rosters.latest.voters,
        rosters=rosters,
        ticks=membership.ticks,
        random=seams.random,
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
        admitted=recovered.founders.get(membership.name) == recovered.file_id,
        lexical=membership.lexical,
        checked=checked,
    )
