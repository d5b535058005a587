"""Tells a shop whose clone has written to the bucket from an old copy of its data.

Both have shorter logs than the newest chain. But an old copy has no sale that this
chain lacks, whereas the shop has uploaded such sales to a chain of its own. Log indexes
cannot show that, because a clone uses the same ones, and elections and jobs add to
them. So the chains are replayed, in a child process, and the sales are compared.
"""

import importlib
import os
import sys
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from itertools import islice
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any, Final, NamedTuple

import msgspec

from cartnet.config.backups import Offsite
from cartnet.ops.backups.offsite import layout
from cartnet.ops.backups.offsite.bucket import BucketError
from cartnet.ops.backups.offsite.encryption import SALT_BYTES
from cartnet.ops.backups.offsite.end_lookup import ask_child, open_reader
from cartnet.ops.backups.offsite.listing import BucketReader, StoredChain
from cartnet.ops.backups.offsite.lost_chains import SECOND_SERVER
from cartnet.ops.backups.offsite.replay import Replay
from cartnet.ops.replica_files import copy_live_database
from cartnet.replication.objects.group import group_id
from cartnet.replication.objects.tables import Tables
from cartnet.replication.storage import apply, journal
from cartnet.replication.storage.database import choose_library
from cartnet.shop.assembly.machines import machine_for

_SECONDS_MAX: Final = 900.0
"""The limit is generous, because the shop stays closed unless the replay succeeds."""

_DOWNLOADS_AT_ONCE: Final = 16

_SALES: Final = """
SELECT log_index, orders.number, placed_at, 'placed' FROM orders
WHERE placed_at IS NOT NULL
UNION SELECT log_index, orders.number, placed_at, what
FROM order_events JOIN orders ON log_index = order_index
WHERE what IN ('paid', 'settled')
"""


class _Sale(NamedTuple):
    """The placing of an order, or its payment.

    A payment has no time, because a job may record the same one in each copy.
    """

    shard: str | None
    log_index: int
    number: int | None
    placed_at: int
    what: str


class _Request(msgspec.Struct):
    settings: Offsite
    newest: str
    shards: list[str]
    scratch: str


def detect(settings: Offsite, newest: str, shards: Iterable[Path]) -> bool | None:
    """Run :func:`has_own_sales` in a child, and return None if that fails. This blocks.

    If the answer is True, the chain ``newest`` is recorded as a second server's.
    """
    with suppress(OSError), TemporaryDirectory(prefix="cartnet-") as scratch:
        request = _Request(settings, newest, [*map(str, shards)], scratch)
        if answer := ask_child(__name__, request, _SECONDS_MAX, _SECONDS_MAX):
            return msgspec.json.decode(answer, type=bool)
    return None


def has_own_sales(
    reader: BucketReader, newest: str, shards: Iterable[Path], scratch: Path
) -> bool:
    """Return whether files have a sale that an older chain has and the newest lacks.

    :param shards: the database files of the shards' replicas.
    :raises ToolError: if a file or a chain cannot be read.
    """
    chains = reader.chains(newest.partition("/")[0])
    older = [each for each in chains if each.contents and each.path < newest]
    if not older:
        return False
    own = {sale for path in shards for sale in _read_file(path, scratch)}
    if own:
        last = next(each for each in chains if each.path == newest)
        assert last.contents is not None, "the newest chain is complete"
        # A shard that was lost or has started empty since is not compared.
        own = {sale for sale in own if sale.shard in last.contents.group_ids.values()}
        own -= _read_chain(reader, last, scratch)
    if not own:
        return False
    since = min(sale.placed_at for sale in own)
    return any(
        own & _read_chain(reader, chain, scratch)
        for chain in reversed(older)
        if chain.last_time >= since
    )


def _read_file(path: Path, scratch: Path) -> set[_Sale]:
    """Return a file's sales, including those that a crash has left in its log."""
    dbapi, machine = importlib.import_module(choose_library()[0]), machine_for("shard")
    with TemporaryDirectory(dir=scratch) as folder:
        copy = Path(folder, path.name)
        copy_live_database(path, copy)
        with closing(dbapi.connect(copy, isolation_level=None)) as connection:
            cursor = connection.cursor()
            cursor.execute("BEGIN")
            tables = Tables(cursor)
            for entry in list(journal.unapplied(cursor)):
                apply.apply(tables, entry.index, bytes(entry.command), machine)
            return _select_sales(tables)


def _read_chain(reader: BucketReader, chain: StoredChain, scratch: Path) -> set[_Sale]:
    with (
        TemporaryDirectory(dir=scratch) as folder,
        Replay(reader, chain, Path(folder), lambda line: None, _fetch) as replay,
    ):
        replay.load_base()
        replay.apply_rounds()
        shards = (each for each in replay.groups.values() if each.kind == "shard")
        return {sale for each in shards for sale in _select_sales(each.tables)}


def _fetch(read: Callable[[Any], Any], names: Iterable[Any]) -> Iterator[Any]:
    """Like ``map``, but download a few objects at a time."""
    waiting = iter(names)
    with ThreadPoolExecutor(_DOWNLOADS_AT_ONCE) as pool:
        while batch := list(islice(waiting, _DOWNLOADS_AT_ONCE)):
            yield from pool.map(read, batch)


def _select_sales(tables: Tables) -> set[_Sale]:
    shard = group_id(tables)
    tables.flush()
    tables.cursor.execute(_SALES)
    return {_Sale(shard, *row) for row in tables.cursor.fetchall()}


def main() -> None:
    """Answer the request on standard input."""
    request = msgspec.json.decode(sys.stdin.buffer.read(), type=_Request)
    reader, shards = open_reader(request.settings), map(Path, request.shards)
    answer = has_own_sales(reader, request.newest, shards, Path(request.scratch))
    if answer:
        name = layout.lost_name(request.newest)
        salt = os.urandom(SALT_BYTES)  # noqa: TID251 (commands use the real system)
        record = reader.cipher.encrypt(name, SECOND_SERVER, salt, compress=False)
        with suppress(BucketError):  # The uploader then records it without the cause.
            reader.bucket.put(name, record)
    sys.stdout.buffer.write(msgspec.json.encode(answer))


if __name__ == "__main__":
    main()
