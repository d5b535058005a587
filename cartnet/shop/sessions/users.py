"""The kinds of user to which a session can belong, and the rights of staff."""

from collections.abc import Collection
from typing import Final, Literal, get_args

import msgspec

from cartnet.replication.objects.commands import CommandRejected
from cartnet.shop.machines.callers import OPERATOR as OPERATOR

GUEST_PREFIX: Final = "~"
"""The prefix of every guest's username, which no registered account may use.

The bare prefix also replaces the username in the orders of a deleted account.
"""

Right = Literal[
    "orders", "catalogue", "customers", "payments", "cluster", "settings", "packing"
]

RIGHTS: Final[tuple[Right, ...]] = get_args(Right)


def with_implied_rights(rights: Collection[str]) -> set[str]:
    """Return some rights, and those that they include. Only the former are stored."""
    return {*rights, "packing"} if "orders" in rights else set(rights)


def is_guest(username: str) -> bool:
    """Return whether a username belongs to a customer without an account."""
    return username.startswith(GUEST_PREFIX)


FORBIDDEN: Final = CommandRejected(
    "forbidden", "You do not have permission to do that."
)


class AccountIdentity(msgspec.Struct):
    """The identity of an account: its username and its creation time.

    The creation time distinguishes it from a later account with the same name.
    """

    user: str
    created_at: int


class AccountDetails(msgspec.Struct, frozen=True, omit_defaults=True):
    """An account's details, without its orders.

    :ivar sessions: The number of open sessions.
    :ivar totp: Whether the account has a second factor.
    :ivar other_shards: The other shards on which ``keep_order`` has given it orders.
    :ivar alias: The ``user`` of those orders, if there are any.
    """

    user: str
    created_at: int
    sessions: int
    email: str | None = None
    totp: bool = False
    other_shards: tuple[str, ...] = ()
    alias: str | None = None
