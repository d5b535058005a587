"""Finds a shop's last chain, and copies it into a new chain that continues it.

No full backup can be made while a shard is down, so a new uploader continues the last
chain. It must not append to that chain, because the previous uploader may still be
running, and would write a round under the same name.
"""

from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import partial

import msgspec
from msgspec.structs import replace

from cartnet.ops.backups.offsite import layout
from cartnet.ops.backups.offsite.bucket import BucketError
from cartnet.ops.backups.offsite.layout import BaseContents, Round
from cartnet.ops.backups.offsite.listing import BucketReader
from cartnet.ops.backups.offsite.lost_chains import list_lost
from cartnet.ops.errors import ToolError


@dataclass(frozen=True)
class ObjectCopy:
    """One object of a chain's copy.

    :ivar name: its name in the new chain.
    :ivar read: returns its unencrypted data, and the pictures that it adds to the
        chain. This blocks, and raises ``ToolError``.
    """

    name: str
    read: Callable[[], tuple[bytes, tuple[str, ...]]]
    is_compressed: bool


@dataclass(frozen=True)
class LastChain:
    """The complete chain that a restore of the shop would choose.

    :ivar rounds: the number of its rounds. Any that arrive later are not copied.
    :ivar last_round: the round with that number.
    """

    reader: BucketReader
    path: str
    contents: BaseContents
    rounds: int
    last_round: Round

    def list_copies(self, target: str) -> Iterator[ObjectCopy]:
        """Yield the base's parts and the rounds, for the chain at ``target``.

        The bucket cannot copy them itself, because the encryption covers their names.
        """
        for number in range(1, self.contents.parts + 1):
            read = partial(self._read_part, number)
            yield ObjectCopy(layout.part_name(target, number), read, True)
        for number in range(1, self.rounds + 1):
            read = partial(self._read_round, number)
            yield ObjectCopy(layout.round_name(target, number), read, False)

    def _read_part(self, number: int) -> tuple[bytes, tuple[str, ...]]:
        return self.reader.read(layout.part_name(self.path, number)), ()

    def _read_round(self, number: int) -> tuple[bytes, tuple[str, ...]]:
        found = self.reader.read_round(self.path, number)
        # Otherwise a restore would take an unfinished copy for a damaged chain.
        copy = replace(found, follows_contents=False)
        return msgspec.json.encode(copy), found.pictures


def find_last_chain(reader: BucketReader, shop: str) -> LastChain:
    """Return the chain that a new uploader may continue. This blocks.

    :raises ToolError: if the shop has no such chain.
    """
    try:
        chain = reader.choose(shop)
    except BucketError:
        raise
    except ToolError:
        raise ToolError(
            "The bucket has no backup of this shop, or the newest one is damaged, has"
            " another key, or conflicts with an older one."
        ) from None
    assert chain.contents is not None
    if chain.path in list_lost(reader.bucket, shop):
        raise ToolError("The last backup has writes that the shop lacks.")
    last = reader.read_round(chain.path, chain.rounds)
    if any(segment.epoch is None for segment in last.groups.values()):
        raise ToolError("The last backup was made by an older release.")
    return LastChain(reader, chain.path, chain.contents, chain.rounds, last)
