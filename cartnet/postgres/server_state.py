"""Detects that PostgreSQL may have lost commits, through a restore or a failover.

Two tables in the inventory group's schema hold the evidence:

``checked_server``
    PostgreSQL's start time and the id of a table's file, as they were when the shop's
    counters (such as order numbers) were last known to be safe. No command gets an id
    unless both values are unchanged. The table is unlogged, so PostgreSQL empties it
    after a crash and leaves it out of base backups and standbys.
``heartbeat``
    When the shop was last seen running, which bounds how much can be lost.
"""

from collections.abc import Iterator
from typing import Final, NamedTuple

from cartnet.replication.cluster.topology import INVENTORY

QUICK_RESTART_SECONDS: Final = 600
"""After a clean PostgreSQL restart, no order numbers are skipped if the shop was down
for less than this. The same limit applies after a failover, if ``[cluster]
lossless_failover`` is set.
"""

NOW: Final = "date_part('epoch', clock_timestamp())"
_STARTED: Final = "pg_postmaster_start_time()"
_FILE: Final = """pg_relation_filepath('"{}".machine')"""

IS_CHECKED: Final = (
    f'EXISTS (SELECT FROM "{INVENTORY}".checked_server'
    f" WHERE started_at = {_STARTED} AND file = {_FILE.format(INVENTORY)})"
)
"""An SQL condition that is false if the database may have been restored from a backup.
It becomes true again once :func:`cartnet.postgres.restores.check` has run.
"""

SELECT_STATE: Final = (
    f"SELECT {NOW}::bigint - seen_at, started_at = {_STARTED},"
    f" file = {_FILE.format(INVENTORY)}"
    f' FROM "{INVENTORY}".heartbeat LEFT JOIN "{INVENTORY}".checked_server USING (one)'
)
"""The query for a :class:`ServerState`."""

MARK_OUTDATED: Final = (
    f'UPDATE "{INVENTORY}".heartbeat'
    f" SET seen_at = LEAST(seen_at, {NOW}::bigint - {QUICK_RESTART_SECONDS + 2})",
    f'DELETE FROM "{INVENTORY}".checked_server',
)
"""The statements that make :meth:`ServerState.suggests_loss` true, even with
``lossless_failover``.
"""


class ServerState(NamedTuple):
    """The evidence of what has happened to the server since the last heartbeat.

    :ivar idle_seconds: the heartbeat's age; None if there has never been one.
    :ivar same_start: whether the server has kept running. Like ``same_file``, it is
        None after a crash, a failover or the restore of a base backup.
    :ivar same_file: whether the tables are still in the same files. Restoring a dump
        creates new files.
    """

    idle_seconds: int | None
    same_start: bool | None
    same_file: bool | None

    @property
    def is_checked(self) -> bool:
        return bool(self.same_start and self.same_file)

    def suggests_loss(self, *, lossless_failover: bool = False) -> bool:
        """Return whether there are signs that commits were lost."""
        if self.is_checked or self.idle_seconds is None:
            return False
        is_intact = lossless_failover if self.same_file is None else self.same_file
        return not is_intact or self.idle_seconds > QUICK_RESTART_SECONDS


def create_statements(inventory: str, *, new: bool) -> Iterator[str]:
    """Yield the statements that create the tables used to detect a restore.

    :param new: whether the shop is being created. An existing shop from an earlier
        release may just have been restored, so its server is not marked as checked.
    """
    schema = f'"{inventory}"'
    yield (
        f"CREATE UNLOGGED TABLE IF NOT EXISTS {schema}.checked_server"
        " (one bigint PRIMARY KEY, started_at timestamptz, file text)"
    )
    yield (
        f"CREATE TABLE IF NOT EXISTS {schema}.heartbeat"
        " (one bigint PRIMARY KEY, seen_at bigint)"
    )
    yield (
        f"INSERT INTO {schema}.heartbeat VALUES (1, {NOW if new else 'NULL'})"
        " ON CONFLICT DO NOTHING"
    )
    if new:
        yield mark_checked(inventory)


def mark_checked(inventory: str) -> str:
    """Return the statement that makes :data:`IS_CHECKED` true."""
    return (
        f'INSERT INTO "{inventory}".checked_server'
        f" VALUES (1, {_STARTED}, {_FILE.format(inventory)}) ON CONFLICT (one)"
        " DO UPDATE SET started_at = excluded.started_at, file = excluded.file"
    )
