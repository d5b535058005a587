"""Checks Raft's invariants after every step of every replica.

For the manual:

:invariant R1: There is at most one leader per term.
:invariant R2: A leader never overwrites entries in its own log.
:invariant R4: A committed entry is in the log of every later leader; a leader advances
    the commit index only to an entry of its own term.
:invariant R8: Applied index <= commit index <= last log index; the commit index and the
    applied index never decrease while a process runs.
"""

from typing import cast

from cartnet.replication.raft.leader import Leader
from cartnet.replication.raft.messages import ClusterConfiguration
from cartnet.replication.raft.quorum import majority
from cartnet.replication.raft.raft import Raft
from cartnet.verification.simulator.checks.committed_log import CommittedLog
from cartnet.verification.simulator.checks.files import FileChecker
from cartnet.verification.simulator.checks.members import MembershipChecker, voters_of
from cartnet.verification.workload.findings import Tally


class ConsensusChecker:
    """Checks the Raft state of one group's replicas."""

    def __init__(
        self, committed_log: CommittedLog, files: FileChecker, tally: Tally
    ) -> None:
        self._committed_log = committed_log
        self._files = files
        self._tally = tally
        self._members = MembershipChecker(committed_log, tally)
        self._leaders: dict[int, str] = {}
        # For each index, the term of the first replica seen to have committed it. The
        # entry was committed in that term or an earlier one.
        self._committed_in: dict[int, int] = {}
        self._observed: dict[str, _ObservedState] = {}

    def on_step(self, name: str, raft: Raft) -> None:
        """Check a replica's Raft state after it has handled an event.

        :raises GuaranteeViolation: an invariant does not hold.
        """
        observed = self._observed.get(name)
        if observed is None or observed.raft is not raft:
            observed = self._observed[name] = _ObservedState(
                raft, self._members.check_log(name, raft, 0)
            )
        before = observed.configuration
        if observed.end != (end := (raft.log.last_index, raft.log.last_term)):
            observed.end = end
            observed.configuration = self._members.check_log(
                name, raft, observed.commit_index
            )
        self._members.check_voters(name, raft, observed.configuration)
        if raft.is_leader:
            self._check_leader(name, raft, observed)
            # No isinstance() here: an old release has its own Leader class.
            self._check_followers(name, raft, cast("Leader", raft.role))
        changed = (
            raft.commit_index != observed.commit_index
            or raft.applied_index != observed.applied
        )
        if changed:
            self._check_progress(name, raft, observed)
        # Check on every step: the log can be truncated while both indexes stay the
        # same.
        self._tally.require(
            "R8 applied <= commit <= last",
            raft.applied_index <= raft.commit_index <= raft.log.last_index,
            name,
            ": applied ",
            raft.applied_index,
            ", commit ",
            raft.commit_index,
            ", last ",
            raft.log.last_index,
        )
        if changed:
            self._check_commits(name, raft, observed, before)
        if raft.is_leader:
            observed.led_term, observed.last = raft.term, _last_entry(raft)
        else:
            observed.led_term = 0

    def _check_progress(self, name: str, raft: Raft, observed: _ObservedState) -> None:
        self._tally.require(
            "R8 commit and applied index never decrease",
            raft.commit_index >= observed.commit_index
            and raft.applied_index >= observed.applied,
            name,
            ": commit ",
            observed.commit_index,
            " -> ",
            raft.commit_index,
            ", applied ",
            observed.applied,
            " -> ",
            raft.applied_index,
        )

    def _check_commits(
        self,
        name: str,
        raft: Raft,
        observed: _ObservedState,
        before: ClusterConfiguration,
    ) -> None:
        if observed.led_term == raft.term and raft.commit_index > observed.commit_index:
            self._tally.require(
                "R4 a leader only commits up to an entry of its own term",
                raft.log.term(raft.commit_index) == raft.term,
                name,
                " commits ",
                raft.commit_index,
                " of ",
                raft.log.term(raft.commit_index),
                " in ",
                raft.term,
            )
        first = max(observed.commit_index, raft.log.base_index) + 1
        for index in range(first, raft.commit_index + 1):
            entries = raft.log.slice(index, 1, 0)
            if entries is None:
                # No longer in memory. Other replicas have reported this entry.
                continue
            (entry,) = entries
            command = bytes(entry.command)
            if self._committed_log.record_commit(name, index, entry.term, command):
                self._committed_in[index] = raft.term
                self._check_durable(
                    name, index, entry.term, before, observed.configuration
                )
        observed.commit_index, observed.applied = raft.commit_index, raft.applied_index
        self._committed_log.applied_index = max(
            self._committed_log.applied_index, observed.applied
        )

    def _check_durable(
        self, name: str, index: int, term: int, *configurations: ClusterConfiguration
    ) -> None:
        """Check that a majority has a newly committed entry on disk (guarantee S1).

        :param configurations: the replica's latest cluster configuration before and
            after the event that committed the entry.
        """
        holders = [
            member
            for member in self._files.durable
            if self._files.has_entry(member, index, term)
            and self._has_admitted_file(member)
        ]
        self._tally.require(
            "S1 R9 a majority of admitted files has synced each committed entry",
            any(
                _are_majority(holders, configuration)
                for configuration in configurations
            ),
            name,
            " commits ",
            index,
            " of term ",
            term,
            ": synced by ",
            holders,
        )

    def _has_admitted_file(self, member: str) -> bool:
        """Return whether a member's database file is registered with the group."""
        counted = self._files.admitted_file_id(member)
        return counted is not None and self._files.has_file(member, counted)

    def _check_followers(self, name: str, raft: Raft, role: Leader) -> None:
        """Check that followers keep acknowledged entries for the rest of the term."""
        for member in raft.others:
            match_index = role.progress[member].match_index
            follower = self._observed.get(member)
            if (
                follower is None
                or follower.raft.term != raft.term
                or match_index <= follower.raft.log.base_index
                or self._files.was_replaced(member)
            ):
                continue
            term = raft.log.term(match_index)
            self._tally.require(
                "R3 S1 a follower keeps the entries that it acknowledged",
                term is None or term == follower.raft.log.term(match_index),
                name,
                " in ",
                raft.term,
                " expects entry ",
                match_index,
                " of ",
                term,
                " at ",
                member,
                ", whose log ends at ",
                follower.raft.log.last_index,
            )

    def _check_leader(self, name: str, raft: Raft, observed: _ObservedState) -> None:
        leader = self._leaders.setdefault(raft.term, name)
        self._tally.require(
            "R1 S2 one leader per term",
            leader == name,
            leader,
            " and ",
            name,
            " lead term ",
            raft.term,
        )
        if observed.led_term == raft.term:
            # Any truncation or overwrite would include the last entry.
            self._tally.require(
                "R2 a leader never truncates its own log",
                observed.last is None or _has_entry(raft, observed.last),
                name,
                ", whose log ended with ",
                observed.last,
                ", now has a different entry there or ends at ",
                raft.log.last_index,
            )
            return
        self._tally.reached["elections won"] += 1
        self._committed_log.led_term = max(self._committed_log.led_term, raft.term)
        for index, (term, _) in self._committed_log.committed.items():
            # A paused replica may win an old term after a later leader has committed.
            if index <= raft.log.base_index or self._committed_in[index] >= raft.term:
                continue
            self._tally.require(
                "R4 a leader has all committed entries",
                raft.log.term(index) == term,
                name,
                " leads ",
                raft.term,
                " without ",
                index,
                " of ",
                term,
            )
        if observed.configuration.index:
            self._check_elected(name, raft, observed)

    def _check_elected(self, name: str, raft: Raft, observed: _ObservedState) -> None:
        voted = [
            v
            for v in observed.configuration.members
            if self._files.has_durable_vote(v, raft.term, name)
        ]
        self._tally.require(
            "R9 S2 a leader has the votes of a majority of its voters",
            _are_majority(voted, observed.configuration),
            f"{name} leads {raft.term} with the votes of {voted} in "
            f"{observed.configuration}",
        )


