"""Checks each replica's file after every write transaction."""

from __future__ import annotations

import sqlite3
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import TYPE_CHECKING, Final

from cartnet.replication.raft.raft import NOBODY
from cartnet.replication.storage import journal, owner

if TYPE_CHECKING:
    from cartnet.verification.simulator.checks.truth import Truth
    from cartnet.verification.simulator.disk import File, SimulatedDisk
    from cartnet.verification.workload.findings import Tally

UNDER_WAY_SECONDS_MAX: Final = 3.0
"""The longest time that an acknowledgement can be in flight."""


@dataclass
class Durable:
    """The state that one replica's disk holds durably.

    :ivar generation: the disk's generation. A wipe or restore starts a new record.
    :ivar commit_index: the commit index in the file. Later entries may be overwritten.
    :ivar since: the simulated time at which this generation was first seen.
    :ivar is_complete: whether the file has everything ever synced to it. That is true
        of a new file, and of one whose flipped bit hit something else.
    :ivar previous: the state of the disk before it was replaced.
    :ivar file_id: the id stored in the file.
    """

    generation: int
    since: float
    is_whole: bool
    file_id: str
    former: Durable | None = None
    term: int = 0
    vote: str | None = None
    last_index: int = 0
    last_term: int = 0
    commit_index: int = 0
    file: File | None = None


