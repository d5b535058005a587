"""The versions by which an edit detects that somebody else has saved a change."""

from hashlib import sha256
from typing import Final

import msgspec

from cartnet.shop.machines.stored_rejections import stored_rejection

OUTDATED: Final = stored_rejection(
    "conflict",
    "This has been changed or removed since you read it. Read it again, and retry.",
    {"field": "expected_version"},
)


def compute_version(*content: str | int | tuple[str, ...] | None) -> int:
    """Return a version: a positive hash that JavaScript's numbers can hold.

    Unlike a counter, it also reveals a write by an older release, and never stands for
    other content after a restore, or after a removal. Logged commands hold versions, so
    the same content must get the same version in every release.
    """
    return 1 + int.from_bytes(sha256(msgspec.json.encode(content)).digest()[:6])
