"""Declares where today's responses are meant to differ from a release's.

When a conversation fails because of a deliberate change, it prints each ``Difference``.
Copy that into :data:`INTENDED`, below a comment with the reason, and put the upgrade
step into the changelog. In each field, ``*`` matches any text, so one entry can cover
many requests::

    # Statistics are on by default.
    Difference(request="*get_shop*", at="ok.statistics", released="off", today="all"),

A request that cannot be completed ends its conversation, and cannot be declared. Edit
the conversation so that both sides can go on, for example by setting the old default.
"""

import re
from collections.abc import Sequence
from dataclasses import astuple
from functools import partial
from typing import Any, Final

from tests.released.comparison import NO_RESPONSE, Difference

INTENDED: Final[Sequence[Difference]] = [
    # keep_order gives only the link's rights, so the order stays its guest's.
    Difference(request="*", at="ok.user", released="ann", today="{guest_user}"),
    Difference(
        request="*", at="ok.orders.*.user", released="ann", today="{guest_user}"
    ),
    # The withdrawal from such an order is exported with the guest's data.
    Difference(
        request='*"export_account", "args": {"user": "ann", "before"*',
        at="ok.withdrawals",
        released="[{'id': '{statement}'*",
        today="[]",
    ),
]
"""The deliberate differences from the latest release. Each release starts with none."""


def matches(pattern: str, text: str) -> bool:
    """Return whether a text matches a pattern in which only ``*`` is special."""
    parts = map(re.escape, pattern.split("*"))
    return re.fullmatch(".*".join(parts), text, re.DOTALL) is not None


def is_intended(found: Difference, intended: Sequence[Difference] = INTENDED) -> bool:
    """Return whether a difference has been declared."""
    return found.released != NO_RESPONSE and any(
        all(map(matches, astuple(each), astuple(found), strict=False))
        for each in intended
    )


def hide_staff(released: Any, today: Any, *, for_customer: bool = False) -> Any:
    """Return an old archive's recorded answer, with "staff" for the hidden names.

    Releases up to 0.7.0 show customers the login names of staff in ``changes[].by``.
    Staff must still get those names.

    :param for_customer: the whole response is meant for a customer. Otherwise, only
        orders with the key of their private link are, because staff never get that.
    """
    hide = partial(hide_staff, for_customer=for_customer)
    match released, today:
        case {"changes": list(changes), "user": user}, dict() if (
            for_customer or "access_key" in today
        ):
            shown = (None, user, "stripe")
            hidden = [
                each if each.get("by") in shown else {**each, "by": "staff"}
                for each in changes
            ]
            return {**released, "changes": hidden}
        case dict(), dict():
            return {k: hide(v, today.get(k)) for k, v in released.items()}
        case list(), list() if len(released) == len(today):
            return list(map(hide, released, today, strict=False))
    return released
