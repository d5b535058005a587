"""Queues the warnings about expiring API tokens, in the inventory's state machine."""

from typing import Final

from msgspec.structs import replace

from cartnet.replication.objects import group
from cartnet.replication.objects.commands import Command
from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts.tables import ApiTokenRow
from cartnet.shop.machines import owner_notices
from cartnet.shop.machines.locks import Lock
from cartnet.shop.machines.machine import Part
from cartnet.shop.webhooks.tables import WebhookRow

TOKEN_WARNING_DAYS: Final = 30
"""The owner is warned this many days before an API token that is in use expires."""

TOKEN_IN_USE_DAYS: Final = 100
"""A token is in use if it has a webhook, or has made a call within this many days.

That covers a program that runs once a quarter.
"""

_DAY_SECONDS: Final = 24 * 3600


class WarnOfTokenExpiry(Command, frozen=True, tag="warn_of_token_expiry"):
    """Queue a notice for each token that :func:`find_due` returns."""

    locks = (Lock.OPERATOR_ACCOUNT,)


def find_due(tables: Tables, now: int) -> list[ApiTokenRow]:
    """Return the tokens in use that expire soon, and have had no warning.

    :param now: The time on the group's replicated clock.
    """
    expiring = tables.select(
        ApiTokenRow,
        "ends_at > ? AND ends_at <= ? AND warned = 0 ORDER BY name",
        now,
        now + TOKEN_WARNING_DAYS * _DAY_SECONDS,
    )
    since = group.to_wall_time(tables, now) - TOKEN_IN_USE_DAYS * _DAY_SECONDS
    return [
        token
        for token in expiring
        if (token.used_at is not None and token.used_at >= since)
        or tables.select(WebhookRow, "token = ? AND paused = 0", token.session)
    ]


def _warn(tables: Tables, index: int, now: int, command: WarnOfTokenExpiry) -> None:
    for token in find_due(tables, now):
        tables.put(replace(token, warned=1))
        ends_at = group.to_wall_time(tables, token.ends_at)
        details = {"name": token.name, "ends_at": str(ends_at)}
        owner_notices.queue(
            tables, now, "token_expiry", f"{index} {token.name}", details
        )


INVENTORY: Final = Part((), (_warn,))
