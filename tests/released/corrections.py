"""The known bugs of a release, where today's responses are allowed to differ.

No program can have relied on them. Any other difference must be fixed in the code, not
listed here.
"""

from __future__ import annotations

from collections.abc import Mapping
from functools import partial
from typing import Any, Final

from tests.released import BEFORE_V7, BEFORE_V8, BEFORE_V9, BEFORE_V10, BEFORE_V11
from tests.released.comparison import Difference

_PAYMENT_WITHOUT_ORDERS_RIGHT: Final = (
    'till@lb0> {"id": 1, "call": "confirm_payment", "args": {"order": "{second}",'
    ' "amount": 790, "reference": "late"}, "session": "{cashier}"}'
)
_CONTACT: Final = {
    "name": "Ann Müller",
    "email": "ann@example.org",
    "address": "Gasse 1\n8001 Zürich",
    "phone": "+41 79 123 45 67",
    "note": "Ring twice",
}
_CHECK_OF_INVALID_PRICE: Final = (
    "curl -X POST '/api/v1/catalogue?name=list.csv&check=true'"
    " -H 'Authorization: Bearer {op}' -H 'Content-Type: text/csv'"
    " -d 'id,name,price{newline}mug,Mug,cheap'"
)
_RELEASED_ERRORS: Final = [
    {"row": 2, "column": "price", "reason": '"cheap" is no number'},
    {"row": 2, "column": "id", "reason": "mug is new, and needs a price"},
]
_ERRORS: Final = [{"row": 2, "column": "price", "reason": '"cheap" is not a number'}]

_BUGS_OF_0_5_0: Final = {
    Difference(_PAYMENT_WITHOUT_ORDERS_RIGHT, at, released, today): (
        "0.5.0 shows the customer to a token that only has the right payments"
    )
    for at, released, today in (
        ("ok.user", "ann", "(missing)"),
        ("ok.contact", str(_CONTACT), "(missing)"),
        ("ok.changes.0.by", "ann", "~"),
    )
} | {
    Difference(_CHECK_OF_INVALID_PRICE, at, released, today): (
        "0.5.0 also reports an invalid price as missing, and so counts its row twice"
    )
    for at, released, today in (
        ("body.errors", str(_RELEASED_ERRORS), str(_ERRORS)),
        ("body.errors_count", "2", "1"),
    )
}


def _ignored_weights() -> dict[Difference, str]:
    """Return the differences from a release that reads no weights from a list."""
    request = (
        "curl -X POST '/api/v1/catalogue?name=list.csv&check=true&weights=kg"
        "&skip_bad_rows=true' -H 'Authorization: Bearer {op}'"
        " -H 'Content-Type: text/csv'"
        " -d 'id,name,price,weight{newline}mug,Mug,4.50,0.3{newline}jug,Jug,cheap,1'"
    )
    columns = [{"field": name, "title": name} for name in ("id", "name", "price")]
    weight = {"field": "weight_grams", "title": "weight"}
    differences = (
        Difference(request, "body.columns", str(columns), str([*columns, weight])),
        Difference(request, "body.columns_left_out", "['weight']", "[]"),
    )
    return dict.fromkeys(differences, "the release ignores weights=kg for a list")


def _empty_instance_ids() -> dict[Difference, str]:
    """Return the differences from a release whose shipping lines name no method."""
    app = "-H 'Authorization: Basic {app}' -H 'X-Forwarded-Proto: https'"
    write = f"{app} -H 'Content-Type: application/json' -d"
    orders = "/wp-json/wc/v3/orders"
    query = "status=on-hold&modified_after=2020-01-01T00:00:00Z&orderby=id&order=asc"
    paid = '{"set_paid": true, "meta_data": [{"key": "label", "value": "7"}]}'
    batch = '{"update": [{"id": 2, "status": "completed"}]}'
    places = {
        f'until "invoice_number" curl {orders}/2 {app}': "body",
        f"curl '{orders}?{query}' {app}": "body.0",
        f"curl -X PUT {orders}/2 {write} '{paid}'": "body",
        f"curl -X POST {orders}/batch {write} '{batch}'": "body.update.0",
    }
    differences = (
        Difference(request, f"{at}.shipping_lines.0.instance_id", "", "1519021198")
        for request, at in places.items()
    )
    return dict.fromkeys(differences, "apps cannot tell the shipping methods apart")


def _cash_as_transaction_id() -> dict[Difference, str]:
    """Return the differences from a release that gives every cash sale the same id."""
    order = (
        "/wp-json/wc/v3/orders/2002"
        " -H 'Authorization: Basic {app}' -H 'X-Forwarded-Proto: https'"
    )
    hold = """-H 'Content-Type: application/json' -d '{"status": "on-hold"}'"""
    requests = f'until "invoice_number" curl {order}', f"curl -X PUT {order} {hold}"
    differences = (Difference(r, "body.transaction_id", "cash", "") for r in requests)
    return dict.fromkeys(differences, "apps take all cash sales for one transaction")


CORRECTED: Final[Mapping[str, Mapping[Difference, str]]] = {
    BEFORE_V7: _BUGS_OF_0_5_0,
    BEFORE_V8: _ignored_weights(),
    BEFORE_V9: _ignored_weights(),
    BEFORE_V10: _empty_instance_ids(),
    BEFORE_V11: _cash_as_transaction_id(),
}
"""Each release's allowed differences, as the failing test prints them, and why it was
wrong. The test also fails if a listed difference no longer occurs.
"""


def add_ignored_weight(export: dict[str, Any]) -> dict[str, Any]:
    """Return a release's export with the weight that it ignored in ``own.csv``.

    A listed difference would leave the rows after this one uncompared.
    """
    row = '"mug","Mug","4.50","7","","","","no","","","","","{}"'
    return {**export, "out": export["out"].replace(row.format(""), row.format(300))}


def add_identifier_exists(feed: dict[str, Any]) -> dict[str, Any]:
    """Return a release's feed, in which a brand no longer passes for an identifier."""
    brand = "<g:brand>Acme</g:brand>"
    added = f"{brand}<g:identifier_exists>no</g:identifier_exists>"
    return {**feed, "body": feed["body"].replace(brand, added)}


def lift_mail_limit(config: dict[str, Any]) -> dict[str, Any]:
    """Return a release's configuration without the default limit that 0.8.0 added.

    That limit held back the mails of storefronts that were written for 0.7.0.
    """
    limit = "unpaid_per_client = {}"
    return {**config, "out": config["out"].replace(limit.format(30), limit.format(0))}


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
