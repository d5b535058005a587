"""Finds the database connections that may keep the shop from writing."""

from typing import Final

from cartnet.replication.cluster.topology import Topology
lazy from cartnet.postgres.connection import DatabaseConnection

# pg_blocking_pids() would name them only while a checkout is waiting. PostgreSQL does
# not list row locks, so an old transaction that may hold some is a suspect too.
_SELECT_BLOCKERS: Final = b"""
SELECT pid, COALESCE(usename::text, ''), COALESCE(application_name, ''),
  min(nspname || '.' || relname)
FROM pg_locks JOIN pg_stat_activity USING (pid)
  JOIN pg_class ON pg_class.oid = relation
  JOIN pg_namespace ON pg_namespace.oid = relnamespace
WHERE database = datid AND datname = current_database() AND relkind = 'r'
  AND nspname = ANY($1::text[])
  AND (
    mode IN (
      'ShareLock', 'ShareRowExclusiveLock', 'ExclusiveLock', 'AccessExclusiveLock'
    )
    OR mode IN ('RowShareLock', 'RowExclusiveLock')
    AND xact_start < now() - interval '30 seconds'
  )
GROUP BY 1, 2, 3 ORDER BY min(xact_start), 1 LIMIT 3
"""


async def describe_blockers(
    topology: Topology, connection: DatabaseConnection
) -> list[str]:
    """Return a sentence about each connection that locks the shop's tables.

    Its query is left out, because that may contain customers' data.
    """
    schemas = [group.name for group in topology.groups]
    (rows,) = await connection.execute([(_SELECT_BLOCKERS, (schemas,))])
    return [
        f'The PostgreSQL connection with pid {pid} (user "{user}", application'
        f' "{application}") holds or awaits a lock on {table}.'
        for pid, user, application, table in rows
    ]
