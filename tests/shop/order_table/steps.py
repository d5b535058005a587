"""The things that can happen to an order next."""

from collections.abc import Callable
from typing import NamedTuple

from tests.shop.books.bookshop import ADDRESS
from tests.shop.order_table.shop import BUYER, EMAIL, WAYS, TableShop
from tests.shop.payments.steps import bank

STEPS = {}

NEW_TEXT = "Anno 1950"


class CannotOccur(Exception):
    """There is no way even to attempt a step on an order."""


class Step(NamedTuple):
    """A step.

    :ivar prepare: Brings the order to the state in which the step usually happens.
    :ivar ways: The ways to pay that are tried. One is enough unless money moves.
    """

    take: Callable[[TableShop, str], object]
    prepare: Callable[[TableShop, str], object]
    ways: tuple[str, ...]


def step(name, prepare=lambda shop, order: None, ways=("transfer",)):
    def register(take):
        STEPS[name] = Step(take, prepare, tuple(ways))
        return take

    return register


def first_line(shop, order):
    return shop.get(order)["lines"][0]


@step("paying", ways=WAYS)
def pay(shop, order):
    """A late transfer names the order that was replaced, and not its successor."""
    entry = shop.get(order).get("staff_entry", {})
    is_late = entry.get("replaces") and entry.get("paid_by")
    shop.pay(entry["copied_from"] if is_late else order)


@step("expiring", ways=WAYS)
def expire(shop, order):
    shop.wait_days(15)


@step("packing", TableShop.make_payable)
def pack(shop, order):
    shop.staff("mark_order", order=order, delivery="packed")


@step("shipping", TableShop.make_payable, WAYS)
def ship(shop, order):
    shop.staff("ship_order", order=order, tracking="T-1")


@step("correcting", TableShop.make_payable)
def correct(shop, order):
    """Correct the text if there is one, and otherwise the street."""
    if (line := first_line(shop, order)).get("texts"):
        texts = [{"text": NEW_TEXT, "quantity": line["quantity"]}]
        change = {"lines": [{"item": line["item"], "texts": texts}]}
    else:
        change = {"address": ADDRESS | {"line1": "Hauptstr. 2"}}
    shop.staff("correct_order", order=order, **change)


@step("swapping", TableShop.make_payable, WAYS)
def swap(shop, order):
    """Swap a unit for a plate, which has the same price."""
    unit = {"item": first_line(shop, order)["item"], "quantity": 1, "to": "plate"}
    shop.staff("swap_items", order=order, swaps=[unit])


@step("refunding", TableShop.make_payable, WAYS)
def refund(shop, order):
    """Refund each unit by itself, and the shipping with the last one."""
    line, has_shipping = first_line(shop, order), bool(shop.get(order).get("shipping"))
    unit = [{"item": line["item"], "quantity": 1}]
    for units_left in reversed(range(line["quantity"])):
        shipping = has_shipping and not units_left
        shop.staff("refund_order", order=order, lines=unit, shipping=shipping)
        shop.run(3)


@step("returning", TableShop.make_shipped, WAYS)
@step("cancelling", TableShop.make_payable, WAYS)
def cancel(shop, order):
    shop.staff("cancel_order", order=order, returned=True)


@step("exchanging", TableShop.make_shipped)
def exchange(shop, order):
    """Exchange a unit for an engraved ring, which has the same price."""
    returned = [{"item": first_line(shop, order)["item"], "quantity": 1}]
    ring = {"item": "ring", "quantity": 1, "texts": [{"text": NEW_TEXT, "quantity": 1}]}
    quote = shop.staff("quote_exchange", order=order, returned=returned, lines=[ring])
    shop.enter(quote["arguments"] | {"any_shipping": True})


@step("copying", TableShop.make_payable)
def copy(shop, order):
    arguments = shop.staff("get_order_copy", order=order)["arguments"]
    if arguments.get("handed_over"):
        total = shop.get(order)["total"]
        arguments |= {"paid": {"by": "cash"}, "expected_total": total}
    shop.enter(arguments)


@step("adding", TableShop.make_payable)
def add(shop, order):
    """Add a sofa by the order's own method, and waive the shipping as the page does."""
    draft = shop.staff("get_order_copy", order=order)["arguments"]
    shipping = {"shipping_method": draft.get("shipping_method"), "shipping_price": 0}
    link = {"copied_from": order, "ships_with": order, "any_shipping": True}
    shop.enter({"lines": [{"item": "sofa", "quantity": 1}]} | BUYER | shipping | link)


@step("withdrawing", TableShop.make_payable)
def withdraw(shop, order):
    number = str(shop.get(order)["number"])
    shop.ask("withdraw", name="Ada", email=EMAIL, contract=number)


@step("a dispute", TableShop.make_payable, ["card"])
def lose_dispute(shop, order):
    if order not in shop.payments:
        raise CannotOccur
    bank(shop, "dispute", shop.payments[order])
    bank(shop, "lose_dispute", shop.payments[order])


def ship_all(shop, order):
    for each in shop.staff("find_orders")["orders"]:
        if each["status"] != "cancelled":
            shop.make_shipped(each["id"])


@step("erasure", ship_all)
def erase(shop, order):
    if shop.get(order).get("contact", {}).get("email"):
        shop.staff("erase_guest", email=EMAIL)
    else:
        shop.staff("erase_order", order=order)
