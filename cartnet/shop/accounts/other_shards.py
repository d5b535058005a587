"""An account's record of the other shards on which it has orders.

An order cannot change shards. On any shard but its own, an account therefore owns
orders under its *alias*, a guest name that a later account with the same username does
not get.
"""

from __future__ import annotations

from contextlib import contextmanager
from hashlib import sha256
from typing import TYPE_CHECKING, Final

import msgspec
from msgspec.structs import replace

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.replication.objects import group
from cartnet.replication.objects.commands import CommandRejected
from cartnet.shop.accounts.tables import AccountRow
from cartnet.shop.sessions.users import GUEST_PREFIX

if TYPE_CHECKING:
    from collections.abc import Collection, Iterator

    from cartnet.replication.objects.tables import Tables

ALIAS_PREFIX: Final = GUEST_PREFIX * 2
"""The prefix of every alias. No other guest's name begins with it."""

UNHANDLED: Final = "other_shards"
"""The reason of the ``conflict`` that asks a balancer to change other shards first."""


def alias_of(account: AccountRow) -> str:
    """Return the guest name under which an account owns orders on other shards."""
    identity = account.username, account.created_at, account.creation_key
    return ALIAS_PREFIX + sha256(msgspec.json.encode(identity)).hexdigest()[:32]


def names_of(account: AccountRow) -> tuple[str, ...]:
    """Return the names of the other shards that may have orders of an account."""
    return tuple((account.other_shards or "").split())


def with_shard(account: AccountRow, shard: str) -> AccountRow:
    """Return an account's row with one more shard on record."""
    names = " ".join(sorted({*names_of(account), shard}))
    return replace(account, other_shards=names, alias=alias_of(account))


def find_by_alias(tables: Tables, alias: str) -> AccountRow | None:
    """Return the account that has an alias, if this is its own shard."""
    if not versions.ACCOUNTS_ORDERS.is_available(group.version(tables)):
        return None
    return next(iter(tables.select(AccountRow, "alias = ?", alias)), None)


def check_handled(
    account: AccountRow | None, handled: Collection[str]
) -> CommandRejected | None:
    """Reject a change of an account until its other shards have made that change.

    The rejection gives the balancer all that it needs to change those shards.
    """
    if account is None or set(names_of(account)) <= set(handled):
        return None
    return CommandRejected(
        "conflict",
        "This account has orders on other shards, which must be changed first.",
        {
            "reason": UNHANDLED,
            "shards": names_of(account),
            "alias": alias_of(account),
            "email": account.email,
        },
    )


@contextmanager
def unavailable_without_balancer(handled: Collection[str] | None) -> Iterator[None]:
    """Raise ``unavailable`` if other shards must change, and the caller cannot do that.

    :param handled: The call's ``handled_shards``. It is None if the call was sent
        straight to the shard, or by a balancer of the previous release.
    """
    try:
        yield
    except ApiError as error:
        if handled is not None or error.details.get("reason") != UNHANDLED:
            raise
        raise ApiError(
            "unavailable",
            "This account has orders on other shards. Send the call to a balancer that"
            " runs the current release.",
        ) from None