class Files:
    """Checks the files of one group's replicas.

    :ivar bootstrap_file_ids: the id of each initial member's first file.
    """

    def __init__(self, truth: Truth, tally: Tally, now: Callable[[], float]) -> None:
        self.durable: dict[str, Durable] = {}
        self.founding: dict[str, str] = {}
        self._truth = truth
        self._tally = tally
        self._now = now
        self._terms: dict[str, int] = {}
        self._votes: dict[tuple[str, int], dict[int, str]] = {}
        self._entries: dict[tuple[int, int], tuple[int, tuple[int, int] | None]] = {}

    def holds(self, name: str, index: int, term: int) -> bool:
        """Return whether the disk of replica ``name`` durably holds an entry."""
        return any(_holds(each, index, term) for each in self._lately(name))

    def _lately(self, name: str) -> Iterator[Durable]:
        """Yield a disk's current state, and any state that was replaced moments ago.

        An acknowledgement sent before the disk was lost may still be in flight.
        """
        durable = self.durable.get(name)
        while durable is not None:
            yield durable
            replaced_lately = self._now() - durable.since < UNDER_WAY_SECONDS_MAX
            durable = durable.former if replaced_lately else None

    def counted(self, name: str) -> str | None:
        """Return the id of the file with which ``name`` bootstrapped or was last
        admitted.
        """
        return self._truth.admitted.get(name, self.founding.get(name))

    def was_replaced(self, name: str) -> bool:
        """Return whether replica ``name`` may have lost entries that it acknowledged.

        That is so if its file is not the admitted one, is an old copy, or lost data to
        corruption. Its acknowledgements are then not checked until a new file is
        admitted.
        """
        durable = self.durable.get(name)
        return durable is None or not (
            durable.is_whole and durable.file_id == self.counted(name)
        )

    def binds(self, name: str, term: int, candidate: str) -> bool:
        """Return whether any file of ``name`` has durably held this vote or a later
        term.

        After that, only an old copy of a file could vote again in ``term``.
        """
        return (
            term < self._terms.get(name, 0)
            or candidate in self._votes.get((name, term), {}).values()
        )

    def has_file(self, name: str, file_id: str) -> bool:
        """Return whether ``name`` has the given file, or lost it only moments ago."""
        return any(each.file_id == file_id for each in self._lately(name))

    def stopped(self, name: str, disk: SimulatedDisk, *, begins_anew: bool) -> None:
        """Check that a replica that stopped because of its disk really had a disk
        fault.

        :raises GuaranteeViolation: no fault was injected into that disk.
        """
        if begins_anew:
            self._tally.require(
                "S4 a replica begins anew only after its file was hurt", disk.hurt, name
            )
        else:
            self._tally.require(
                "L1 a replica stops by its disk only after a disk fault",
                disk.refused or disk.hurt,
                name,
            )

    def written(self, name: str, generation: int, file: File) -> None:
        """Check a file after a transaction, before its replica gets the result.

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
                durable = self._begun(name, generation, file)
        except (sqlite3.Error, UnicodeDecodeError, journal.Damaged):
            # The file is still being created, or its replica will find it corrupt.
            return
        term, vote = state.hard_state.term, state.hard_state.vote
        commit, applied = state.commit_index, state.applied_index
        self._check_term(name, durable, term, vote, is_safe=file.is_safe)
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
            self._truth.digest(name, applied, digest)
        self._check_log(
            name, file, max(durable.commit_index, base_index), base_index, base_term
        )
        durable.commit_index = commit
        if file.is_safe:
            durable.last_index, durable.last_term = last_index, last_term
        elif (last_index, last_term) != (durable.last_index, durable.last_term):
            # The new entries may be lost, and the entries they replaced are gone.
            durable.last_index = min(durable.last_index, durable.commit_index)
        durable.file = file

    def _begun(self, name: str, generation: int, file: File) -> Durable:
        """Start a new record for a replica's first disk or for a replacement disk."""
        file_id = owner.read(file.plain_cursor())["file_id"]
        if name in self._truth.group.names:
            self.founding.setdefault(name, file_id)
        former = self.durable.get(name)
        is_whole = not file.disk.hurt or (
            former is not None and _is_kept(former, file, file_id)
        )
        if former is not None and len(list(self._lately(name))) == 1:
            former.former = None
        durable = Durable(generation, self._now(), is_whole, file_id, former)
        self.durable[name] = durable
        return durable

    def _check_term(
        self, name: str, durable: Durable, term: int, vote: str | None, *, is_safe: bool
    ) -> None:
        self._tally.require(
            "R7 S2 a term never falls",
            term >= durable.term,
            name,
            ": term ",
            term,
            " after ",
            durable.term,
        )
        if not is_safe:
            return  # The replica must not act on an unsynced term or vote.
        durable.term, durable.vote = term, vote
        self._terms[name] = max(term, self._terms.get(name, 0))
        if vote is not None:
            votes = self._votes.setdefault((name, term), {})
            first = votes.setdefault(durable.generation, vote)
            self._tally.require(
                "R7 S2 one vote a term",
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
        if durable.is_whole:
            self._tally.require(
                "R7 R9 S2 a file that was not let in votes for nobody",
                vote in (None, NOBODY) or durable.file_id == self.counted(name),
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
        file: File,
        settled: int,
        base_index: int,
        base_term: int,
    ) -> None:
        """Check the Log Matching property (section 3.5 of the Raft dissertation).

        Entries with the same index and term must have the same command and predecessor.
        By induction, their logs are then equal up to that point.
        """
        before: tuple[int, int] | None = None
        if settled == base_index and base_index:
            before = base_index, base_term
        for entry, is_sound in journal.unchecked(file.plain_cursor(), settled):
            index, term = entry.index, entry.term
            checksum = journal.checksum(bytes(entry.command))
            if not is_sound:
                # The entry is corrupt, and its replica has not noticed yet.
                before = None
                continue
            if file.disk.hurt and before is not None and before[0] != index - 1:
                # A corrupt B-tree can hide rows from a lookup by index.
                before = None
            known_sum, known_before = self._entries.get((index, term), (checksum, None))
            self._tally.require(
                "R3 S3 equal index and term, equal entry and prefix",
                known_sum == checksum
                and (before is None or known_before is None or before == known_before),
                name,
                " at ",
                index,
                " in term ",
                term,
                ": behind ",
                before,
                ", elsewhere behind ",
                known_before,
                ", checksums ",
                checksum,
                " and ",
                known_sum,
            )
            if before is not None or (index, term) not in self._entries:
                self._entries[index, term] = checksum, before or known_before
            before = index, term


def _holds(durable: Durable, index: int, term: int) -> bool:
    if durable.file is None or index > durable.last_index:
        return False
    return _has(durable.file.plain_cursor(), index, term)


def _has(cursor: sqlite3.Cursor, index: int, term: int) -> bool:
    found = journal.unchecked_term(cursor, index)
    if found is None:
        return bool(cursor.execute("SELECT idx FROM log_base").fetchone()[0] >= index)
    return found == term


def _is_kept(former: Durable, file: File, file_id: str) -> bool:
    """Return whether a corrupted file still has everything that it held durably.

    Its replica has just verified the checksum of each remaining entry.
    """
    cursor = file.plain_cursor()
    kept = journal.state(cursor).hard_state
    return (
        former.is_whole
        and former.file_id == file_id
        and (kept.term, kept.vote) == (former.term, former.vote)
        and _has(cursor, former.last_index, former.last_term)
    )
