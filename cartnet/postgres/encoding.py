"""Checks that a database's encoding can store every name."""

from typing import Any, Final

lazy from psycopg import Connection

from cartnet.base.manual import cite_manual

UNCHECKED: Final = "SQL_ASCII"
"""The encoding that stores any bytes. Search then takes each byte for a letter."""

REMEDY: Final = (
    "Stop cartnet, copy the database into a new one with the encoding UTF8, and name"
    " that one in [cluster] engine."
    f" See {cite_manual('operator/postgresql', 'Encoding')}."
)


def read_encoding(connection: Connection[Any]) -> str:
    """Return the name of the database's encoding, such as ``UTF8``. This blocks."""
    ((encoding,),) = connection.execute("SHOW server_encoding").fetchall()
    return str(encoding)


def describe_problem(encoding: str) -> str | None:
    """Return what is wrong and what to do, or None if every name can be stored."""
    if encoding in ("UTF8", UNCHECKED):
        return None
    return (
        f"The database has the encoding {encoding}, which cannot store every name."
        f" Customers whose name or address has other letters cannot order. {REMEDY}"
    )
