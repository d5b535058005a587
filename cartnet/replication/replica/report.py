"""Builds a replica's status, and logs changes of its role and health."""

from collections.abc import Callable
from typing import Any, Final

from twisted.internet.interfaces import IReactorTime
from twisted.logger import Logger

from cartnet import __version__
from cartnet.base import versions
from cartnet.base.limits import TICK_SECONDS
from cartnet.base.logs.latencies import milliseconds
from cartnet.base.manual import cite_manual
from cartnet.replication.raft.candidate import Candidate, PreCandidate
from cartnet.replication.raft.follower import Follower
from cartnet.replication.raft.leader import Leader
from cartnet.replication.raft.messages import Dispute
from cartnet.replication.replica.bootstrap import Bootstrap
from cartnet.replication.replica.config import ReplicaConfig
from cartnet.replication.replica.driver import Driver
from cartnet.replication.replica.status import Heartbeat, Lag, Role, Status
from cartnet.replication.replica.version_upgrade import VersionUpgrader
from cartnet.replication.storage.digest import abbreviate
from cartnet.replication.storage.files import DatabaseFiles
from cartnet.replication.storage.set_aside import Recovery

LAG_WARNING_ENTRIES: Final = 100
"""A leader logs that a follower lags once it is this many entries behind."""

QUORUM_LOST_WARNING_SECONDS: Final = 3.0
"""The delay before a group logs that it has lost too many database files to form a
quorum.
"""


_ROLES: Final[dict[type[Any], Role]] = {
    Follower: "follower",
    PreCandidate: "candidate",
    Candidate: "candidate",
    Leader: "leader",
}

_REPAIR_HINT: Final = (
    f"see {cite_manual('operator/repair', 'Repairing a stopped group')}"
)
_STOPPED_TICKS: Final = round(QUORUM_LOST_WARNING_SECONDS / TICK_SECONDS)