def _are_majority(names: list[str], configuration: ClusterConfiguration) -> bool:
    voters = voters_of(configuration)
    return len(voters.intersection(names)) >= majority(len(voters))


_LastEntry = tuple[int, int, bytes]
"""The index, term and command of a log's last entry."""


def _last_entry(raft: Raft) -> _LastEntry | None:
    """Return the log's last entry, or None if it is no longer in memory."""
    last_index = raft.log.last_index
    if last_index == raft.log.base_index:
        return None
    entries = raft.log.slice(last_index, 1, 0)
    if not entries:
        return None
    (entry,) = entries
    return entry.index, entry.term, bytes(entry.command)


def _has_entry(raft: Raft, last: _LastEntry) -> bool:
    """Return whether the log still has an entry, judging only by what is in memory."""
    index, term, command = last
    if index < raft.log.base_index:
        # Only committed entries are compacted, and those are checked elsewhere.
        return True
    if raft.log.term(index) != term:
        return False
    if index == raft.log.base_index:
        return True
    entries = raft.log.slice(index, 1, 0)
    return entries is None or bytes(entries[0].command) == command


class _ObservedState:
    """A replica's Raft state at the previous check. A restart begins a new record.

    :ivar led_term: the term in which the replica was leader, or 0 if it was not.
    :ivar last: its last log entry, if it was leader.
    :ivar configuration: the latest cluster configuration in its log.
    :ivar end: the index and term of its last entry when ``configuration`` was
        determined.
    """

    def __init__(self, raft: Raft, configuration: ClusterConfiguration) -> None:
        self.raft = raft
        self.configuration = configuration
        self.end = raft.log.last_index, raft.log.last_term
        self.commit_index = 0
        self.applied = 0
        self.led_term = 0
        self.last: _LastEntry | None = None
