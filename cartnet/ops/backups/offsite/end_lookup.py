"""Asks the bucket for the end of a shop's newest chain, within a time limit.

The requests run in a child process. It can be killed when the bucket hangs, and it
keeps the S3 library out of the server.
"""

import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from itertools import takewhile
from typing import Final, Literal

import msgspec

from cartnet.config.backups import Offsite
from cartnet.ops.backups.offsite import layout
from cartnet.ops.backups.offsite.bucket import Bucket, open_bucket
from cartnet.ops.backups.offsite.encryption import Cipher
from cartnet.ops.backups.offsite.listing import BucketReader
from cartnet.ops.backups.offsite.lost_chains import (
    ChainEnd,
    choose_address,
    find_newest_end,
    is_of_second_server,
    list_lost,
    read_end,
)

FIRST_ANSWER_SECONDS_MAX: Final = 4.0
"""The longest that a starting shop waits for its bucket's first answer."""

START_WAIT_SECONDS_MAX: Final = 30.0
"""The longest that a starting shop waits for a bucket that answers slowly."""

_PROBES: Final = 16
"""The number of rounds that one step of the search requests in parallel."""


class BucketState(msgspec.Struct, frozen=True):
    """The chains that a starting shop compares its files with.

    :ivar address: the backup to restore if the shop lacks writes of ``newest``.
    :ivar lost: the chains that an uploader has already recorded as lost, except those
        of a second server.
    """

    newest: ChainEnd
    address: str
    lost: list[ChainEnd]


type Answer = BucketState | Literal["empty"] | None
"""``empty`` if the bucket has no chain of the shop, or None if it cannot be read."""


class _Request(msgspec.Struct):
    settings: Offsite
    shop: str


def look_up(settings: Offsite, shop: str) -> Answer:
    """Run :func:`read_state` in a child, and return None if that fails. This blocks.

    A failure is not reported here, because the uploader meets and reports it too.
    """
    limits = FIRST_ANSWER_SECONDS_MAX, START_WAIT_SECONDS_MAX
    output = ask_child(__name__, _Request(settings, shop), *limits)
    answer: Answer = msgspec.json.decode(output or b"null", type=Answer)
    return answer


def ask_child(
    module: str, request: object, first_seconds: float, total_seconds: float
) -> bytes | None:
    """Run a module with a JSON request as its input. Return its output if it succeeds.

    :param first_seconds: the time within which it must print anything.
    """
    with suppress(OSError):
        child = subprocess.Popen(
            [sys.executable, "-P", "-m", module],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
        )
        try:
            try:
                output, _ = child.communicate(
                    msgspec.json.encode(request), first_seconds
                )
            except subprocess.TimeoutExpired as expired:
                if not expired.output:
                    raise
                output, _ = child.communicate(timeout=total_seconds - first_seconds)
        except subprocess.TimeoutExpired:
            child.kill()
            # A process that hangs on a network share may not even die.
            with suppress(subprocess.TimeoutExpired):
                child.communicate(timeout=1)
            return None
        return None if child.returncode else output
    return None


def open_reader(settings: Offsite) -> BucketReader:
    assert settings.encryption_key is not None
    return BucketReader(open_bucket(settings), Cipher(settings.encryption_key))


def _count_by_search(bucket: Bucket, chain: str) -> int:
    """Count a chain's rounds by probing several numbers at a time.

    Four steps cover a busy day, whose listing would take 18 slow requests in a row.
    """

    def exists(number: int) -> bool:
        return bucket.get(layout.round_name(chain, number)) is not None

    known, step = 0, _PROBES**3
    with ThreadPoolExecutor(_PROBES) as pool:
        while step:
            numbers = [known + step * n for n in range(1, _PROBES + 1)]
            found = len([*takewhile(bool, pool.map(exists, numbers))])
            known += step * found
            if found < _PROBES:
                step //= _PROBES
    return known


def read_state(reader: BucketReader, shop: str) -> BucketState | None:
    """Return what the bucket has of a shop, or None if it has no chain with rounds."""
    newest = find_newest_end(reader, shop, _count_by_search)
    if newest is None:
        return None
    recorded = list_lost(reader.bucket, shop)
    paths = [path for path in recorded if not is_of_second_server(reader, path)]
    lost = [end for path in paths if (end := read_end(reader, path, _count_by_search))]
    return BucketState(newest, choose_address(reader, newest.path), lost)


def main() -> None:
    """Answer the request on standard input."""
    request = msgspec.json.decode(sys.stdin.buffer.read(), type=_Request)
    reader = open_reader(request.settings)
    has_chains = reader.chain_paths(request.shop)
    sys.stdout.buffer.write(b"\n")  # This tells the parent that the bucket answers.
    sys.stdout.buffer.flush()
    answer = read_state(reader, request.shop) if has_chains else "empty"
    sys.stdout.buffer.write(msgspec.json.encode(answer))


if __name__ == "__main__":
    main()
