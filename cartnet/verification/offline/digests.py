"""Checks that the replicas of one group have the same state (guarantee S4).

The replicas of a stopped group have rarely applied the log up to the same index. State
machines are deterministic, so the missing entries are applied to copies of the lagging
database files, and the digests (hashes) of the states are then compared.
"""

from collections import defaultdict
from collections.abc import Sequence

from cartnet.base import versions
from cartnet.base.limits import APPLY_BYTES_MAX, APPLY_ENTRIES_MAX
from cartnet.ops.output import Progress
from cartnet.replication.objects.layout import create
from cartnet.replication.objects.tables import Tables
from cartnet.replication.raft.quorum import majority
from cartnet.replication.storage import digest, journal
from cartnet.replication.storage.apply import apply, migrate
from cartnet.shop.assembly.machines import machine_for
from cartnet.verification.offline.files import ReplicaFile, voters
from cartnet.verification.report import ReportSection

Digests = dict[int, dict[str, list[str]]]
"""Maps a log index, then a state digest, to the replicas that have that digest there.
"""


def check(
    files: Sequence[ReplicaFile], section: ReportSection, progress: Progress
) -> int:
    """Compare the replicas' states. Return the number of log indexes compared."""
    digests: Digests = defaultdict(lambda: defaultdict(list))
    for file in files:
        progress(f"verifying the tables of {file.replica}")
        known = len(section.problems)
        with section.reading(f"{file.replica}: its tables"):
            _check_file(file, section, digests)
        file.is_intact = len(section.problems) == known
    newest = max(files, key=lambda file: file.applied_index)
    highest = newest.applied_index
    # Other logs may hold uncommitted entries that were later overwritten. A log with
    # the same entry at this index also has the same entries before it (S3).
    term = newest.term_at(highest)
    sources = [file for file in files if file.term_at(highest) == term]
    for file in files:
        if file.is_intact and file.applied_index < highest:
            progress(f"applying {file.replica}'s log")
            _digest_at(file, sources, highest, section, digests)
    compared = 0
    for index, found in sorted(digests.items()):
        compared += sum(map(len, found.values())) > 1
        if len(found) > 1:
            values = sorted(found, key=lambda value: found[value])
            sides = " but ".join(
                f"{', '.join(found[value])}"
                f" {'has' if len(found[value]) == 1 else 'have'} {shown}"
                for value, shown in zip(values, digest.abbreviate(*values), strict=True)
            )
            group = files[0].group
            most = max(map(len, found.values()))
            undecided = most < majority(len(voters(files)))
            section.problems.append(
                f"{group.name}: at index {index} {sides}"
                + (
                    "; no majority of the group agrees on one digest"
                    if undecided
                    else ""
                )
            )
    return compared


def _check_file(file: ReplicaFile, section: ReportSection, digests: Digests) -> None:
    cursor = file.cursor
    cursor.execute("SELECT 1 FROM sqlite_master WHERE name = 'digest'")
    if cursor.fetchone() is None:
        section.notes.append(
            f"{file.replica}: its database has no digests yet; this release "
            "adds them when the replica next starts"
        )
        digests[file.applied_index][digest.recompute(cursor)].append(file.replica)
        return
    recorded: tuple[tuple[int, str], ...] = ()
    with file.transaction():
        compared = digest.scrub(cursor)
        try:
            recorded = digest.read_recorded(cursor)
        except journal.Damaged as error:
            section.problems.append(f"{file.replica}: {error}")
    if compared.difference is not None:
        section.problems.append(f"{file.replica}: {compared.difference}")
    if compared.computed:
        digests[compared.applied_index][compared.computed].append(file.replica)
    for index, value in recorded:
        if index > compared.applied_index:
            section.problems.append(
                f"{file.replica}: a digest is recorded at index {index}, but "
                f"the tables are at index {compared.applied_index}"
            )
        elif index < compared.applied_index:
            digests[index][value].append(file.replica)


def _digest_at(
    file: ReplicaFile,
    sources: Sequence[ReplicaFile],
    index: int,
    section: ReportSection,
    digests: Digests,
) -> None:
    """Compute a lagging replica's digest at ``index``, leaving its file unchanged.

    Another replica must already have applied all entries up to ``index``.
    """
    try:
        with file.transaction():
            done = replay(file, sources, index)
            if done:
                digests[index][digest.recompute(file.cursor)].append(file.replica)
    except Exception as error:
        section.problems.append(
            f"{file.replica}: its log cannot be applied to its tables:"
            f" {type(error).__name__}: {error}"
        )
    else:
        if not done:
            section.notes.append(
                f"{file.replica}: its tables are at index "
                f"{file.applied_index}; the entries from there to {index} have "
                "been compacted"
            )


def replay(file: ReplicaFile, sources: Sequence[ReplicaFile], index: int) -> bool:
    """Apply the entries up to ``index`` to a file's tables, in the open transaction.

    :return: whether one of the ``sources`` had the entries.
    """
    first = file.applied_index + 1
    source = next(
        (each for each in sources if each.base[0] < first and each.last[0] >= index),
        None,
    )
    if source is None:
        return False
    machine = machine_for(file.group.kind)
    create(file.cursor, machine.kinds)  # An older release may have had fewer tables.
    tables = Tables(file.cursor)
    while first <= index:
        entries = journal.entries(
            source.cursor,
            first,
            min(index, first + APPLY_ENTRIES_MAX - 1),
            APPLY_BYTES_MAX,
        )
        for entry in entries:
            apply(tables, entry.index, bytes(entry.command), machine)
        first += len(entries)
    tables.flush()
    return True


def find_intact_file(files: Sequence[ReplicaFile], findings: ReportSection) -> bool:
    """Verify the files against their digests, newest first, until one is intact.

    Return whether there is one.
    """
    for file in sorted(files, key=lambda each: each.applied_index, reverse=True):
        file.is_intact = False
        with (
            findings.reading(f"{file.replica}: its tables"),
            file.transaction(commit=True),
        ):
            create(file.cursor, machine_for(file.group.kind).kinds)
            digest.open_tables(file.cursor)
            file.is_intact = True
        if file.is_intact:
            return True
    return False


def latest_state(
    files: Sequence[ReplicaFile], section: ReportSection
) -> tuple[ReplicaFile, int]:
    """Bring a copy of one replica's database up to date. Return it and its log index.

    The entries come from the group's most up-to-date log, which has every committed
    entry and those that the next leader would commit. The copy is also migrated to the
    newest format version.
    """
    best_log = max(files, key=lambda file: (file.last[1], file.last[0]))
    state = max(files, key=lambda file: (file.is_intact, file.applied_index))
    index = _apply_remaining(state, best_log, section)
    with (
        section.reading(f"{state.replica}: its tables"),
        state.transaction(commit=True),
    ):
        create(state.cursor, machine_for(state.group.kind).kinds)
        tables = Tables(state.cursor)
        migrate(tables, versions.NEWEST)
        tables.flush()
    return state, index


def _apply_remaining(
    state: ReplicaFile, best_log: ReplicaFile, section: ReportSection
) -> int:
    """Apply the rest of ``best_log`` to a copy, and return the index it reached."""
    end = best_log.last[0]
    if end <= state.applied_index:
        return state.applied_index
    try:
        with state.transaction(commit=True):
            done = replay(state, [best_log], end)
    except Exception as error:
        section.problems.append(
            f"{state.replica}: the log entries after index "
            f"{state.applied_index} cannot be applied: {type(error).__name__}: "
            f"{error}"
        )
        return state.applied_index
    return end if done else state.applied_index
