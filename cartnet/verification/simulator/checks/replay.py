"""Replays a group's whole log through the production state machine.

For the manual:

:invariant R10: A snapshot plus the entries after it gives the same tables as replaying
    the whole log.
:invariant R13: A replica stops if it fails to apply an entry.
"""

import sqlite3
import weakref
from collections.abc import Callable
from typing import Any

from cartnet.replication.objects.layout import create
from cartnet.replication.objects.tables import Tables
from cartnet.replication.storage import digest, journal
from cartnet.replication.storage.apply import apply
from cartnet.shop.assembly.machines import machine_for
from cartnet.verification.simulator.checks.committed_log import CommittedLog
from cartnet.verification.workload.findings import Tally


def replay(
    committed_log: CommittedLog,
    tally: Tally,
    on_applied: Callable[[Any, int, bytes, object], None] = lambda *_: None,
) -> Any:
    """Replay the log, checking the replicas' state digests along the way.

    Replicas that went through snapshots, restarts or batching must have the same
    digests as this replay, which applies each entry individually (invariant R10).

    :param on_applied: called with the cursor, index, command and result after each
        entry that reaches the state machine.
    :return: a cursor on the resulting state tables.
    :raises GuaranteeViolation: a digest differs, or a committed entry was never
        observed.
    """
    machine = machine_for(committed_log.group.kind)
    connection = sqlite3.connect(":memory:", isolation_level=None)
    cursor = connection.cursor()
    weakref.finalize(cursor, connection.close)
    tables = Tables(cursor)
    cursor.execute("BEGIN")
    journal.create(cursor)
    create(cursor, machine.kinds)
    digest.open_tables(cursor)
    for index in range(1, max(committed_log.committed, default=0) + 1):
        tally.require(
            "S3 the committed log has no gaps",
            index in committed_log.committed,
            committed_log.group.name,
            " at ",
            index,
        )
        _, command = committed_log.committed[index]
        result = apply(tables, index, command, machine)
        tables.flush()
        if result is not None:
            on_applied(cursor, index, command, result)
        if index in committed_log.digests:
            _compare(committed_log, tally, index, digest.current_digest(cursor, tables))
        for chain, restored in committed_log.restored_digests.get(index, {}).items():
            tally.require(
                "U1 a chain restores each group's digest, at every round",
                restored == digest.current_digest(cursor, tables),
                f"{committed_log.group.name} at {index} in {chain}",
            )
    tables.flush()
    digest.save(cursor, tables)
    cursor.execute("COMMIT")
    return cursor


def _compare(
    committed_log: CommittedLog, tally: Tally, index: int, expected: str
) -> None:
    name, found = committed_log.digests[index]
    tally.require(
        "R5 R10 R13 digests match a full replay",
        found == expected,
        name,
        " at ",
        index,
        ": ",
        found,
        ", replayed ",
        expected,
    )
