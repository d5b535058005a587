"""Finds out whether a shop is a rehearsal, before any replica runs.

``cartnet restore --rehearsal`` marks every group with one random id. The id is also
kept in a file beside the databases. That file decides if no database does, as on a host
that runs only a web server, or whose databases are damaged.

The id survives backups, restores and copies, and older releases refuse such data. A
process that starts without ``--rehearsal`` while PostgreSQL is down can reach the real
shop until the database answers, and then exits. A rehearsal hides payment links, but
browsers still load the pictures that items link to.
"""

import importlib
import os
import re
from collections.abc import Iterable
from contextlib import closing
from dataclasses import replace
from pathlib import Path
from typing import Final

from cartnet.config.configuration import Configuration
from cartnet.config.sections import ConfigurationError
from cartnet.replication.cluster.topology import SHARD_NAME
from cartnet.replication.storage import owner
from cartnet.replication.storage.database import choose_library
from cartnet.replication.storage.folders import make_folder
from cartnet.replication.storage.journal import Damaged
lazy from cartnet.postgres.rehearsal import fetch_rehearsal_id

MARKER: Final = "rehearsal"
ID_BYTES: Final = 8

NOTICE: Final = (
    "This shop is a rehearsal: it uses no mail, Stripe, webhooks, pings, uploads or"
    " scheduled backups."
)

_ID: Final = re.compile(f"[0-9a-f]{{{2 * ID_BYTES}}}")


def with_rehearsal(
    configuration: Configuration, database: Path | None = None
) -> Configuration:
    """Return the configuration with the id of the rehearsal in its data, if any.

    If PostgreSQL does not answer, no id is found. This blocks.

    :param database: a replica's file that may be outside the data folder.
    :raises ConfigurationError: if a rehearsal's files are mixed with other files.
    """
    if configuration.engine is not None:
        return replace(configuration, rehearsal=ask_database(configuration.engine)[0])
    files = [*_list_databases(configuration.data), *filter(None, [database])]
    ids, _ = read_rehearsal_ids(files)
    if len(ids) > 1:
        rehearsal = ids.pop(next(filter(None, ids)))
        raise ConfigurationError(
            f"{rehearsal} belongs to a rehearsal, but {ids.popitem()[1]} belongs to"
            " another copy of the shop. Give each copy a data folder of its own."
        )
    found = next(iter(ids)) if ids else _read_marker(configuration.data)
    return replace(configuration, rehearsal=found)


def ask_database(url: str) -> tuple[str | None, bool]:
    """Return the id of the rehearsal in PostgreSQL, and whether reading it failed."""
    try:
        return fetch_rehearsal_id(url)
    except ImportError:  # The driver is optional.
        return None, True


def is_unreadable(data: Path) -> bool:
    """Return whether a folder may hold a shop whose rehearsal id cannot be read."""
    try:
        os.listdir(data)
    except OSError as error:
        return not isinstance(error, FileNotFoundError | NotADirectoryError)
    ids, has_failed = read_rehearsal_ids(_list_databases(data))
    return has_failed and not ids


def read_rehearsal_ids(files: Iterable[Path]) -> tuple[dict[str | None, Path], bool]:
    """Return a file for each rehearsal id, and whether any file was unreadable.

    The id None stands for the real shop. A shard without an id is left out, because it
    may have been added to a rehearsal.
    """
    dbapi = importlib.import_module(choose_library()[0])
    ids: dict[str | None, Path] = {}
    has_failed = False
    for path in filter(os.path.isfile, files):
        # An immutable connection takes no lock, and works on a full disk. It ignores
        # the write-ahead log, but a restore writes the id into the main file.
        uri = f"{path.absolute().as_uri()}?mode=ro&immutable=1"
        try:
            with closing(dbapi.connect(uri, uri=True)) as connection:
                cursor = connection.cursor()
                if not cursor.execute("PRAGMA table_info(machine)").fetchall():
                    continue  # It is a search index, or still empty.
                values = cursor.execute("SELECT * FROM machine").fetchone() or ()
                names = (column[0] for column in cursor.description)
                row = dict(zip(names, values, strict=False))
                if _ID.fullmatch(found := str(row.get("rehearsal"))):
                    ids[found] = path
                elif row.get("rehearsal") is not None:
                    has_failed = True
                elif row.get("group_id") and not SHARD_NAME.fullmatch(
                    owner.read(cursor)["group"]
                ):
                    ids[None] = path
        except dbapi.Error, Damaged, UnicodeDecodeError:
            has_failed = True  # The replica reports this, and sets the file aside.
    return ids, has_failed


def write_marker(data: Path, rehearsal: str | None) -> None:
    """Keep a rehearsal's id in the data folder, or delete it for the real shop.

    :raises OSError: if the file cannot be changed.
    """
    if _read_marker(data) == rehearsal:
        return
    if rehearsal is None:
        (data / MARKER).unlink(missing_ok=True)
    else:
        make_folder(data)
        (data / MARKER).write_text(f"{rehearsal}\n")


def _read_marker(data: Path) -> str | None:
    if not os.path.isfile(data / MARKER):
        return None
    try:
        text = (data / MARKER).read_text("ascii", "replace").strip()
    except OSError:
        text = ""
    return text or "unknown"  # A damaged file still marks a rehearsal.


def _list_databases(data: Path) -> list[Path]:
    try:
        return sorted(data.glob("*.db"))
    except OSError:
        return []
