"""Finds a chain with writes that the shop has lost.

That happens when an old copy of the data folder, such as a provider's snapshot, is put
back. The shop would then use the order and invoice numbers of those writes again.

A chain holds only committed log entries. So a group whose log ends before the chain's
has lost writes, which no crash or election can cause. Groups are matched by their ids,
so a shop that was restored, or a group that started empty, is not compared.
"""

from __future__ import annotations

from bisect import bisect_left
from shlex import quote
from typing import TYPE_CHECKING, Final

import msgspec

from cartnet.ops.backups.offsite import layout
from cartnet.ops.backups.offsite.encryption import UnreadableObject
from cartnet.ops.backups.offsite.listing import format_time

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping

    from cartnet.config.configuration import Configuration
    from cartnet.ops.backups.offsite.bucket import Bucket
    from cartnet.ops.backups.offsite.listing import BucketReader

_USUAL_ROUNDS_MAX: Final = 2**15
"""The search for a chain's last round begins here. A day has up to 17,280 rounds."""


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
    :ivar start_ids: the field of the same name in ``BaseContents``.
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


def find_newest_end(reader: BucketReader, shop: str) -> ChainEnd | None:
    """Apply :func:`read_end` to a shop's newest complete chain, if it has one."""
    for path in reversed(reader.chain_paths(shop)):
        if reader.bucket.get(layout.contents_name(path)) is not None:
            return read_end(reader, path)
    return None


def read_end(reader: BucketReader, chain: str) -> ChainEnd | None:
    """Return a chain's end, or None if it is unreadable or has no rounds. This blocks.

    :raises BucketError: if a request fails.
    """
    try:
        contents = reader.read_contents(chain)
    except UnreadableObject:
        return None
    last = reader.read_last_whole_round(chain, _count_rounds(reader.bucket, chain))
    if last is None or last.time is None:
        return None
    indexes = {
        id_: last.groups[name].end
        for name, id_ in contents.group_ids.items()
        if name in last.groups
    }
    return ChainEnd(chain, last.time, indexes, contents.start_ids)


def _count_rounds(bucket: Bucket, chain: str) -> int:
    """Count a chain's rounds by binary search, because listing them takes seconds."""

    def is_missing(number: int) -> bool:
        return bucket.get(layout.round_name(chain, number)) is None

    limit = _USUAL_ROUNDS_MAX
    while not is_missing(limit):
        limit *= 2
    return bisect_left(range(1, limit), True, key=is_missing)


def list_lost(bucket: Bucket, shop: str) -> list[str]:
    """Return the paths of the lost chains that are still in the bucket. This blocks."""
    records = bucket.objects(layout.lost_folder(shop))
    paths = sorted(f"{shop}/{each.name.rpartition('/')[2]}" for each in records)
    return [path for path in paths if bucket.get(layout.contents_name(path))]


def describe_old_copy(configuration: Configuration, end: ChainEnd) -> str:
    """Say why a shop does not open, and name the two commands that let it."""
    return (
        "The shop's data is older than its off-site backup, which has writes up to"
        f" {format_time(end.time)}. This happens when a snapshot or another old copy"
        " of the data is put back. The shop stays closed, because it would use order"
        f" and invoice numbers again. {_describe_remedies(configuration, end.path)}"
    )


def describe_lost_chain(configuration: Configuration, chain: str) -> str:
    """Say that a running shop has lost writes, and name the same two commands."""
    return (
        "The off-site backup has writes that the shop has lost. This happens when a"
        " snapshot or another old copy of the data is put back. The shop is open, and"
        " uses order and invoice numbers again, so stop cartnet now."
        f" {_describe_remedies(configuration, chain)} The first command drops any"
        " orders that were placed since the copy was put back."
    )


def _describe_remedies(configuration: Configuration, chain: str) -> str:
    assert configuration.offsite is not None
    source, data = quote(configuration.source), quote(str(configuration.data))
    command = f"cartnet restore --config {source} --data {data} --replace"
    address = quote(f"{configuration.offsite.bucket}/{chain}")
    return (
        f"To get the lost orders back, run `{command} {address}`. To keep the present"
        f" data instead, and continue with new numbers, run `{command} {data}`."
    )
