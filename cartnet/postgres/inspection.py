"""Finds out whether a shop could run on a database, without writing to it."""

import re
from typing import Any, Final, NamedTuple

import psycopg

from cartnet.postgres import schema
from cartnet.postgres.encoding import read_encoding
from cartnet.postgres.pool import connect
from cartnet.replication.cluster.topology import Topology

_UNSAFE_SETTINGS: Final = (
    "SELECT name FROM pg_settings WHERE setting = 'off'"
    " AND name IN ('fsync', 'synchronous_commit') ORDER BY name"
)
_MAY_CREATE: Final = "SELECT has_database_privilege(current_database(), 'CREATE')"
_OTHERS_SCHEMAS: Final = (
    "SELECT nspname FROM pg_namespace"
    " WHERE nspname = ANY(%s) AND NOT has_schema_privilege(oid, 'USAGE') ORDER BY 1"
)

_UNESCAPED_PASSWORD: Final = re.compile(r"[^/]*//[^/@]*(@[^?]*|/[^?]*)@.*")
"""Matches a URL with an unescaped @ or / in its password. libpq would mistake part of
the password for a host or port, and reveal it in an error message.
"""


class DatabaseUnusable(Exception):
    """The shop cannot run on the database. The message says what to do."""


class DatabaseState(NamedTuple):
    """A usable database.

    :ivar unsafe_settings: the PostgreSQL settings, such as ``fsync``, that are off but
        must be on for commits to be durable.
    """

    version: str
    has_shop: bool
    unsafe_settings: list[str]
    encoding: str


def inspect_database(url: str, topology: Topology) -> DatabaseState:
    """Connect, and run the checks that a server runs at start-up. This blocks.

    :raises DatabaseUnusable: if a server could not start.
    """
    try:
        with connect(url) as connection:
            return _inspect(connection, topology)
    except (schema.ShardMismatch, schema.LostSchema, schema.NewerShop) as error:
        raise DatabaseUnusable(str(error)) from None
    except psycopg.Error as error:
        if _UNESCAPED_PASSWORD.fullmatch(url):
            raise DatabaseUnusable(
                "PostgreSQL cannot be used. In the password of [cluster] engine, write"
                " @ as %40 and / as %2F."
            ) from None
        reason = str(error).partition("\n")[0].removeprefix("connection failed: ")
        raise DatabaseUnusable(
            f"PostgreSQL cannot be used: {reason.rstrip('.')}. Check [cluster] engine,"
            " and that it names a running primary."
        ) from None


def _inspect(connection: psycopg.Connection[Any], topology: Topology) -> DatabaseState:
    names = [group.name for group in topology.groups]
    if closed := connection.execute(_OTHERS_SCHEMAS, (names,)).fetchall():
        raise DatabaseUnusable(
            f"The role may not use the schema {closed[0][0]}. In [cluster] engine,"
            " name the role that owns the shop's tables."
        )
    version = schema.check(topology, connection)
    if not version and connection.execute(_MAY_CREATE).fetchone() != (True,):
        raise DatabaseUnusable(
            "The role may not create the shop's tables. Grant it CREATE on the"
            " database."
        )
    return DatabaseState(
        (connection.info.parameter_status("server_version") or "?").split()[0],
        version > 0,
        [name for (name,) in connection.execute(_UNSAFE_SETTINGS).fetchall()],
        read_encoding(connection),
    )
