"""Corrects the answers that old releases recorded for their stored data."""

from __future__ import annotations

from functools import partial
from typing import Any


def hide_staff(released: Any, today: Any, *, for_customer: bool = False) -> Any:
    """Return a release's response with "staff" for the names that customers lose.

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
            return list(map(hide, released, today))
    return released
