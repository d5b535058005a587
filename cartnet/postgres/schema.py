"""Creates and migrates the tables. Each group has a schema with the group's name."""

from collections.abc import Iterator
from typing import Any, Final

from msgspec.structs import replace
from psycopg import Connection

from cartnet import __version__
from cartnet.base import versions
from cartnet.postgres import backlog, older_releases, pictures, server_state
from cartnet.postgres.transaction import configure
from cartnet.replication.cluster import topology as groups
from cartnet.replication.objects.group import GroupRow
from cartnet.replication.objects.layout import LAYOUTS, Column, Table
from cartnet.shop.assembly.machines import machine_for

_TYPES: Final = {"TEXT": "text", "BIGINT": "bigint"}

_BYTEWISE: Final = 'COLLATE "C"'

_PAGED_BY_KEY: Final = ("import_rows", "tax_places")
"""The tables that are read in the order of their primary key. The text columns of those
keys must sort by their bytes.
"""

_LOCK: Final = b"SELECT pg_advisory_xact_lock(%d)" % int.from_bytes(b"cartnetS")
"""Makes processes that start together take turns, as ``IF NOT EXISTS`` can race."""

UNEXPECTEDLY_EMPTY: Final = (
    "the database is empty, but [cluster] expect_data says that the shop once had data."
    " Check [cluster] engine, or stop cartnet and restore a backup. To start a new"
    " shop, remove expect_data"
)


class ShardMismatch(Exception):
    """The shards in the database differ from those in the configuration."""


class LostSchema(Exception):
    """The shop exists, but the database lacks the tables of one or all groups."""


class NewerShop(Exception):
    """The shop has shut out this release."""


def create(
    topology: groups.Topology, connection: Connection[Any], *, expect_data: bool = False
) -> None:
    """Create the tables of all groups, or migrate them to this release's version.

    Every statement is idempotent, because some PostgreSQL-compatible databases do not
    roll back DDL. Processes of the previous release can keep running during a
    migration, since their queries name only the columns that they know. Earlier
    releases are shut out.

    :param expect_data: whether the shop is known to exist.
    :raises ShardMismatch: if the configuration and the database list different shards.
        Some customers could then not be served, or only by some processes.
    :raises LostSchema: if a group would start empty in a shop that already exists.
    :raises NewerShop: if the shop needs a later release.
    """
    cursor = connection.cursor()
    if not check(topology, connection) and expect_data:
        raise LostSchema(UNEXPECTEDLY_EMPTY)
    # Create the inventory last, so that its presence implies that all shards exist.
    for group in (topology.balancers, *topology.shards, topology.inventory):
        version = _version(connection, group)
        if version >= versions.NEWEST:
            continue
        statements = [each.encode() for each in _migration_statements(group, version)]
        # Migrate in one transaction per statement, so that others wait for only one
        # table at a time. Each transaction sets its own timeouts, because session
        # settings are lost behind a connection pooler.
        steps = [[each] for each in statements] if version else [statements]
        for step in steps:
            with connection.transaction():
                if version:
                    cursor.execute(configure(local=True))
                cursor.execute(_LOCK)
                if _version(connection, group) >= versions.NEWEST:
                    break  # Another process has done the rest meanwhile.
                for statement in step:
                    cursor.execute(statement)
    for group in (topology.balancers, *topology.shards, topology.inventory):
        _require_oldest_served(connection, group)


def _require_oldest_served(connection: Connection[Any], group: groups.Group) -> None:
    oldest = versions.OLDEST_SERVED
    if _minimum_version(connection, group) >= oldest:
        return
    with connection.transaction():
        connection.execute(configure(local=True))
        for statement in older_releases.require_version_statements(group.name, oldest):
            connection.execute(statement)


def create_decoy_schema(connection: Connection[Any]) -> bool:
    """Create the decoy schema, which makes backups by releases before 0.10.0 fail.

    Do nothing if it exists. It can be missing after the restore of a dump that had only
    the shop's own schemas.

    :return: False if the database's user may not create a schema.
    """
    with connection.transaction():
        connection.execute(_LOCK)
        connection.execute(older_releases.REFUSE_OLDER_BACKUPS)
        result = connection.execute(
            f"SELECT {older_releases.IS_DECOY_MISSING}".encode()
        )
        return result.fetchone() == (False,)


def check(topology: groups.Topology, connection: Connection[Any]) -> int:
    """Return the format version of the shop in the database, or 0 if there is none.

    It changes nothing, and raises the same exceptions as :func:`create`.
    """
    version = _version(connection, topology.inventory)
    if version > versions.NEWEST:
        _check_release(topology, connection)
    if version:
        _check_shards(topology, connection)
    if version or any(_has_customers(connection, shard) for shard in topology.shards):
        _check_complete(topology, connection)
    return version


def shards(connection: Connection[Any]) -> set[str]:
    """Return the names of the shards that the database has."""
    result = connection.execute(
        "SELECT table_schema FROM information_schema.tables"
        " WHERE table_name IN ('remembered_keys', 'cart_lines')"
        " AND table_type <> 'VIEW'"  # An old rehearsal has a view named cart_lines.
        " GROUP BY table_schema HAVING count(*) = 2"
    )
    return {schema for (schema,) in result.fetchall()} - {older_releases.DECOY_SHARD}


def _check_release(topology: groups.Topology, connection: Connection[Any]) -> None:
    minimum = _minimum_version(connection, topology.inventory)
    if minimum > versions.NEWEST:
        raise NewerShop(
            f"the shop uses features of format version {minimum}, but cartnet "
            f"{__version__} supports only version {versions.NEWEST}: install the "
            "release that the shop's other processes run"
        )


