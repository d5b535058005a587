"""Lists the shops and backup chains in a bucket, and chooses the chain to restore.

A chain is a full backup (the base), followed by batches of log entries (the rounds).
"""

import math
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Final

import msgspec

from cartnet.ops.backups.offsite import layout
from cartnet.ops.backups.offsite.bucket import Bucket
from cartnet.ops.backups.offsite.encryption import Cipher, UnreadableObject, WrongKey
from cartnet.ops.backups.offsite.layout import BaseContents, Origin, Round
from cartnet.ops.errors import ToolError

OVERLAP_SECONDS_MAX: Final = 300
"""The longest that a backup chain may still be written to after a newer chain is
complete. A longer overlap is taken to mean that two copies of the shop ran at once.

The overlap must show both in the hosts' timestamps and in the bucket's, because a
host's clock may be wrong, and copying a bucket changes its timestamps.
"""


def format_time(time: int) -> str:
    """Format a Unix time in a way that ``--until`` accepts."""
    return f"{datetime.fromtimestamp(time, UTC):%Y-%m-%dT%H:%M:%SZ}"


@dataclass(frozen=True)
class StoredChain:
    """A chain in a bucket: a full backup, and the rounds of log entries after it.

    :ivar path: its path in the bucket, in the form ``SHOP/CHAIN``.
    :ivar rounds: the number of its last round, or 0.
    :ivar contents: its table of contents; None if the chain is unfinished or has a
        ``problem``.
    :ivar last_round: the last round at which a restore can stop, if that is readable.
    :ivar problem: why a chain that may once have been complete cannot be restored.
    :ivar completed_at: when its table of contents was stored, by the bucket's clock, or
        0.
    :ivar written_at: when its last object was stored, by the same clock.
    """

    path: str
    size: int
    rounds: int
    contents: BaseContents | None
    last_round: Round | None
    problem: UnreadableObject | None
    completed_at: float
    written_at: float

    @property
    def last_time(self) -> int:
        """The latest known time to which this complete chain can restore the shop."""
        assert self.contents is not None
        return (self.last_round and self.last_round.time) or self.contents.time

    @property
    def shop(self) -> str:
        return self.path.partition("/")[0]

    def may_begin_by(self, time: int) -> bool:
        return self.contents is None or self.contents.time <= time

    def describe(self) -> str:
        if isinstance(self.problem, WrongKey):
            return "encrypted with another key"
        if self.contents is None:
            return "damaged" if self.problem else "incomplete"
        return (
            f"{format_time(self.contents.time)} to {format_time(self.last_time)},"
            f" {math.ceil(self.size / 1000):,} kB, cluster {self.contents.cluster}"
        )


class SeveralShops(ToolError):
    """The user has to choose between the shops in a bucket.

    :ivar chains: their chains, the most recently written first.
    """

    def __init__(self, chains: Iterable[StoredChain]) -> None:
        super().__init__(
            "The bucket has backups of several shops, and none has clearly replaced the"
            " others. A shop gets a new id when it is restored, or starts empty. Run"
            " cartnet restore with one of these addresses. The most recently updated"
            " backup comes first:"
        )
        self.chains = sorted(chains, key=lambda each: -each.written_at)


