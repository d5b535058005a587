"""Faults that corrupt, truncate or lengthen the lines on a connection.

In production, TCP's checksum catches nearly all corruption, and JSON parsing is the
only other check. Corruption that turns one valid line into another cannot be detected,
so these faults only insert bytes that are invalid in JSON.
"""

from collections.abc import Callable
from typing import Final

from cartnet.base.limits import LINE_BYTES_MAX
from cartnet.verification.simulator.faults.victims import Victims
from cartnet.verification.simulator.transport import SimulatedTransport
from cartnet.verification.workload.findings import Tally

INVALID_JSON_BYTES: Final = tuple(
    bytes([code]) for code in range(0x20) if code not in b"\t\n\r"
)
"""Bytes that are invalid anywhere in JSON, inside or outside a string."""


class FrameFaults:
    """Corrupts network writes. Each fault method returns whether it was applied."""

    def __init__(self, victims: Victims, tally: Tally) -> None:
        self._victims = victims
        self._random = victims.random
        self._network = victims.cluster.world.network
        self._tally = tally

    def corrupt(self) -> bool:
        """Replace one byte of a write with an invalid byte."""

        def tamper(end: SimulatedTransport, data: bytes) -> bytes:
            self._tally.reached["a line arrived corrupt"] += 1
            offset = self._random.randrange(len(data))
            return (
                data[:offset]
                + self._random.choice(INVALID_JSON_BYTES)
                + data[offset + 1 :]
            )

        return self._arm(tamper)

    def truncate(self) -> bool:
        """Drop the end of a write, and sometimes also break the connection."""
        breaks = self._random.random() < 0.5

        def tamper(end: SimulatedTransport, data: bytes) -> bytes:
            self._tally.reached["a line arrived cut short"] += 1
            offset = self._random.randrange(1, max(2, len(data)))
            if data[offset - 1 : offset] == b"\n":
                offset -= 1  # Cut mid-line: a real stream never loses only whole lines.
            if breaks:
                self._network.clock.callLater(0, end.close_one_side)
            return data[:offset]

        return self._arm(tamper)

    def too_long(self) -> bool:
        """Insert an overlong line into a connection, ahead of the next write."""

        def tamper(end: SimulatedTransport, data: bytes) -> bytes:
            self._tally.reached["a line arrived too long"] += 1
            return b"x" * (LINE_BYTES_MAX + 2) + b"\n" + data

        return self._arm(tamper, limit=3)

    def _arm(
        self,
        tamper: Callable[[SimulatedTransport, bytes], bytes],
        limit: int | None = None,
    ) -> bool:
        """Apply ``tamper`` to the next write on some of a replica's connections."""
        ends = [
            self._random.choice((end, end.other))
            for end in self._network.transports(self._victims.any())
            if self._random.random() < 0.3
        ]
        for end in ends[:limit]:
            end.tamper = tamper
        return bool(ends)

    def disarm(self) -> None:
        """Cancel any scheduled corruption that has not happened yet."""
        for end in self._network.transports():
            end.tamper = None
