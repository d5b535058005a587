"""Finds a chain with writes that the shop has lost.

That happens when an old copy of the data folder, such as a provider's snapshot, is put
back. The shop would then use the order and invoice numbers of those writes again.

A chain holds only committed log entries. So a group whose log ends before the chain's
has lost writes, which no crash or election can cause. Groups are matched by their ids,
so a shop that was restored, or a group that started empty, is not compared.
"""

from collections.abc import Callable, Iterable, Mapping
from typing import Final

import msgspec

from cartnet.ops.backups.offsite import layout
from cartnet.ops.backups.offsite.bucket import Bucket
from cartnet.ops.backups.offsite.encryption import UnreadableObject
from cartnet.ops.backups.offsite.listing import BucketReader

type RoundCounter = Callable[[Bucket, str], int]

SECOND_SERVER: Final = b"second server"
"""The record of a lost chain that a clone has written. Other records are empty."""


class StartIndexes(msgspec.Struct, frozen=True):
    """The groups' committed log indexes just after an election in the inventory.

    Every chain from before that election must end at or below them.

    :ivar id: a random id. The chains that are written after the election list it.
    :ivar term: the term of that election.
    :ivar epoch: the inventory's epoch, which a recovery changes.
    :ivar indexes: the index of each group that answered, by the group's id.
    """

    id: str = ""
    term: int = 0
    epoch: int = 0
    indexes: dict[str, int] = {}


class ChainEnd(msgspec.Struct, frozen=True):
    """The point up to which a complete chain has the groups' logs.

    :ivar path: the chain's folder in the bucket, in the form ``SHOP/CHAIN``.
    :ivar time: the time of its last round, in Unix seconds.
    :ivar indexes: the last log index of each group, by the group's id.
    :ivar start_ids: the ids of the :class:`StartIndexes` that are older than the chain.
    """

    path: str
    time: int
    indexes: dict[str, int]
    start_ids: tuple[str, ...] = ()

    def is_ahead_of(self, indexes: Mapping[str, int]) -> bool:
        """Return whether the chain goes past any of these indexes, by group id."""
        return any(self.indexes.get(id_, 0) > index for id_, index in indexes.items())

    def is_lost(self, starts: Iterable[StartIndexes]) -> bool:
        """Return whether the shop has started with fewer writes than this chain had."""
        return any(
            each.id not in self.start_ids and self.is_ahead_of(each.indexes)
            for each in starts
        )


def count_by_listing(bucket: Bucket, chain: str) -> int:
    """Return the number of a chain's rounds. For a busy day, this takes seconds."""
    return layout.last_round_number(chain, (it.name for it in bucket.objects(chain)))


def find_newest_end(
    reader: BucketReader, shop: str, count_rounds: RoundCounter = count_by_listing
) -> ChainEnd | None:
    """Apply :func:`read_end` to a shop's newest complete chain, if it has one."""
    for path in reversed(reader.chain_paths(shop)):
        if reader.bucket.get(layout.contents_name(path)) is not None:
            return read_end(reader, path, count_rounds)
    return None


def read_end(
    reader: BucketReader, chain: str, count_rounds: RoundCounter = count_by_listing
) -> ChainEnd | None:
    """Return a chain's end, or None if it is unreadable or has no rounds. This blocks.

    :raises BucketError: if a request fails.
    """
    try:
        contents = reader.read_contents(chain)
    except UnreadableObject:
        return None
    last = reader.read_last_whole_round(chain, count_rounds(reader.bucket, chain))
    if last is None or last.time is None:
        return None
    indexes = {
        id_: last.groups[name].end
        for name, id_ in contents.group_ids.items()
        if name in last.groups
    }
    return ChainEnd(chain, last.time, indexes, contents.start_ids)


def list_lost(bucket: Bucket, shop: str) -> list[str]:
    """Return the paths of the lost chains that are still in the bucket. This blocks."""
    records = bucket.objects(layout.lost_folder(shop))
    paths = sorted(f"{shop}/{each.name.rpartition('/')[2]}" for each in records)
    return [path for path in paths if bucket.get(layout.contents_name(path))]


def is_of_second_server(reader: BucketReader, chain: str) -> bool:
    """Return whether a lost chain is known to be a clone's. This blocks."""
    try:
        return reader.read(layout.lost_name(chain)) == SECOND_SERVER
    except UnreadableObject:
        return False


def list_other_copies(reader: BucketReader, shop: str) -> list[str]:
    """Return the ids that a shop has had before or after a restore. This blocks."""
    original = layout.original_id(shop)
    others = (each for each in reader.shops() if each != shop)
    return [each for each in others if layout.original_id(each) == original]


def choose_address(reader: BucketReader, chain: str) -> str:
    """Return the address from which to restore a lost chain's orders. This blocks.

    If the shop has been restored since, the restored shop has later orders. The address
    is then the whole bucket, in which ``cartnet restore`` chooses the shop, or asks.
    """
    shop = chain.partition("/")[0]
    origins = map(reader.read_origin, list_other_copies(reader, shop))
    has_successor = any(each.predecessor == shop for each in origins)
    return reader.bucket.url if has_successor else f"{reader.bucket.url}/{chain}"
