"""Makes the database reject writes from releases that are too old for the shop.

Every process declares its format version in the setting ``cartnet.format_version``. If
a write comes from a process that declares no version, or an older one than this
release's, a trigger compares the process's version with the group's
``minimum_version``. The minimum is stored in an ordinary column, so it survives a
restore or a copy.
"""

from collections.abc import Iterable, Iterator
from typing import Final

from cartnet import __version__
from cartnet.base import versions
from cartnet.replication.cluster.topology import INVENTORY
lazy from cartnet.postgres.transaction import Transaction

VERSION_SETTING: Final = "cartnet.format_version"

DECLARE_VERSION: Final = f"SET LOCAL {VERSION_SETTING} = {versions.NEWEST}".encode()
"""The SQL that declares this release's format version for one transaction."""

_DECLARED: Final = (
    f"COALESCE(NULLIF(current_setting('{VERSION_SETTING}', true), ''), '0')::int"
)

_LOCK_ID: Final = int.from_bytes(b"cartnetV")
"""The id of an advisory lock that older releases' writes hold in shared mode.

Raising the minimum version takes it exclusively, and so waits for their commits.
"""

_CREATE_FUNCTION: Final = f"""
CREATE OR REPLACE FUNCTION "{{group}}".reject_older_release() RETURNS trigger AS $$
DECLARE
  minimum bigint;
BEGIN
  PERFORM pg_advisory_xact_lock_shared({_LOCK_ID});
  SELECT minimum_version INTO minimum FROM "{{group}}".machine;
  IF {_DECLARED} < minimum THEN
    RAISE 'the shop uses features of format version %, which this process''s release '
      'of cartnet does not support: upgrade and restart the process, with cartnet '
      '{__version__} or later', minimum
      USING HINT = 'To change rows by hand, first run SET {VERSION_SETTING} = '
        || minimum;
  END IF;
  RETURN NULL;
END $$ LANGUAGE plpgsql
"""

# The trigger names the newest version, so each migration replaces it. PostgreSQL 13 has
# no CREATE OR REPLACE TRIGGER.
_CREATE_TRIGGER: Final = f"""
DO $$ BEGIN
  DROP TRIGGER IF EXISTS reject_older_release ON "{{group}}".{{table}};
  CREATE TRIGGER reject_older_release
    BEFORE INSERT OR UPDATE OR DELETE ON "{{group}}".{{table}} FOR EACH STATEMENT
    WHEN ({_DECLARED} < {versions.NEWEST})
    EXECUTE FUNCTION "{{group}}".reject_older_release();
END $$
"""

DECOY_SHARD: Final = "(this shop needs cartnet 0.10.0 or later)"

IS_DECOY_MISSING: Final = (
    f"(SELECT count(*) FROM pg_tables WHERE schemaname = '{DECOY_SHARD}') < 2"
)

REFUSE_OLDER_BACKUPS: Final = f"""
DO $$ BEGIN
  IF {IS_DECOY_MISSING} THEN
    IF to_regtype('"{INVENTORY}".decoy') IS NULL THEN
      CREATE TYPE "{INVENTORY}".decoy AS (unused int);
    END IF;
    CREATE SCHEMA IF NOT EXISTS "{DECOY_SHARD}";
    CREATE TABLE IF NOT EXISTS "{DECOY_SHARD}".remembered_keys OF "{INVENTORY}".decoy;
    CREATE TABLE IF NOT EXISTS "{DECOY_SHARD}".cart_lines OF "{INVENTORY}".decoy;
  END IF;
EXCEPTION WHEN insufficient_privilege THEN NULL;
END $$
""".encode()
"""The SQL that stops the backups of releases before 0.10.0.

They ignore the minimum version, and would silently leave out newer columns. But they
refuse a database with a shard that they do not know, and print its name. The decoy's
tables depend on the inventory's schema, so that they are dropped with the shop. If the
role may not create a schema, the shop goes on without it, and warns at each start.
"""


def create_statements(group: str, tables: Iterable[str]) -> Iterator[str]:
    """Yield the idempotent statements that put the trigger on a group's tables."""
    yield _CREATE_FUNCTION.format(group=group)
    for table in tables:
        yield _CREATE_TRIGGER.format(group=group, table=table)


def require_version_statements(group: str, version: int) -> tuple[bytes, ...]:
    """Return the SQL that raises a group's minimum version, within one transaction.

    It first waits for the open writes of older releases.
    """
    return (
        f"SELECT pg_advisory_xact_lock({_LOCK_ID})".encode(),
        f'UPDATE "{group}".machine SET minimum_version = {version:d}'
        f" WHERE minimum_version < {version:d}".encode(),
    )


def require_version(group: str, version: int, transaction: Transaction) -> None:
    """Queue the statements that raise a group's minimum version."""
    for statement in require_version_statements(group, version):
        transaction.queue(statement)
