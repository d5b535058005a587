"""The inventory's rules for a closed shop, and for the link that allows a trial order.

The inventory's log decides whether a checkout comes before or after the closing, so no
customer gets stock once ``change_settings`` has returned.
"""

from typing import Final

import msgspec

from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.layout import stored
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines import idempotency
from cartnet.shop.machines.commands import KeyedCommand
from cartnet.shop.machines.locks import Lock
from cartnet.shop.machines.machine import Part
from cartnet.shop.pricing.results import Choice

TRIAL_SECONDS: Final = 3600
"""The time for which a trial link is valid."""


@stored("trial_link", "id")
class TrialLinkRow(msgspec.Struct, frozen=True, gc=False):
    """The newest trial link, until an order has used it. Its id is 1.

    :ivar digest: The SHA-256 of the link's secret.
    """

    id: int
    digest: str
    expires_at: int


class CreateTrialLink(KeyedCommand, frozen=True, tag="create_trial_link"):
    """Store a trial link in place of any earlier one."""

    call = "create_trial_link"
    key_fields = ("digest",)
    locks = (Lock.SETTINGS,)

    digest: str
    by: str | None = None


def may_pass(tables: Tables, now: int, choice: Choice) -> bool:
    """Return whether an order may be placed although the shop is closed."""
    return choice.staff is not None or has_valid_link(tables, now, choice)


def has_valid_link(tables: Tables, now: int, choice: Choice) -> bool:
    """Return whether an order brings the secret of an unexpired trial link."""
    return seconds_left(tables, now, choice.trial) > 0


def seconds_left(tables: Tables, now: int, digest: str | None) -> int:
    """Return the time for which the link with a digest stays valid, or 0."""
    link = _find_link(tables, digest)
    return 0 if link is None else max(0, link.expires_at - now)


def use_link(tables: Tables, choice: Choice) -> None:
    """Use up the trial link with which an order was placed, if there is one."""
    if (link := _find_link(tables, choice.trial)) is not None:
        tables.remove(link)


def _find_link(tables: Tables, digest: str | None) -> TrialLinkRow | None:
    link = None if digest is None else tables.get(TrialLinkRow, 1)
    return link if link is not None and link.digest == digest else None


def _create_link(
    tables: Tables, index: int, now: int, command: CreateTrialLink
) -> CommandRejected | None:
    link = TrialLinkRow(1, command.digest, now + TRIAL_SECONDS)
    return idempotency.apply_staff_command(
        tables, index, now, command, command.by, lambda: tables.put(link)
    )


INVENTORY: Final = Part((TrialLinkRow,), (_create_link,))
