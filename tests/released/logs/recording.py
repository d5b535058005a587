"""Logs with the results and digests that a release computed, and their replay.

A file has one JSON object on each line. A :class:`Header` begins each of its logs.
"""

import lzma
import sys
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import closing, contextmanager
from pathlib import Path
from typing import Any, Final, NamedTuple

import msgspec
import pytest

from cartnet.base import versions
from cartnet.shop.carts import rules as carts
from cartnet.shop.carts.tables import CartRow
from cartnet.verification.simulator.release import current_module
from tests.databases import empty_database
from tests.released.files import without_new_fields

FOLDER: Final = Path(__file__).with_name("recordings")

ENTRY_DIGEST_DIGITS: Final = 4
"""Enough to find the first entry that differs. Whole digests would not compress."""


class Header(msgspec.Struct, tag="log", omit_defaults=True):
    """The origin of one group's log.

    :ivar version: The group's format version.
    :ivar limits: The values that the release had for some of its limits.
    :ivar digest: The whole digest after the last step.
    """

    name: str
    release: str
    kind: str
    version: int
    limits: dict[str, int] = {}
    digest: str = ""


class Entry(msgspec.Struct, tag="entry"):
    """A command, its result, and the first digits of the digest after it."""

    command: msgspec.Raw
    result: Any = None
    digest: str = ""


class RequireVersion(msgspec.Struct, tag="require_version"):
    """Shuts out earlier releases, as the first use of a new feature does."""


class SetFirstVersion(msgspec.Struct, tag="first_version"):
    """Makes the group part of a shop that an earlier release created."""

    version: int


Step = Entry | RequireVersion | SetFirstVersion


class Log(NamedTuple):
    header: Header
    steps: list[Step]


class Difference(AssertionError):
    """Today's rules do not do what the release did."""


def read(path: Path) -> list[Log]:
    """Return the logs in a file, which is compressed if its name ends in ``.xz``."""
    data = path.read_bytes()
    lines = lzma.decompress(data) if path.suffix == ".xz" else data
    logs: list[Log] = []
    for line in msgspec.json.Decoder(Header | Step).decode_lines(lines):
        if isinstance(line, Header):
            logs.append(Log(line, []))
        else:
            logs[-1].steps.append(line)
    return logs


def write(path: Path, logs: Iterable[Log]) -> None:
    """Write a file for :func:`read`."""
    data = msgspec.json.Encoder().encode_lines(
        [line for log in logs for line in (log.header, *log.steps)]
    )
    if path.suffix == ".xz":
        data = lzma.compress(data, preset=9 | lzma.PRESET_EXTREME)
    path.write_bytes(data)


def random_logs_path(version: int) -> Path:
    """Return the file with the random logs of a format version."""
    return FOLDER / f"random-{version}.jsonl.xz"


class Member:
    """One release's state machine on an in-memory database."""

    def __init__(self, module: Callable[[str], Any], kind: str, version: int) -> None:
        self.version = version
        self._group = module("replication.objects.group")
        self._digests = module("replication.storage.digest")
        self._machine = module("shop.assembly.machines").machine_for(kind)
        self.cursor = empty_database().cursor()
        module("replication.objects.layout").create(self.cursor, self._machine.kinds)
        self.tables = module("replication.objects.tables").Tables(self.cursor)
        module("replication.storage.apply").migrate(self.tables, version)
        self.tables.flush()
        self.tables.digest_delta = int(self.recompute_digest(), 16)

    def apply(self, index: int, payload: bytes) -> Any:
        result = self._machine.apply(self.tables, index, payload)
        self.tables.flush()
        return result

    def change_group(self, step: RequireVersion | SetFirstVersion) -> None:
        if isinstance(step, RequireVersion):
            self._group.require_version(self.tables, self.version)
        else:
            (row,) = self.tables.select(self._group.GroupRow, "TRUE")
            self.tables.put(msgspec.structs.replace(row, first_version=step.version))
        self.tables.flush()

    def digest(self) -> str:
        """Return the digest that the tables maintain as they change."""
        return str(self._digests.to_hex(self.tables.digest_delta))

    def recompute_digest(self) -> str:
        return str(self._digests.recompute(self.cursor))

    def rows(self) -> set[tuple[Any, ...]]:
        """Return all rows, each with its table's name in front."""
        self.cursor.execute("SELECT name FROM sqlite_master WHERE type = 'table'")
        return {
            (table, *row)
            for (table,) in self.cursor.fetchall()
            for row in self.cursor.execute(f"SELECT * FROM {table}")
        }

    def close(self) -> None:
        self.cursor.connection.close()


def comparable(result: Any) -> Any:
    """Return a result as plain data. The message of a rejection may be reworded."""
    fields = msgspec.json.decode(msgspec.json.encode(result))
    if type(result).__name__ == "CommandRejected":
        del fields["message"]
    return fields


@contextmanager
def patched_limits(limits: Mapping[str, int]) -> Iterator[None]:
    """Change limits in every imported module of any release that uses them."""
    modules = [
        module
        for name, module in list(sys.modules.items())
        if name.startswith("cartnet") and not name.endswith(".limits")
    ]
    with pytest.MonkeyPatch.context() as patch:
        for module in modules:
            for name in limits.keys() & vars(module).keys():
                patch.setattr(module, name, limits[name])
        yield


def replay(log: Log) -> None:
    """Apply a log with today's rules.

    :raises Difference: at the first entry with another result or digest.
    """
    with replayed(log):
        pass


@contextmanager
def replayed(log: Log) -> Iterator[Member]:
    """Do the same as :func:`replay`, and keep the tables open for reading."""
    header, index = log.header, 0
    origin = f"the {header.kind}'s log {header.name!r} of release {header.release}"
    today = Member(current_module, header.kind, header.version)
    with closing(today), patched_limits(header.limits):
        for step in log.steps:
            if not isinstance(step, Entry):
                today.change_group(step)
                continue
            index += 1
            payload = bytes(step.command)
            try:
                compare_result(step, today.apply(index, payload), header.version)
                compare_digest(step, today.digest())
            except Exception as error:
                raise Difference(
                    f"entry {index} of {origin}, {payload.decode()}: {error}"
                ) from error
        if today.recompute_digest() != header.digest:
            raise Difference(f"the rows differ at the end of {origin}")
        yield today


def compare_result(entry: Entry, result: Any, version: int) -> None:
    """Raise :class:`Difference` unless today's result has all the recorded fields."""
    if isinstance(result, CartRow) and version < versions.V6:
        # Today's machine leaves formatting a cart to the replica that responds.
        result = carts.to_response(result)
    fields = comparable(result)
    if fields != entry.result != without_new_fields(fields, entry.result):
        raise Difference(f"the result was {entry.result}, but is now {fields}")


def compare_digest(entry: Entry, digest: str) -> None:
    """Raise :class:`Difference` unless a digest begins with the recorded digits."""
    if digest[:ENTRY_DIGEST_DIGITS] != entry.digest:
        raise Difference("the rows differ")
