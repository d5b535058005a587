"""A group with one member on a release and one on today's code."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import msgspec

from cartnet.verification.simulator.release import current_module, load
from tests.databases import empty_database
from tests.released import BEFORE_V8, FORMATS, source
from tests.released.files import without_new_fields


def machine_for(module: Callable[[str], Any], kind: str) -> Any:
    """Return a state machine of the release whose modules ``module`` imports."""
    is_v7 = FORMATS[BEFORE_V8] == module("base.versions").NEWEST
    factory = "shop.machines.factory" if is_v7 else "shop.assembly.machines"
    return module(factory).machine_for(kind)


class Member:
    """One release's state machine on an in-memory database."""

    def __init__(self, module: Callable[[str], Any], kind: str, version: int) -> None:
        self._module = module
        self.version = version
        self._machine = machine_for(module, kind)
        self.cursor = empty_database().cursor()
        module("replication.objects.layout").create(self.cursor, self._machine.kinds)
        self.tables = module("replication.objects.tables").Tables(self.cursor)
        module("replication.storage.apply").migrate(self.tables, self.version)

    def apply(self, index: int, payload: bytes) -> Any:
        result = self._machine.apply(self.tables, index, payload)
        self.tables.flush()
        return result

    def require_version(self) -> None:
        self._module("replication.objects.group").require_version(
            self.tables, self.version
        )

    def set_first_version(self, version: int) -> None:
        row_type = self._module("replication.objects.group").GroupRow
        (row,) = self.tables.select(row_type, "TRUE")
        self.tables.put(msgspec.structs.replace(row, first_version=version))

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

    def __init__(self, release: str, kind: str) -> None:
        self.release = Member(load(source(release)).module, kind, FORMATS[release])
        self.today = Member(current_module, kind, FORMATS[release])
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
            f"the rows differ at format version {self.release.version}, after {when}\n"
            f"only in the release: {old - new}\nonly today: {new - old}"
        )

    def require_version(self) -> None:
        """Shut out earlier releases, as the first use of a new feature does."""
        self.release.require_version()
        self.today.require_version()

    def set_first_version(self, version: int) -> None:
        """Make this the group of a shop that an earlier release created."""
        for member in (self.release, self.today):
            member.set_first_version(version)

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