class BucketReader:
    """Reads the objects of a bucket. Its methods block, and raise ``ToolError``."""

    def __init__(self, bucket: Bucket, cipher: Cipher) -> None:
        self.bucket = bucket
        self.cipher = cipher

    def read(self, name: str) -> bytes:
        return self.cipher.decrypt(name, self.bucket.get(name))

    def read_contents(self, chain: str) -> BaseContents:
        return self._decode(layout.contents_name(chain), BaseContents)

    def read_round(self, chain: str, number: int) -> Round:
        return self._decode(layout.round_name(chain, number), Round)

    def read_origin(self, shop: str) -> Origin:
        """Return a shop's origin, which is blank if its record cannot be read."""
        try:
            return self._decode(layout.origin_name(shop), Origin)
        except UnreadableObject:
            return Origin()

    def _decode[T](self, name: str, kind: type[T]) -> T:
        return msgspec.json.decode(self.read(name), type=kind)

    # --- Listing ---------------------------------------------------------------------

    def shops(self) -> list[str]:
        return list(filter(layout.SHOP.fullmatch, self.bucket.folders("")))

    def chain_paths(self, shop: str) -> list[str]:
        """Return the paths of a shop's chains, oldest first."""
        names = filter(layout.CHAIN.fullmatch, self.bucket.folders(shop))
        return [f"{shop}/{name}" for name in names]

    def began_at(self, shop: str) -> float | None:
        """Return when a shop first uploaded, by the bucket's clock, if it is known."""
        name = layout.origin_name(shop)
        listed = self.bucket.objects(name.rpartition("/")[0])
        return next((each.stored_at for each in listed if each.name == name), None)

    def chains(self, path: str = "") -> list[StoredChain]:
        """Return the chains by shop, oldest first.

        :param path: empty for all shops, or a ``SHOP``, or a ``SHOP/CHAIN``.
        """
        shop, _, chain = path.partition("/")
        return [
            self._inspect(found)
            for each in ([shop] if shop else self.shops())
            for found in self.chain_paths(each)
            if not chain or found == path
        ]

    def _inspect(self, path: str) -> StoredChain:
        objects = self.bucket.objects(path)
        times = {each.name: each.stored_at for each in objects}
        rounds = layout.last_round_number(path, times)
        last_round = self.read_last_whole_round(path, rounds)
        contents = problem = None
        name = layout.contents_name(path)
        if name in times or (last_round is not None and last_round.follows_contents):
            try:
                contents = self.read_contents(path)
                rounds = max(rounds, contents.rounds)
            except UnreadableObject as error:
                problem = error
        size = sum(each.size for each in objects)
        span = times.get(name, 0.0), max(times.values(), default=0.0)
        return StoredChain(path, size, rounds, contents, last_round, problem, *span)

    def read_last_whole_round(self, path: str, last: int) -> Round | None:
        """Return a chain's last round that has a time, up to the number ``last``."""
        for number in range(last, 0, -1):
            try:
                found = self.read_round(path, number)
            except UnreadableObject:
                # A restore reports the damaged round, if it needs that round.
                return None
            if found.time is not None:
                return found
        return None

    def describe(self, chains: Iterable[StoredChain]) -> list[str]:
        """Return one line for each backup chain: its address, then its description."""
        return [f"{self.bucket.url}/{each.path}  {each.describe()}" for each in chains]

    def describe_origin(self, shop: str) -> str:
        """Return "restored from SHOP at TIME", or "" if no restore is recorded."""
        origin = self.read_origin(shop)
        source, time = origin.predecessor, format_time(origin.restored_at)
        return f"restored from {source} at {time}" if source else ""

    # --- Choosing --------------------------------------------------------------------

    def choose(self, path: str = "", until: int | None = None) -> StoredChain:
        """Return the newest complete backup chain.

        With ``until``, chains that begin after that time are skipped. So are shops that
        a restored shop has replaced.

        :param path: as for :meth:`chains`.
        :raises ToolError: if there is no such chain, or if the user has to choose
            between several.
        """
        listed = self.chains(path)
        chains = [each for each in listed if each.contents or each.problem]
        if not chains:
            where = f"{self.bucket.url}/{path}".rstrip("/")
            raise ToolError(
                f"{where} has no complete backup. Check the address, and the setting"
                " [backup] endpoint."
            )
        # Leave out the shops whose backups all begin after the requested time.
        if until is not None:
            shops = {each.shop for each in chains if each.may_begin_by(until)}
            chains = [each for each in chains if each.shop in shops] or chains
        if len(shops := {each.shop for each in chains}) > 1:
            shops -= {self.find_replaced(each, listed) for each in shops}
            if len(shops) != 1:
                raise SeveralShops(chains)
            chains = [each for each in chains if each.shop in shops]
        for position, chain in reversed(list(enumerate(chains))):
            if chain.contents is None:
                others = chains[:position]
                advice = " To use an older chain, name it:" if others else ""
                raise self._refusal(f"{chain.problem}{advice}", others)
            if until is None or chain.contents.time <= until:
                if any(_is_rival(each, chain) for each in chains[:position]):
                    raise self._refusal(
                        "Two copies of this shop have written to the bucket, and the"
                        " newer chain lacks writes that an older one has. Repeat the"
                        " command with the address of the chain that you want:",
                        chains,
                    )
                return chain
        raise self._refusal(
            "No backup goes back to that time. These backups exist:", chains
        )

    def find_gap_end(self, chain: StoredChain, time: int) -> int | None:
        """Return when the next chain begins, if ``time`` is between ``chain`` and it.

        Writes from that gap are only in the next chain's full backup, so a restore
        cannot stop between them. The bucket does not record whether there were any.
        """
        is_end_known = chain.last_round is not None or not chain.rounds
        if not is_end_known or time <= chain.last_time:
            return None
        later = [each for each in self.chains(chain.shop) if each.path > chain.path]
        begins = min((each.contents.time for each in later if each.contents), default=0)
        return begins if begins > time else None

    def find_replaced(self, shop: str, chains: Sequence[StoredChain]) -> str | None:
        """Return a shop's predecessor, unless that has uploaded since the restore."""
        origin = self.read_origin(shop)
        began_at = self.began_at(shop) or 0.0
        # The hosts' clocks reveal uploads between the restore and the first start. A
        # chain's time is rounded up, and a restore's down.
        has_continued = any(
            each.written_at > began_at
            or (each.contents and each.last_time > origin.restored_at + 1)
            for each in chains
            if each.shop == origin.predecessor
        )
        return None if has_continued else origin.predecessor

    def _refusal(self, message: str, chains: Sequence[StoredChain]) -> ToolError:
        return ToolError("\n".join([message, *self.describe(chains)]))


def _is_rival(older: StoredChain, newer: StoredChain) -> bool:
    """Return whether the chain ``older`` has writes that ``newer`` lacks."""
    assert newer.contents is not None
    if older.contents is None or older.last_round is None or newer.last_round is None:
        return False
    # A deposed uploader's last round may arrive after its chain was copied. The copy
    # has all of that round's entries too, except those of a shard that is down.
    silent = newer.last_round.silent if newer.contents.copy_of else ()
    ends = {
        name: segment.end
        for name, segment in newer.last_round.groups.items()
        if newer.contents.group_ids.get(name) == older.contents.group_ids.get(name)
        and name not in silent
    }
    overlap = min(
        older.last_time - newer.contents.time, older.written_at - newer.completed_at
    )
    return overlap > OVERLAP_SECONDS_MAX or any(
        segment.end > ends.get(name, segment.end)
        for name, segment in older.last_round.groups.items()
    )
