"""A group with one member on the latest release and one on today's code."""

from __future__ import annotations

from collections.abc import Callable
from importlib import import_module
from typing import Any, Final

import msgspec

from cartnet.verification.simulator.release import load
from tests.databases import empty_database
from tests.released import FORMATS, LATEST, source
from tests.released.files import without_new_fields

VERSION: Final = FORMATS[LATEST]


def released_module(name: str) -> Any:
    """Import a module of the latest release, such as ``shop.carts.commands``."""
    return load(source(LATEST)).module(name)


def _current_module(name: str) -> Any:
    return import_module(f"cartnet.{name}")


class Member:
    """One release's state machine on an in-memory database."""

    def __init__(self, module: Callable[[str], Any], kind: str) -> None:
        self._module = module
        is_current = module is _current_module
        factory = "shop.assembly.machines" if is_current else "shop.machines.factory"
        self._machine = module(factory).machine_for(kind)
        self.cursor = empty_database().cursor()
        module("replication.objects.layout").create(self.cursor, self._machine.kinds)
        self.tables = module("replication.objects.tables").Tables(self.cursor)
        module("replication.storage.apply").migrate(self.tables, VERSION)

    def apply(self, index: int, payload: bytes) -> Any:
        result = self._machine.apply(self.tables, index, payload)
        self.tables.flush()
        return result

    def require_version(self) -> None:
        self._module("replication.objects.group").require_version(self.tables, VERSION)

    def digest(self) -> str:
        """Return the digest of all changes since the tables were created."""
        digest = self._module("replication.storage.digest")
        return str(digest.to_hex(self.tables.digest_delta))

    def rows(self) -> set[tuple[Any, ...]]:
        """Return all rows, each with its table's name in front."""
        self.cursor.execute("SELECT name FROM sqlite_master WHERE type = 'table'")
        return {
            (table, *row)
            for (table,) in self.cursor.fetchall()
            for row in self.cursor.execute(f"SELECT * FROM {table}")
        }


class MixedGroup:
    """Applies each command with both releases, and fails as soon as they differ.

    :ivar commands: the classes of the commands that were applied.
    :ivar stored_rejections: the rejections that idempotency keys have stored, as JSON.
    """

    def __init__(self, kind: str) -> None:
        self.release = Member(released_module, kind)
        self.today = Member(_current_module, kind)
        self.index = 0
        self.commands: set[type] = set()
        self.stored_rejections: set[str] = set()

    def apply(self, time: int, command: Any) -> Any:
        """Apply one of the release's commands, and return the release's result."""
        self.index += 1
        self.commands.add(type(command))
        payload = msgspec.json.encode((time, command))
        expected = self.release.apply(self.index, payload)
        actual = self.today.apply(self.index, payload)

        entry = f"entry {self.index}, {payload.decode()}"
        if self.today.digest() != self.release.digest():
            self.compare_rows(entry)
            raise AssertionError(f"equal rows have different digests after {entry}")
        old, new = _comparable(expected), _comparable(actual)
        assert without_new_fields(new, old) == old, f"{entry}\n{old}\n{new}"
        if type(expected).__name__ == "CommandRejected":
            self._collect_stored_rejections()
        return expected

    def compare_rows(self, when: str) -> None:
        old, new = self.release.rows(), self.today.rows()
        assert old == new, (
            f"the rows differ at format version {VERSION}, after {when}\n"
            f"only in {LATEST}: {old - new}\nonly today: {new - old}"
        )

    def require_version(self) -> None:
        """Shut out earlier releases, as the first use of a new feature does."""
        self.release.require_version()
        self.today.require_version()

    def close(self) -> None:
        self.release.cursor.connection.close()
        self.today.cursor.connection.close()

    def _collect_stored_rejections(self) -> None:
        if self.release.cursor.execute("PRAGMA table_info(remembered_keys)").fetchall():
            stored = self.release.cursor.execute(
                "SELECT refusal FROM remembered_keys WHERE refusal IS NOT NULL"
            )
            self.stored_rejections.update(refusal for (refusal,) in stored)


def _comparable(result: Any) -> Any:
    """Return a result as plain data. The message of a rejection may be reworded."""
    fields = msgspec.json.decode(msgspec.json.encode(result))
    if type(result).__name__ == "CommandRejected":
        del fields["message"]
    return fields
