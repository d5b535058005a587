"""Counts how often rare code paths are taken, by looking for their log messages.

Simulating many seeds should reach every path. ``tests/verification/test_rare_paths.py``
fails if one of the messages is reworded.
"""

from collections.abc import Sequence
from typing import Final, NamedTuple

from cartnet.verification.workload.findings import Tally


class RarePath(NamedTuple):
    """A code path, identified by a part of its log message.

    :ivar name: the name under which the simulator's summary counts it.
    :ivar text: the part of the message.
    """

    name: str
    text: str


RARE_PATHS: Final = (
    RarePath("a snapshot was installed", "installed a snapshot"),
    RarePath("a file was rebuilt", "discards its database and rebuilds"),
    RarePath("an old copy was detected", "an old copy"),
    RarePath("a checksum did not match", "does not match its checksum"),
    RarePath("tables differed from a digest", "tables differ"),
    RarePath("a disk error stopped a replica", "stops: disk error"),
    RarePath("a replica had a new file", "the new file of"),
    RarePath("a leader stepped down", "is no longer the leader"),
    RarePath("an order stayed pending", "stays pending for now"),
    RarePath("a wrong clock was ignored", "this machine's clock is"),
    RarePath("an invalid message was rejected", "a bad message: "),
    RarePath("an oversized line was rejected", "a line may have at most"),
)


def count_rare_paths(lines: Sequence[str], tally: Tally) -> None:
    """Add the number of log lines from each rare path to ``tally.reached``."""
    for path in RARE_PATHS:
        tally.reached[path.name] += sum(path.text in line for line in lines)
