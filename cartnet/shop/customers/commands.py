"""Log commands by which a shard that was lost gives up usernames."""

from __future__ import annotations

from cartnet.base import versions
from cartnet.replication.objects.commands import Command


class RaiseEpoch(Command, frozen=True, tag="raise_epoch"):
    """Tell a shard that was lost its new epoch in the shard map."""

    since = versions.V8
    locks = None

    epoch: int


class ReleaseName(Command, frozen=True, tag="release_name"):
    """Erase an account whose username has moved to another shard, but keep its orders.

    :ivar created_at: The account's creation time, which protects a later namesake.
    """

    since = versions.V8
    locks = None

    username: str
    created_at: int
