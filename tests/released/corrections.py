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

_OVERVIEW_WITH_TEST_PAYMENT: Final = 'op@lb0> {"id": 32, "call": "get_overview", *'

INTENDED: Final[Sequence[Difference]] = [
    # This optional field was sent only at formats below 11, which are no longer served.
    Difference(
        request="curl /api/v1/openapi.json",
        at="body.schemas.DescribedItems.refuses_variant_positions",
        released="there",
        today="(missing)",
    ),
    # By default, the feed no longer announces a sale before it starts.
    Difference(request="*sales*", at="*.notice_days", released="2", today="0"),
    # The preview's list of fields ends with scheduled_sale.
    Difference(request="*preview=true*", at="*preview.fields", released="*", today="*"),
    # The preview offers five more encodings.
    Difference(
        request="*preview=true*", at="*preview.encodings", released="*", today="*"
    ),
    # Withdrawn orders are put on hold by default.
    Difference(request="*", at="*.withdrawal_holds", released="False", today="True"),
    # The overview leaves out test payments, such as the one with Stripe's test key.
    Difference(
        request="curl /api/v1/openapi.json",
        at="body.schemas.DaySales.test_amount",
        released="there",
        today="(missing)",
    ),
    *(
        Difference(_OVERVIEW_WITH_TEST_PAYMENT, f"ok.sales.0.days.6.{name}", *values)
        for name, *values in (
            ("orders", "2", "1"),
            ("amount", "4935", "2458"),
            ("refunded", "1791", "100"),
            ("test_amount", "2477", "(missing)"),
        )
    ),
    # Turnover is the total less the refunds.
    Difference(
        request="curl '/api/v1/orders.csv?any_refund=true' *",
        at="body.0.Turnover",
        released="21.10",
        today="13.00",
    ),
    # An unpaid order has no turnover.
    Difference(
        request="curl /api/v1/orders.csv *",
        at="body.0.Turnover",
        released="7.90",
        today="0.00",
    ),
    # A backup has the credentials by default.
    Difference(
        request="$ *cartnet backup *.backup",
        at="out",
        released="The backup has no passwords, so every user needs a new one after a"
        " restore. Use --with-credentials to include them.\n",
        today="*.backup: * groups, N rows, 0 uploaded pictures\n",
    ),
    # Removing the sample does more than end the sale, and trial orders are tests.
    *(
        Difference("$ cartnet sample --shop", "out", advice, "added 20 sample items *")
        for advice in (
            "Before you sell, end the sale with `cartnet sample --remove`.",
            "A trial order that you ship gets a real invoice number.",
        )
    ),
    # This cancellation refunds only an exchanged unit, which no refund restocks.
    Difference(
        request='*"args": {"order": "{second}"}}',
        at="ok.refunds.1.restock",
        released="True",
        today="False",
    ),
    # Successors, exchanges, additions and same-address copies get the original's user.
    *(
        Difference("*", at, f"{{{guest}_guest}}", owner)
        for at in ("ok.user", "ok.orders.0.user", "body.user", "body.orders.0.user")
        for guest, owner in (
            ("second", "ann"),
            ("second", "{guest}"),
            ("second", "{first_guest}"),
            ("third", "{second_guest}"),
            ("free", "ann"),
            ("free", "{first_guest}"),
            ("addition", "ann"),
            ("exchange", "ann"),
        )
    ),
    # If that user is an account, they are no longer among a guest's data.
    Difference(
        request='op@lb0> {"id": 27, "call": "export_guest", *"ann@example.org"}}',
        at="ok.orders",
        released="[{'id': '{exchange}', *",
        today="[]",
    ),
    # Erasure replaces a typed payment reference with its fingerprint.
    *(
        Difference(
            'op@lb0> {"id": 31, "call": "get_order"*', at, "transfer", "erased-*"
        )
        for at in ("ok.payment.reference", "ok.changes.2.note")
    ),
    # A password reset can name an email address instead of a username.
    Difference(
        request="curl /api/v1/openapi.json",
        at="body.paths./api/v1/password-reset.post.needs",
        released="['username']",
        today="[]",
    ),
    # A customer's download leaves out the holds, which are meant for staff.
    *(
        Difference(request, "*.orders.*.shipping_holds", "*", "(missing)")
        for request in ('*"call": "export_*', "curl -X POST /api/v1/*/export *")
    ),
    # The operator's rights end with the new one.
    Difference(request="*", at="*rights", released="*]", today="*, 'packing']"),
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