class StatusReporter:
    """Reports on one replica, from the time that its database is open.

    :ivar ahead_seconds: see :class:`~cartnet.replication.replica.status.Status`.
    """

    def __init__(
        self,
        config: ReplicaConfig,
        driver: Driver,
        bootstrap: Bootstrap,
        upgrader: VersionUpgrader,
        files: DatabaseFiles,
        recovery: Recovery | None,
        connections: Callable[[], int],
        clock: IReactorTime,
        logger: Logger,
    ) -> None:
        """
        :param connections: returns the number of connections to the replica's port.
        """
        self._config = config
        self._driver = driver
        self._raft = driver.raft
        self._bootstrap = bootstrap
        self._upgrader = upgrader
        self._files = files
        self._recovery = recovery
        self._connections = connections
        self._clock = clock
        self._started_at = clock.seconds()
        self._logger = logger
        self._behind: set[str] = set()
        self._differing: frozenset[str] = frozenset()
        self._ticks_stopped = 0
        self.ahead_seconds = 0

    # --- status ---------------------------------------------------------------------

    def status(self) -> Status:
        """Return the full status. This makes a few file system calls."""
        raft = self._raft
        digests, driver, membership = (
            raft.digests,
            self._driver,
            raft.applied_configuration,
        )
        return Status(
            name=self._config.name,
            address=self._config.address,
            group=self._config.group.name,
            state="alive",
            role=self._role,
            term=raft.term,
            commit=raft.commit_index,
            applied=raft.applied_index,
            first=raft.log.base_index + 1,
            last=raft.log.last_index,
            digest=digests.own(digests.last_index),
            digest_index=digests.last_index,
            leader=raft.leader,
            peers=self._lags(),
            uptime_seconds=round(self._clock.seconds() - self._started_at, 1),
            writes=driver.write_count,
            write_p50_ms=milliseconds(driver.write_latency(0.5)),
            write_p99_ms=milliseconds(driver.write_latency(0.99)),
            database_bytes=self._files.size_bytes(),
            recovery=self._recovery,
            set_aside=self._files.set_aside_log(),
            connections=self._connections(),
            queue_depth=self._driver.pending_count,
            stopped=self._stopped_reason,
            version=self._upgrader.version,
            awaited=self._upgrader.blockers,
            speaks=versions.NEWEST,
            not_ready=self._not_ready_reason,
            ahead_seconds=self.ahead_seconds if raft.is_leader else 0,
            removed=membership.index > 0
            and self._config.was_removed(raft.name, membership),
        )

    def heartbeat(self) -> Heartbeat:
        """Return the role and the leader. This is cheap, because clients poll it."""
        raft = self._raft
        return Heartbeat(self._config.name, raft.term, self._role, raft.leader)

    @property
    def _role(self) -> Role:
        raft = self._raft
        votes = raft.admitted and raft.name in raft.voters
        return _ROLES[type(raft.role)] if votes or raft.is_leader else "learner"

    def _lags(self) -> tuple[Lag, ...]:
        raft = self._raft
        if not isinstance(raft.role, Leader):
            return ()
        progress = raft.role.progress
        return tuple(
            Lag(
                voter,
                progress[voter].match_index,
                raft.log.last_index - progress[voter].match_index,
            )
            for voter in raft.others
            if voter in raft.configurations.latest.members
        )

    @property
    def _not_ready_reason(self) -> str | None:
        # An empty file has the first format too, but nothing to upgrade.
        if self._upgrader.has_served_format or not self._raft.applied_index:
            return None
        return (
            f"its tables have format version {self._upgrader.version}, and wait for a "
            f"leader that runs cartnet {__version__} to upgrade them"
        )

    @property
    def _stopped_reason(self) -> str | None:
        dispute = self._raft.digests.dispute
        return (
            self._bootstrap.stopped_reason
            if dispute is None
            else _describe_dispute(dispute)
        )

    # --- logging --------------------------------------------------------------------

    def log_role(self) -> None:
        """Log a change of the term, the role or the known leader."""
        match self._raft.role:
            case PreCandidate():
                self._logger.info(
                    "this replica has no contact with a leader; starting a "
                    "pre-vote for an election"
                )
            case Candidate():
                self._logger.info("this replica is a candidate in a leader election")
            case Follower(leader=str(leader)):
                self._logger.info("follows {leader}", leader=leader)
            case _:
                pass  # A leader is logged once it may serve.
        self._behind.clear()

    def log_serving(self, may_serve: bool) -> None:
        """Log that this replica has started or ceased to serve as the leader."""
        if may_serve:
            self._logger.info("leads")
        elif not self._raft.is_leader:
            leader = self._raft.leader
            successor = f"{leader} leads" if leader else "no new leader is known yet"
            self._logger.info(
                "this replica is no longer the leader; {successor}", successor=successor
            )

    def log_dispute(self, dispute: Dispute | None) -> None:
        """Log that no majority of replicas has identical data, or that this ended.

        See guarantee S4.
        """
        differing = frozenset(dispute.digests) if dispute is not None else frozenset()
        if dispute is None:
            self._logger.info(
                "a majority of the replicas holds identical data again, so "
                "the group resumes serving"
            )
        elif not differing <= self._differing:
            # Log it only once, although every new term detects it again.
            self._logger.error(
                "the group has stopped: {why}; starting a replica that is "
                "down may resolve this, otherwise {see}",
                why=_describe_dispute(dispute),
                see=_REPAIR_HINT,
            )
        self._differing = differing

    def log_lost_files(self, ticks: int) -> None:
        """Log once if the group has lost so many databases that it has no majority."""
        stopped = self._bootstrap.stopped_reason
        before = self._ticks_stopped
        self._ticks_stopped = before + ticks if stopped is not None else 0
        # Wait a little before logging, because this replica's list of registered
        # databases may be slightly stale.
        if before < _STOPPED_TICKS <= self._ticks_stopped:
            self._logger.error(
                "the group has stopped: {why}; {see}", why=stopped, see=_REPAIR_HINT
            )

    def log_lags(self) -> None:
        """Log which followers have fallen behind, and which have caught up."""
        for lag in self._lags():
            self._log_lag(lag)

    def _log_lag(self, lag: Lag) -> None:
        if lag.name not in self._behind and lag.lag >= LAG_WARNING_ENTRIES:
            self._behind.add(lag.name)
            self._logger.info(
                "{name} is {lag} entries behind", name=lag.name, lag=lag.lag
            )
        elif lag.name in self._behind and lag.lag < LAG_WARNING_ENTRIES // 2:
            self._behind.discard(lag.name)
            self._logger.info("{name} has caught up", name=lag.name)


def _describe_dispute(dispute: Dispute) -> str:
    voters = sorted(dispute.digests)
    digests = abbreviate(*(dispute.digests[voter] for voter in voters))
    holders = ", ".join(map(" has ".join, zip(voters, digests, strict=True)))
    return (
        f"its replicas have different tables at index {dispute.index}, and no "
        f"majority agrees: {holders}"
    )
