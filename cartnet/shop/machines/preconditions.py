"""Refuses an edit that would replace a value which its author has not seen.

An edit says which values it saw. Row versions would not do, because every sale changes
an item's row.
"""

from collections.abc import Iterable
from itertools import islice
from typing import Final, NamedTuple

from cartnet.replication.objects.commands import CommandRejected
from cartnet.shop.machines.stored_rejections import stored_rejection

CHANGED_FIELDS_LISTED_MAX: Final = 10
"""The most fields that the refusal of an outdated edit names."""


class Expectation(NamedTuple):
    """One field of an edit. Its values are as in JSON, with None for an empty one.

    :ivar new: The field's value after the edit.
    """

    field: str
    expected: object
    stored: object
    new: object
    item: str | None = None


def check(expectations: Iterable[Expectation]) -> CommandRejected | None:
    """Refuse an edit if a stored value is neither the expected nor the new one.

    The rejection has no values, because it is stored with the idempotency key.
    """
    unmet = (e for e in expectations if e.stored not in (e.expected, e.new))
    changed = [
        {"field": each.field} | ({} if each.item is None else {"item": each.item})
        for each in islice(unmet, CHANGED_FIELDS_LISTED_MAX)
    ]
    if not changed:
        return None
    return stored_rejection(
        "conflict",
        "Somebody has changed this meanwhile, so nothing was saved. Check the new"
        " values, and try again.",
        {"reason": "changed_meanwhile", "changed": changed},
    )