def _check_shards(topology: groups.Topology, connection: Connection[Any]) -> None:
    existing = sorted(shards(connection))
    configured = sorted(shard.name for shard in topology.shards)
    if existing and existing != configured:
        raise ShardMismatch(
            f"the database has the shards {', '.join(existing)}, but the "
            f"configuration has {', '.join(configured)}: add a [shard:...] "
            "section for each of the database's shards, and no others"
        )


def _check_complete(topology: groups.Topology, connection: Connection[Any]) -> None:
    lost = [each.name for each in topology.groups if not _version(connection, each)]
    if lost:
        raise LostSchema(
            f"the database has no tables for {', '.join(lost)}, although the other "
            "groups show that the shop had them. Restore the whole database from a "
            "backup. To start a new shop, use an empty database"
        )


def _has_customers(connection: Connection[Any], shard: groups.Group) -> bool:
    if not _version(connection, shard):
        return False
    tables = (f'"{shard.name}".{table}' for table in ("accounts", "orders"))
    query = " OR ".join(f"EXISTS (SELECT FROM {table})" for table in tables)
    return connection.execute(f"SELECT {query}".encode()).fetchone() == (True,)


def _version(connection: Connection[Any], group: groups.Group) -> int:
    """Return the format version of a group's tables, or 0 if they are incomplete."""
    cursor = connection.cursor()
    cursor.execute(
        "SELECT 1 FROM information_schema.tables"
        " WHERE table_schema = %s AND table_name = 'machine'",
        (group.name,),
    )
    if cursor.fetchone() is None:
        return 0
    cursor.execute(f'SELECT version FROM "{group.name}".machine'.encode())
    row = cursor.fetchone()
    return 0 if row is None else int(row[0])


def _minimum_version(connection: Connection[Any], group: groups.Group) -> int:
    query = f'SELECT minimum_version FROM "{group.name}".machine'
    ((minimum,),) = connection.execute(query.encode()).fetchall()
    return int(minimum)


def _migration_statements(group: groups.Group, version: int) -> Iterator[str]:
    """Yield the idempotent statements that bring a group's tables up to date."""
    schema = f'"{group.name}"'
    kinds = [LAYOUTS[kind] for kind in machine_for(group.kind).kinds]
    tables = [table for each in kinds for table in (each.table, each.lines) if table]
    if not version:
        yield f"CREATE SCHEMA IF NOT EXISTS {schema}"
    yield f"CREATE SEQUENCE IF NOT EXISTS {schema}.log_index CACHE 1"
    if group.kind == "inventory":
        yield f"CREATE SEQUENCE IF NOT EXISTS {schema}.order_number CACHE 1"
    yield (
        f"CREATE TABLE IF NOT EXISTS {schema}.counters"
        " (one bigint PRIMARY KEY, revision bigint NOT NULL)"
    )
    yield f"INSERT INTO {schema}.counters VALUES (1, 0) ON CONFLICT DO NOTHING"
    for table in tables:
        yield _create_table_sql(schema, table)
        if version:
            yield from _add_column_statements(schema, table, version)
        for index in table.indexes:
            name, _, on = index.replace("COLLATE BINARY", _BYTEWISE).partition(" ON ")
            yield f"CREATE INDEX IF NOT EXISTS {name} ON {schema}.{on}"
    guarded = [table.name for table in tables]
    if group.kind == "inventory":
        # A process that cannot write its heartbeat reports that it is not ready.
        guarded.append("heartbeat")
        yield from server_state.create_statements(group.name, new=not version)
        yield pictures.CREATE_TABLE
        yield from backlog.CREATE_STATEMENTS
    yield from older_releases.create_statements(group.name, guarded)
    # Write the version last, since it marks the schema as complete.
    row = replace(GroupRow(), version=versions.NEWEST)
    # A new shop has no older processes, so it rejects older releases from the start.
    yield (
        f"INSERT INTO {schema}.machine (id, log_time, version, ahead, minimum_version)"
        f" VALUES ({row.id}, {row.log_time}, {row.version}, {row.ahead}, {row.version})"
        " ON CONFLICT (id) DO UPDATE SET version = excluded.version"
    )


def _create_table_sql(schema: str, table: Table) -> str:
    parts = [_column_sql(column) for column in table.columns]
    if table.name in _PAGED_BY_KEY:
        parts = [part.replace(" text", f" text {_BYTEWISE}") for part in parts]
    parts.append(f"PRIMARY KEY ({', '.join(table.primary)})")
    parts += [f"UNIQUE ({columns})" for columns in table.unique]
    return f"CREATE TABLE IF NOT EXISTS {schema}.{table.name} ({', '.join(parts)})"


def _add_column_statements(schema: str, table: Table, version: int) -> Iterator[str]:
    """Yield the statements that add the columns introduced after ``version``."""
    for column in table.columns:
        if column.since > version:
            yield (
                f"ALTER TABLE {schema}.{table.name}"
                f" ADD COLUMN IF NOT EXISTS {_column_sql(column)}"
            )


def _column_sql(column: Column) -> str:
    """Return a column's SQL. New columns get a default, as old releases omit them."""
    parts = [column.name, _TYPES[column.type]]
    if column.required:
        parts.append("NOT NULL")
    if column.since > versions.FIRST and column.default is not None:
        parts.append(f"DEFAULT {column.default}")
    return " ".join(parts)
