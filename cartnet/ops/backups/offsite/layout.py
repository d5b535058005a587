"""The names and contents of the objects in an off-site backup's bucket.

A backup *chain* is a full backup (the *base*), followed by batches of new log entries
(the *rounds*). All names are relative to the bucket's prefix::

    SHOP/CHAIN/base/00000001   the parts of the base, which includes login sessions
    SHOP/CHAIN/base/contents   its table of contents, written after the first round
    SHOP/CHAIN/00000001        the rounds
    SHOP/origin/record         the shop that this one was restored from, if any
    SHOP/lost/CHAIN            a record that the shop lacks writes of this chain
    pictures/HMAC-OF-NAME      the pictures of all shops and chains

SHOP is the inventory's group id, which changes with a restore. CHAIN is a sequence
number and a random suffix.
"""

import re
from collections.abc import Iterable
from typing import Final

import msgspec

SHOP: Final = re.compile(r"[0-9a-f]{16}(_[0-9a-f]{16})?")
CHAIN: Final = re.compile(r"[0-9]{8}-[0-9a-f]{8}")
PICTURES: Final = "pictures"

_NUMBER: Final = re.compile(r"[0-9]{8}")


class Origin(msgspec.Struct, frozen=True):
    """A shop's first object, which is never pruned. Release 0.7.0 wrote none.

    It has its own folder, because only a listing tells when an object was stored.

    :ivar predecessor: the id of the shop that this one was restored from, or null.
    :ivar restored_at: the time of that restore in Unix seconds, rounded down.
    """

    predecessor: str | None = None
    restored_at: int = 0


class BaseContents(msgspec.Struct, frozen=True):
    """The table of contents of the full backup (the base) that starts a chain.

    The chain is complete, and can be restored, once this object is in the bucket.

    :ivar cluster: the value of ``[cluster] name``.
    :ivar parts: the number of objects that the backup file is cut into.
    :ivar rounds: the number of rounds that were uploaded before this object.
    :ivar pictures: the names of the shop's pictures, all of which are in the bucket.
    :ivar time: the earliest time that the chain can restore, in Unix seconds.
    :ivar group_ids: the id of each group, by name. A group that restarts without its
        data gets a new id.
    :ivar start_ids: the ids of the ``StartIndexes`` that its uploader was given. This
        chain is newer than those indexes, so going past them is no loss.
    :ivar copy_of: the path of the chain whose base and rounds this chain begins with,
        if it was started while a shard was down. A restore does not need that chain.
    """

    cluster: str
    parts: int
    rounds: int
    pictures: tuple[str, ...]
    time: int
    group_ids: dict[str, str] = {}
    start_ids: tuple[str, ...] = ()
    copy_of: str | None = None


class Segment(msgspec.Struct, frozen=True):
    """The commands of a group's log entries that follow the index ``after``.

    :ivar digests: checksums of the group's tables after some of these entries, by log
        index.
    :ivar epoch: the group's epoch, which a recovery changes. It is null up to release
        0.14.0.
    :ivar term: the term of the entry at ``end``. It is null if the group has not
        answered since the base was made, and up to release 0.14.0.
    """

    after: int
    commands: list[msgspec.Raw]
    digests: dict[int, str]
    epoch: int | None = None
    term: int | None = None

    @property
    def end(self) -> int:
        return self.after + len(self.commands)


class Round(msgspec.Struct, frozen=True):
    """One upload: the log entries that the groups have committed since the last one.

    :ivar groups: a segment for every group of the chain, by name.
    :ivar time: when the last group had been read, in Unix seconds, rounded up. It is
        null if the entries did not fit and continue in the next object. A restore
        cannot stop at such a round.
    :ivar silent: the shards that did not answer, and may have more entries.
    :ivar pictures: the pictures that these entries add to the chain.
    :ivar follows_contents: whether the chain's table of contents was uploaded before
        this round. This distinguishes a chain whose table of contents was deleted from
        one that was never finished.
    """

    groups: dict[str, Segment]
    time: int | None
    silent: tuple[str, ...] = ()
    pictures: tuple[str, ...] = ()
    follows_contents: bool = False


def next_chain(existing: Iterable[str], suffix: bytes) -> str:
    """Return a name for a new backup chain. It sorts after all ``existing`` names."""
    numbers = (int(name[:8]) for name in existing if CHAIN.fullmatch(name))
    return f"{max(numbers, default=0) + 1:08}-{suffix[:4].hex()}"


def original_id(shop: str) -> str:
    """Return the part of a shop's id that restores do not change."""
    return shop.partition("_")[0]


def origin_name(shop: str) -> str:
    return f"{shop}/origin/record"


def lost_folder(shop: str) -> str:
    return f"{shop}/lost"


def lost_name(chain: str) -> str:
    """Return the name of the record that a chain has writes that its shop has lost."""
    shop, _, name = chain.partition("/")
    return f"{lost_folder(shop)}/{name}"


def contents_name(chain: str) -> str:
    """Return the object name of a base's table of contents.

    In this module, ``chain`` is a path of the form ``SHOP/CHAIN``.
    """
    return f"{chain}/base/contents"


def part_name(chain: str, number: int) -> str:
    return f"{chain}/base/{number:08}"


def round_name(chain: str, number: int) -> str:
    return f"{chain}/{number:08}"


def chain_names(chain: str, parts: int, rounds: int) -> list[str]:
    """Return the names of all objects of a complete chain."""
    return [
        *(part_name(chain, 1 + each) for each in range(parts)),
        contents_name(chain),
        *(round_name(chain, 1 + each) for each in range(rounds)),
    ]


def last_round_number(chain: str, names: Iterable[str]) -> int:
    """Return the number of a chain's last round (upload of log entries), or 0.

    :param names: the names of the chain's objects in the bucket.
    """
    rests = (name.removeprefix(f"{chain}/") for name in names)
    return max((int(rest) for rest in rests if _NUMBER.fullmatch(rest)), default=0)
