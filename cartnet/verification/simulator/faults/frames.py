"""Faults that corrupt, truncate or lengthen the lines on a connection.

In production, TCP's checksum catches nearly all corruption, and JSON parsing is the
only other check. Corruption that turns one valid line into another cannot be detected,
so these faults only insert bytes that are invalid in JSON.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from cartnet.base.limits import LINE_BYTES_MAX

if TYPE_CHECKING:
    from collections.abc import Callable

    from cartnet.verification.simulator.faults.victims import Victims
    from cartnet.verification.simulator.transport import Transport
    from cartnet.verification.workload.findings import Tally

UNFIT: Final = tuple(bytes([code]) for code in range(0x20) if code not in b"\t\n\r")
"""Bytes that are invalid anywhere in JSON, inside or outside a string."""


class Frames:
    """Damages single writes. Each fault method returns whether it was applied."""

    def __init__(self, victims: Victims, tally: Tally) -> None:
        self._victims = victims
        self._random = victims.random
        self._network = victims.cluster.world.network
        self._tally = tally

    def corrupt(self) -> bool:
        """Replace one byte of a write with an invalid byte."""

        def spoil(end: Transport, data: bytes) -> bytes:
            self._tally.reached["a line arrived corrupt"] += 1
            place = self._random.randrange(len(data))
            return data[:place] + self._random.choice(UNFIT) + data[place + 1 :]

        return self._arm(spoil)

    def cut_short(self) -> bool:
        """Drop the end of a write, and sometimes also break the connection."""
        breaks = self._random.random() < 0.5

        def spoil(end: Transport, data: bytes) -> bytes:
            self._tally.reached["a line arrived cut short"] += 1
            place = self._random.randrange(1, max(2, len(data)))
            if data[place - 1 : place] == b"\n":
                place -= 1  # Cut mid-line: a real stream never loses only whole lines.
            if breaks:
                self._network.clock.callLater(0, end.break_off)
            return data[:place]

        return self._arm(spoil)

    def too_long(self) -> bool:
        """Insert a line that exceeds the length limit before a write."""

        def spoil(end: Transport, data: bytes) -> bytes:
            self._tally.reached["a line arrived too long"] += 1
            return b"x" * (LINE_BYTES_MAX + 2) + b"\n" + data

        return self._arm(spoil, most=3)

    def _arm(
        self, spoil: Callable[[Transport, bytes], bytes], most: int | None = None
    ) -> bool:
        """Apply ``tamper`` to the next write on some of a replica's connections."""
        ends = [
            self._random.choice((end, end.other))
            for end in self._network.ends(self._victims.any())
            if self._random.random() < 0.3
        ]
        for end in ends[:most]:
            end.spoil = spoil
        return bool(ends)

    def disarm(self) -> None:
        """Cancel the damage on connections that have not been written to yet."""
        for end in self._network.ends():
            end.spoil = None
