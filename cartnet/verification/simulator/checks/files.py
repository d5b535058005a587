"""Checks each replica's database file after every write transaction.

For the manual:

:invariant R3: If two logs have an entry with the same index and term, the logs are
    identical up to that index; a follower keeps the entries that it has acknowledged.
:invariant R7: A replica's term never decreases, and the replica votes at most once per
    term; both rules apply across restarts, as long as the replica keeps its database
    file.
"""

import sqlite3
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Final

from cartnet.replication.raft.raft import NOBODY
from cartnet.replication.storage import journal, owner
from cartnet.verification.simulator.checks.committed_log import CommittedLog
from cartnet.verification.simulator.disk import SimulatedDisk, SimulatedFile
from cartnet.verification.workload.findings import Tally

IN_FLIGHT_SECONDS_MAX: Final = 3.0
"""The longest time that an acknowledgement can be in flight."""


@dataclass
class DurableState:
    """The state that one replica's disk holds durably.

    :ivar generation: how often the disk was wiped, restored or corrupted. Each
        generation gets a new ``DurableState``.
    :ivar commit_index: the commit index on disk. Later entries may be overwritten.
    :ivar since: the simulated time at which this generation was first seen.
    :ivar is_complete: whether the database file has everything ever synced to it. That
        is true of a new file, and of a corrupted file if the flipped bit missed that
        data.
    :ivar previous: the state of the disk before it was replaced.
    :ivar file_id: the random id of the database file.
    """

    generation: int
    since: float
    is_complete: bool
    file_id: str
    previous: DurableState | None = None
    term: int = 0
    vote: str | None = None
    last_index: int = 0
    last_term: int = 0
    commit_index: int = 0
    file: SimulatedFile | None = None


