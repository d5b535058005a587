"""Checks that one group's Raft logs are intact and consistent (guarantees S1 to S3)."""

from collections.abc import Iterator, Sequence
from heapq import merge
from itertools import combinations, groupby

from cartnet.replication.raft.configurations import find_configurations
from cartnet.replication.raft.raft import NOBODY
from cartnet.replication.storage import journal
from cartnet.verification.offline.files import ReplicaFile, admitted_files, voters
from cartnet.verification.report import CheckReport, ReportSection

LogRow = tuple[int, int, bytes, bool]
"""An entry's index, term and command, and whether it matches its checksum."""


def check(files: Sequence[ReplicaFile], report: CheckReport) -> int:
    """Check a group's logs, and return the total number of entries."""
    for file in files:
        _check_terms(file, report["S2"])
    entries = 0
    matcher = LogMatcher(files, report["S3"])
    with report["S3"].reading(f"a log of {files[0].group.name}"):
        for rows in _side_by_side(files):
            entries += len(rows)
            matcher.check_index(rows)
    _check_durable(files, report["S1"])
    return entries


def _check_terms(file: ReplicaFile, section: ReportSection) -> None:
    term, vote = file.state.hard_state.term, file.state.hard_state.vote
    if term < file.last[1]:
        section.problems.append(
            f"{file.replica}: its current term is {term}, but its log reaches "
            f"term {file.last[1]}"
        )
    # A vote may be for a member that was added while this replica was away.
    if vote not in (None, NOBODY) and not file.group.is_replica_name(vote):
        section.problems.append(
            f"{file.replica}: it voted for {vote}, which is not a member, in "
            f"term {term}"
        )


class LogMatcher:
    """Compares the logs of a group with each other, one index at a time."""

    def __init__(self, files: Sequence[ReplicaFile], section: ReportSection) -> None:
        self._files = {file.replica: file for file in files}
        self._chapter = section
        self._previous = {file.replica: file.base for file in files}
        self._diverged: dict[tuple[str, str], int] = {}

    def check_index(self, rows: dict[str, LogRow]) -> None:
        """Check the entries that the replicas have at one index."""
        for replica, row in rows.items():
            self._check_row(replica, row)
        for one, other in combinations(rows, 2):
            self._compare(one, rows[one], other, rows[other])

    def _check_row(self, replica: str, row: LogRow) -> None:
        index, term, _, is_valid = row
        last_index, last_term = self._previous[replica]
        self._previous[replica] = index, term
        problems = self._chapter.problems
        if index > last_index + 1:
            problems.append(
                f"{replica}: log entries {last_index + 1} to {index - 1} are missing"
            )
        elif index <= last_index:
            problems.append(
                f"{replica}: log entry {index} is still present although it was "
                "compacted"
            )
        if term < last_term:
            problems.append(
                f"{replica}: the term falls from {last_term} to {term} at index {index}"
            )
        if not is_valid:
            problems.append(f"{replica}: log entry {index} does not match its checksum")

    def _compare(self, one: str, row: LogRow, other: str, row2: LogRow) -> None:
        index, pair, problems = row[0], (one, other), self._chapter.problems
        if row[1] != row2[1]:
            committed = min(
                self._files[one].state.commit_index,
                self._files[other].state.commit_index,
            )
            if index <= committed and pair not in self._diverged:
                problems.append(
                    f"{one} and {other}: entry {index} is committed in both, "
                    f"but in different terms: {row[1]} and {row2[1]}"
                )
            self._diverged.setdefault(pair, index)
            return
        if row[2] != row2[2]:
            problems.append(
                f"{one} and {other}: entry {index} of term {row[1]} differs between"
                " them"
            )
        if pair in self._diverged:
            problems.append(
                f"{one} and {other}: both have entry {index} of term {row[1]}, but"
                f" differ at index {self._diverged.pop(pair)} before it"
            )


def _side_by_side(files: Sequence[ReplicaFile]) -> Iterator[dict[str, LogRow]]:
    """Yield each replica's entry at one index, for each index in order."""
    rows = merge(*map(_rows, files), key=_index)
    for _, at_index in groupby(rows, _index):
        yield dict(at_index)


def _rows(file: ReplicaFile) -> Iterator[tuple[str, LogRow]]:
    for entry, is_valid in journal.unchecked(file.cursor):
        yield file.replica, (entry.index, entry.term, bytes(entry.command), is_valid)


def _index(named: tuple[str, LogRow]) -> int:
    return named[1][0]


def _has_unapplied_configuration(file: ReplicaFile) -> bool:
    return any(find_configurations(journal.unapplied(file.cursor)))


def _check_durable(files: Sequence[ReplicaFile], section: ReportSection) -> None:
    """Check that the last committed entry is in the logs of a majority."""
    group = files[0].group
    for file in files:
        if file.last[0] < file.state.commit_index:
            section.problems.append(
                f"{file.replica}: entries are committed up to "
                f"{file.state.commit_index}, but its log ends at {file.last[0]}"
            )
    newest = max(files, key=lambda file: file.state.commit_index)
    index = min(newest.state.commit_index, newest.last[0])
    admitted = admitted_files(files)
    with section.reading(f"a log of {group.name}"):
        term = newest.term_at(index)
        lacking = [
            file.replica
            for file in admitted
            if index > file.base[0] and file.term_at(index) != term
        ]
        # A replica whose file is missing or not yet admitted may have had the entry.
        size = len(voters(files))
        # During a configuration change, the new majority may have committed it.
        if size - len(lacking) <= size // 2 and not _has_unapplied_configuration(
            newest
        ):
            section.problems.append(
                f"{group.name}: entry {index} is committed, but a majority lacks it:"
                f" {', '.join(lacking)}"
            )
