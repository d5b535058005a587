"""Asks the bucket for the end of a shop's newest chain, within a time limit.

The requests run in a child process. It can be killed when the bucket hangs, and it
keeps the S3 library out of the server.
"""

from __future__ import annotations

import subprocess
import sys
from contextlib import suppress
from typing import Final

import msgspec

from cartnet.config.backups import Offsite
from cartnet.ops.backups.offsite.bucket import open_bucket
from cartnet.ops.backups.offsite.encryption import Cipher
from cartnet.ops.backups.offsite.listing import BucketReader
from cartnet.ops.backups.offsite.lost_chains import ChainEnd, find_newest_end

START_WAIT_SECONDS_MAX: Final = 4.0
"""The longest that a starting shop waits for the bucket of its off-site backup."""


class _Request(msgspec.Struct):
    settings: Offsite
    shop: str


def look_up_end(settings: Offsite, shop: str) -> ChainEnd | None:
    """Return the end of a shop's newest chain, or None if it is unknown. This blocks.

    A failure is not reported here, because the uploader meets and reports it too.
    """
    with suppress(OSError, msgspec.DecodeError):
        child = subprocess.Popen(
            [sys.executable, "-P", "-m", __name__],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
        )
        request = msgspec.json.encode(_Request(settings, shop))
        try:
            answer, _ = child.communicate(request, START_WAIT_SECONDS_MAX)
        except subprocess.TimeoutExpired:
            child.kill()
            # A process that hangs on a network share may not even die.
            with suppress(subprocess.TimeoutExpired):
                child.communicate(timeout=1)
            return None
        end: ChainEnd | None = msgspec.json.decode(answer, type=ChainEnd | None)
        return end
    return None


def main() -> None:
    """Answer the request on standard input."""
    request = msgspec.json.decode(sys.stdin.buffer.read(), type=_Request)
    key = request.settings.encryption_key
    assert key is not None
    reader = BucketReader(open_bucket(request.settings), Cipher(key))
    sys.stdout.buffer.write(msgspec.json.encode(find_newest_end(reader, request.shop)))


if __name__ == "__main__":
    main()