class FileChecker:
    """Checks the database files of one group's replicas.

    :ivar bootstrap_file_ids: the id of each initial member's first database file.
    """

    def __init__(
        self, committed_log: CommittedLog, tally: Tally, now: Callable[[], float]
    ) -> None:
        self.durable: dict[str, DurableState] = {}
        self.bootstrap_file_ids: dict[str, str] = {}
        self._committed_log = committed_log
        self._tally = tally
        self._now = now
        self._terms: dict[str, int] = {}
        self._votes: dict[tuple[str, int], dict[int, str]] = {}
        self._entries: dict[tuple[int, int], tuple[int, tuple[int, int] | None]] = {}

    def has_entry(self, name: str, index: int, term: int) -> bool:
        """Return whether the disk of replica ``name`` durably holds an entry."""
        return any(
            _has_durable_entry(each, index, term) for each in self._recent_states(name)
        )

    def _recent_states(self, name: str) -> Iterator[DurableState]:
        """Yield a disk's current state, and any state that was replaced moments ago.

        An acknowledgement sent before the disk was lost may still be in flight.
        """
        durable = self.durable.get(name)
        while durable is not None:
            yield durable
            replaced_recently = self._now() - durable.since < IN_FLIGHT_SECONDS_MAX
            durable = durable.previous if replaced_recently else None

    def admitted_file_id(self, name: str) -> str | None:
        """Return the database id that a replica last registered with the group."""
        return self._committed_log.admitted.get(name, self.bootstrap_file_ids.get(name))

    def was_replaced(self, name: str) -> bool:
        """Return whether replica ``name`` may have lost entries that it acknowledged.

        That is the case if its database file is not the one registered with the group,
        is an old copy, or lost data to corruption. The replica's acknowledgements are
        then not checked until a new file is registered.
        """
        durable = self.durable.get(name)
        return durable is None or not (
            durable.is_complete and durable.file_id == self.admitted_file_id(name)
        )

    def has_durable_vote(self, name: str, term: int, candidate: str) -> bool:
        """Return whether replica ``name`` ever synced this vote, or a later term, to
        disk.

        After that, the replica could only vote again in ``term`` if it were restored
        from an old copy.
        """
        return (
            term < self._terms.get(name, 0)
            or candidate in self._votes.get((name, term), {}).values()
        )

    def has_file(self, name: str, file_id: str) -> bool:
        """Return whether a replica has this database file, or lost it moments ago."""
        return any(each.file_id == file_id for each in self._recent_states(name))

    def on_disk_failure(
        self, name: str, disk: SimulatedDisk, *, is_rebuilding: bool
    ) -> None:
        """Check that a replica that stopped because of its disk really had a disk
        fault.

        :raises GuaranteeViolation: no fault was injected into that disk.
        """
        if is_rebuilding:
            self._tally.require(
                "S4 a replica rebuilds its file only if the file was damaged",
                disk.damaged,
                name,
            )
        else:
            self._tally.require(
                "L1 a replica reports a disk failure only after a disk fault",
                disk.has_failed_statement or disk.damaged,
                name,
            )

    def on_written(self, name: str, generation: int, file: SimulatedFile) -> None:
        """Check a database file after a transaction, before the replica gets the
        result.

        :raises GuaranteeViolation: the file breaks an invariant.
        """
        cursor = file.plain_cursor()
        try:
            state, (base_index, base_term) = journal.state(cursor), journal.base(cursor)
            last_index, last_term = journal.last(cursor)
            (digest,) = cursor.execute("SELECT (SELECT digest FROM digest)").fetchone()
            # Name every column, because a flipped bit may have changed the schema.
            cursor.execute("SELECT idx, term, checksum, command FROM log LIMIT 0")
            durable = self.durable.get(name)
            if durable is None or durable.generation != generation:
                durable = self._start_generation(name, generation, file)
        except sqlite3.Error, UnicodeDecodeError, journal.Damaged:
            # The file is still being created, or its replica will find it corrupt.
            return
        if not last_index and not file.disk.damaged:
            self._check_empty_file(name, durable, cursor)
        term, vote = state.hard_state.term, state.hard_state.vote
        commit, applied = state.commit_index, state.applied_index
        self._check_term(name, durable, term, vote, is_synced=file.is_synced)
        self._tally.require(
            "R8 applied <= commit <= last, in the file",
            applied <= commit <= last_index,
            name,
            ": applied ",
            applied,
            ", commit ",
            commit,
            ", last ",
            last_index,
        )
        if digest is not None and applied:
            self._committed_log.record_digest(name, applied, digest)
        self._check_log(
            name, file, max(durable.commit_index, base_index), base_index, base_term
        )
        durable.commit_index = commit
        if file.is_synced:
            durable.last_index, durable.last_term = last_index, last_term
        elif (last_index, last_term) != (durable.last_index, durable.last_term):
            # The new entries may be lost, and the entries they replaced are gone.
            durable.last_index = min(durable.last_index, durable.commit_index)
        durable.file = file

    def _check_empty_file(
        self, name: str, durable: DurableState, cursor: sqlite3.Cursor
    ) -> None:
        """Check that a file without a log has not bootstrapped its group anew."""
        is_founder = owner.founders(owner.read(cursor)).get(name) == durable.file_id
        self._tally.require(
            "S1 a group that has had data never begins again",
            not (is_founder and self._committed_log.committed)
            or durable.file_id == self.admitted_file_id(name),
            name,
            " has formed a new group with the file ",
            durable.file_id,
        )

    def _start_generation(
        self, name: str, generation: int, file: SimulatedFile
    ) -> DurableState:
        """Start tracking the durable state of a replica's new or replaced disk."""
        file_id = owner.read(file.plain_cursor())["file_id"]
        if name in self._committed_log.group.names:
            self.bootstrap_file_ids.setdefault(name, file_id)
        previous = self.durable.get(name)
        is_complete = not file.disk.damaged or (
            previous is not None and _is_intact(previous, file, file_id)
        )
        if previous is not None and len(list(self._recent_states(name))) == 1:
            previous.previous = None
        durable = DurableState(generation, self._now(), is_complete, file_id, previous)
        self.durable[name] = durable
        return durable

    def _check_term(
        self,
        name: str,
        durable: DurableState,
        term: int,
        vote: str | None,
        *,
        is_synced: bool,
    ) -> None:
        self._tally.require(
            "R7 S2 the term never decreases",
            term >= durable.term,
            name,
            ": term ",
            term,
            " after ",
            durable.term,
        )
        if not is_synced:
            return  # The replica must not act on an unsynced term or vote.
        durable.term, durable.vote = term, vote
        self._terms[name] = max(term, self._terms.get(name, 0))
        if vote is not None:
            votes = self._votes.setdefault((name, term), {})
            first = votes.setdefault(durable.generation, vote)
            self._tally.require(
                "R7 S2 one vote per term",
                first == vote,
                name,
                " votes for ",
                vote,
                " and ",
                first,
                " in term ",
                term,
            )
        # An old copy of an admitted file votes until it learns that it was replaced.
        # Members that know of the replacement ignore its vote.
        if durable.is_complete:
            self._tally.require(
                "R7 R9 S2 a file that was not admitted never votes",
                vote in (None, NOBODY)
                or durable.file_id == self.admitted_file_id(name),
                name,
                " votes for ",
                vote,
                " in term ",
                term,
                ", with ",
                durable.file_id,
            )

    def _check_log(
        self,
        name: str,
        file: SimulatedFile,
        checked_index: int,
        base_index: int,
        base_term: int,
    ) -> None:
        """Check the Log Matching property (section 3.5 of the Raft dissertation).

        Entries with the same index and term must have the same command and predecessor.
        By induction, their logs are then equal up to that point.
        """
        before: tuple[int, int] | None = None
        if checked_index == base_index and base_index:
            before = base_index, base_term
        for entry, is_valid in journal.unchecked(file.plain_cursor(), checked_index):
            index, term = entry.index, entry.term
            checksum = journal.checksum(bytes(entry.command))
            if not is_valid:
                # The entry is corrupt, and its replica has not noticed yet.
                before = None
                continue
            if file.disk.damaged and before is not None and before[0] != index - 1:
                # A corrupt B-tree can hide rows from a lookup by index.
                before = None
            known_sum, known_before = self._entries.get((index, term), (checksum, None))
            self._tally.require(
                "R3 S3 equal index and term imply equal entries and prefixes",
                known_sum == checksum
                and (before is None or known_before is None or before == known_before),
                name,
                " at ",
                index,
                " in term ",
                term,
                ": preceded by ",
                before,
                ", but elsewhere by ",
                known_before,
                ", checksums ",
                checksum,
                " and ",
                known_sum,
            )
            if before is not None or (index, term) not in self._entries:
                self._entries[index, term] = checksum, before or known_before
            before = index, term


def _has_durable_entry(durable: DurableState, index: int, term: int) -> bool:
    if durable.file is None or index > durable.last_index:
        return False
    return _has_entry(durable.file.plain_cursor(), index, term)


def _has_entry(cursor: sqlite3.Cursor, index: int, term: int) -> bool:
    found = journal.unchecked_term(cursor, index)
    if found is None:
        return bool(cursor.execute("SELECT idx FROM log_base").fetchone()[0] >= index)
    return found == term


def _is_intact(previous: DurableState, file: SimulatedFile, file_id: str) -> bool:
    """Return whether a corrupted database file still has all the data synced to it.

    The replica has just verified the checksum of each remaining log entry.
    """
    cursor = file.plain_cursor()
    kept = journal.state(cursor).hard_state
    return (
        previous.is_complete
        and previous.file_id == file_id
        and (kept.term, kept.vote) == (previous.term, previous.vote)
        and _has_entry(cursor, previous.last_index, previous.last_term)
    )
