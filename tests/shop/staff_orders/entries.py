"""The arguments and commands of orders that staff enter in a ``Bookshop``."""

from functools import partial
from typing import Any

from cartnet.shop.checkout.commands import RequestedLine
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.results import StaffEntry
from cartnet.shop.pricing.results import Choice, StaffChoice
from cartnet.shop.staff_orders.machine import BeginStaffOrder
from tests.shop.books.bookshop import ADDRESS

MUG = {"item": "mug", "quantity": 1}
CASH_SALE = {
    "lines": [MUG],
    "paid": {"by": "cash"},
    "handed_over": True,
    "expected_total": 1990,
}
PHONE_ORDER = {
    "lines": [MUG],
    "address": ADDRESS,
    "contact": {"email": "eve@example.com"},
}


def enter(shop: Any, args: Any, session: str | None = None, **changes: Any) -> Any:
    """Create an order, by default as the operator and with a new key."""
    key = shop.environment.token_bytes(8).hex()
    arguments = {"key": key, **args, **changes}
    return shop.ask("create_order", session or shop.operator, **arguments)


def token(shop: Any, name: str, *rights: str) -> Any:
    return shop.staff("create_token", name=name, rights=rights)["token"]


def link(shop: Any, order: Any) -> dict[str, str]:
    """Return the arguments of an order's private link, which only its mail has."""
    find = partial(orders.by_id, order=order["id"])
    [row] = filter(None, [shop.groups[name].query(find) for name in shop.shards])
    return {"order": order["id"], "access_key": row.access_key}


def begin_cash_sale(key: str, item: str = "A") -> BeginStaffOrder:
    """Return the command that hands over one unit, paid in cash at 5.00."""
    return BeginStaffOrder(
        session=None,
        key=key,
        expected_total=None,
        decimals=2,
        choice=Choice(staff=StaffChoice((500,), None, True, "Handed over", False)),
        username=f"~{key}",
        lines=(RequestedLine(item, 1),),
        entry=StaffEntry("operator", "cash", True, prices={item: 500}),
        arguments="hash",
    )


def draft(shop: Any, order: Any, session: str | None = None) -> Any:
    return shop.ask("get_order_copy", session or shop.operator, order=order["id"])


def reread(shop: Any, order: Any) -> Any:
    return shop.staff("get_order", order=order["id"])


def cancel(shop: Any, order: Any) -> Any:
    """Cancel an order, or record its return if it has been shipped."""
    return shop.staff("cancel_order", order=order["id"], returned=True)
