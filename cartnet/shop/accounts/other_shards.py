"""An account's record of the other shards on which it has orders.

An order cannot change shards. On any shard but its own, an account therefore has
orders under its *alias*, a guest name that a later account with the same username does
not get.

Each attempt to add an order there needs a *ticket*, a number that the account counts
up. A deletion makes the other shards refuse all tickets so far, and starts again if the
account issues another. So no order can pass to an alias behind the deletion's back.
"""

from collections.abc import Iterator
from contextlib import contextmanager
from hashlib import sha256
from typing import Final

import msgspec
from msgspec.structs import replace

from cartnet.base.errors import ApiError
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts.tables import AccountRow
from cartnet.shop.sessions.users import GUEST_PREFIX

ALIAS_PREFIX: Final = GUEST_PREFIX * 2
"""The prefix of every alias. No other guest's name begins with it."""

UNHANDLED: Final = "other_shards"
"""The reason of the ``conflict`` that asks a balancer to go to other shards first."""


def alias_of(account: AccountRow) -> str:
    """Return the guest name under which an account owns orders on other shards."""
    identity = account.username, account.created_at, account.creation_key
    return ALIAS_PREFIX + sha256(msgspec.json.encode(identity)).hexdigest()[:32]


def names_of(account: AccountRow) -> tuple[str, ...]:
    """Return the names of the other shards that may have orders of an account."""
    return tuple((account.other_shards or "").split())


def with_shard(account: AccountRow, shard: str) -> AccountRow:
    """Return an account's row with a shard on record, and with its next ticket."""
    names = " ".join(sorted({*names_of(account), shard}))
    return replace(
        account,
        other_shards=names,
        alias=alias_of(account),
        last_ticket=account.last_ticket + 1,
    )


def find_by_alias(tables: Tables, alias: str) -> AccountRow | None:
    """Return the account that has an alias, if this is its own shard."""
    return next(iter(tables.select(AccountRow, "alias = ?", alias)), None)


def check_handled(
    account: AccountRow | None, fenced_ticket: int
) -> CommandRejected | None:
    """Reject an account's deletion until its other shards have erased its orders.

    The rejection gives the balancer all that it needs for that.
    """
    if account is None or account.last_ticket == fenced_ticket:
        return None
    return CommandRejected(
        "conflict",
        "This account has orders on other shards, which must be erased first.",
        {
            "reason": UNHANDLED,
            "shards": names_of(account),
            "alias": alias_of(account),
            "ticket": account.last_ticket,
        },
    )


def require_corrected(
    account: AccountRow, corrected: str | None, by: str | None
) -> None:
    """Refuse a new email address until the account's other shards have it.

    :param corrected: The old address that they have replaced, if any has been.
    """
    if account.other_shards and corrected != (account.email or ""):
        raise ApiError(
            "conflict",
            "This account has orders on other shards. Send the call to a balancer, once"
            " any upgrade has finished.",
            {
                "reason": UNHANDLED,
                "shards": names_of(account),
                "alias": alias_of(account),
                "email": account.email,
                "by": by,
            },
        )


@contextmanager
def unavailable_without_balancer(fenced_ticket: int | None) -> Iterator[None]:
    """Raise ``unavailable`` if other shards must change, and the caller cannot do that.

    :param fenced_ticket: The call's argument. It is None if the call was sent straight
        to the shard.
    """
    try:
        yield
    except ApiError as error:
        if fenced_ticket is not None or error.details.get("reason") != UNHANDLED:
            raise
        raise ApiError(
            "unavailable",
            "This account has orders on other shards. Send the call to a balancer.",
        ) from None
