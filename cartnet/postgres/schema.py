"""One schema a group, named as it is, with the tables of its objects."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

from msgspec.structs import replace

from cartnet.base import versions
from cartnet.postgres import restores
from cartnet.postgres.transaction import set_timeouts
from cartnet.replication.objects.layout import LAYOUTS
from cartnet.replication.objects.machine import machine_for
from cartnet.shop.machines.state import Group

if TYPE_CHECKING:
    from collections.abc import Iterator

    from psycopg import Connection

    from cartnet.replication.cluster import topology as groups
    from cartnet.replication.objects.layout import Column, Table

_TYPES: Final = {"TEXT": "text", "BIGINT": "bigint"}


class OtherShards(Exception):
    """The database's shop has other shards than the configuration."""


def create(topology: groups.Topology, connection: Connection[Any]) -> None:
    """Make the tables of all groups as this release has them.

    Nothing is done twice: not every database takes back what was made in a transaction
    that fails. Processes of the release before go on meanwhile, since they name the
    columns that they know.

    :raises OtherShards: customers of some could not be served, or not by all.
    """
    cursor = connection.cursor()
    if _version(connection, topology.inventory):
        _check_shards(topology, connection)
    # The inventory's are the last ones: where they are, the shop has all its shards.
    for group in (topology.balancers, *topology.shards, topology.inventory):
        version = _version(connection, group)
        if version >= versions.NEWEST:
            continue
        statements = [each.encode() for each in _statements(group, version)]
        # A table that has rows is changed step by step: others wait for one at a time.
        # Each step sets its own timeouts, since a pooler keeps none for the session.
        steps = [[set_timeouts(local=True), each] for each in statements]
        for step in steps if version else [statements]:
            with connection.transaction():
                for statement in step:
                    cursor.execute(statement)


def shards(connection: Connection[Any]) -> set[str]:
    """Return the names of the shards that the database has."""
    found = connection.execute(
        "SELECT table_schema FROM information_schema.tables"
        " WHERE table_name IN ('remembered_keys', 'cart_lines')"
        " GROUP BY table_schema HAVING count(*) = 2"
    )
    return {schema for (schema,) in found.fetchall()}


def _check_shards(topology: groups.Topology, connection: Connection[Any]) -> None:
    there = sorted(shards(connection))
    named = sorted(shard.name for shard in topology.shards)
    if there and there != named:
        raise OtherShards(
            f"its shop has the shards {', '.join(there)}, and the configuration"
            f" {', '.join(named)}: name them in [shard:...] sections"
        )


def _version(connection: Connection[Any], group: groups.Group) -> int:
    """Return that of a group's tables; 0 where they are not all there."""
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


def _statements(group: groups.Group, version: int) -> Iterator[str]:
    """Make what a group's tables lack, whatever of it is there."""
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
        yield _made(schema, table)
        if version:
            yield from _widened(schema, table, version)
        for index in table.indexes:
            name, _, on = index.partition(" ON ")
            yield f"CREATE INDEX IF NOT EXISTS {name} ON {schema}.{on}"
    if group.kind == "inventory":
        yield from restores.definitions(group.name, new=not version)
    # The last one: where it is, all is.
    row = replace(Group(), version=versions.NEWEST)
    yield (
        f"INSERT INTO {schema}.machine (id, log_time, version, ahead)"
        f" VALUES ({row.id}, {row.log_time}, {row.version}, {row.ahead})"
        " ON CONFLICT (id) DO UPDATE SET version = excluded.version"
    )


def _made(schema: str, table: Table) -> str:
    parts = [_defined(column) for column in table.columns]
    parts.append(f"PRIMARY KEY ({', '.join(table.primary)})")
    parts += [f"UNIQUE ({columns})" for columns in table.unique]
    return f"CREATE TABLE IF NOT EXISTS {schema}.{table.name} ({', '.join(parts)})"


def _widened(schema: str, table: Table, version: int) -> Iterator[str]:
    """Add the columns that came later than a version."""
    for column in table.columns:
        if column.since > version:
            yield (
                f"ALTER TABLE {schema}.{table.name}"
                f" ADD COLUMN IF NOT EXISTS {_defined(column)}"
            )


def _defined(column: Column) -> str:
    """Who does not know a later column leaves it out, and it has its default."""
    parts = [column.name, _TYPES[column.type]]
    if column.required:
        parts.append("NOT NULL")
    if column.since > versions.FIRST and column.default is not None:
        parts.append(f"DEFAULT {column.default}")
    return " ".join(parts)
