"""On either engine, an order's state agrees with the SQL, and with the rules."""

from collections import Counter
from contextlib import suppress

import msgspec
from hypothesis import Phase, given
from hypothesis import strategies as st

from cartnet.base.errors import ApiError
from cartnet.shop.orders.results import Order
from cartnet.shop.orders.search.conditions import IS_OWED_ON_DELIVERY
from cartnet.shop.orders.statuses import status_of, status_sql
from cartnet.shop.orders.tables import IS_OWED_ON_INVOICE, IS_UNSHIPPED, UNSHIPPED
from tests import examples
from tests.shop.order_table.kinds import KINDS, TWO_MUGS
from tests.shop.order_table.shop import BUYER, ITEMS
from tests.shop.payments.steps import bank, start_refund
from tests.shop.staff_orders.entries import link


def free_order(shop):
    free = {"discount_percent": "100", "shipping_price": 0}
    method = {"payment_method": shop.method}
    return shop.staff("create_order", **TWO_MUGS, **BUYER, **free, **method)["id"]


STARTS = {
    name: KINDS[name]
    for name in ("plain", "pre-order", "counter sale", "on invoice", "successor")
} | {"exchange": KINDS["free order of an exchange"], "free": free_order}


def one_unit(order):
    """Return one unit that no refund has taken, or none."""
    refunds = order.get("refunds", ())
    gone = sum(line["quantity"] for refund in refunds for line in refund["lines"])
    [line] = order["lines"]
    return [{"item": line["item"], "quantity": 1}] if gone < line["quantity"] else []


def take_action(shop, order, action):
    """Take one of the actions that an order lists."""

    def call(name, **args):
        return shop.staff(name, order=order["id"], **args)

    match action:
        case "confirm_payment":
            call("confirm_payment", amount=order["total"], reference="TX")
        case "extend_payment":
            call("extend_payment", pay_by=order["pay_by"] + 60)
        case "pack" | "unpack" | "ship":
            steps = {"pack": "packed", "unpack": "open", "ship": "shipped"}
            call("mark_order", delivery=steps[action])
        case "edit_tracking":
            call("mark_order", delivery="shipped", tracking="T-2")
        case "edit":
            [line] = order["lines"]
            texts = [{"text": "New", "quantity": 1}]
            call("correct_order", lines=[{"item": line["item"], "texts": texts}])
        case "refund":
            units = one_unit(order)
            call("refund_order", lines=units, amount=0 if units else 1)
        case "exchange":
            plate = [{"item": "plate", "quantity": 1}]
            call("quote_exchange", returned=one_unit(order), lines=plate)
        case _:
            assert action == "cancel"
            call("cancel_order", returned=True)


def disturb(shop, order, event):
    """Let something happen that is no action, if the order's state allows it."""
    named, payment = {"order": order["id"]}, shop.payments.get(order["id"])
    with suppress(ApiError):
        match event:
            case "hold" | "release":
                shop.staff(f"{event}_order", **named)
            case "return":
                shop.staff("mark_order", **named, delivery="returned")
            case "pay":
                shop.pay(order["id"])
            case "debit":
                page = shop.ask("start_payment", **link(shop, {"id": order["id"]}))
                shop.account.pay(page["url"], "sepa_debit")
                shop.deliver()
            case "dispute" if payment and not order.get("disputes"):
                bank(shop, "dispute", payment)
            case "refund at Stripe" if payment and not shop.account.refunded(payment):
                if not order.get("disputes"):
                    start_refund(shop, payment)


EVENTS = ("hold", "release", "return", "pay", "debit", "dispute", "refund at Stripe")


def select(shop, query):
    """Return the rows of a query on all shards, by order id."""
    rows = {}
    for name in shop.shards:

        def read(tables):
            tables.cursor.execute(query(tables) if callable(query) else query)
            return tables.cursor.fetchall()

        rows |= dict(shop.groups[name].query(read))
    return rows


def is_listed_for_refund(order):
    """A free order that was marked as paid and then cancelled has a refund of 0."""
    is_free_and_due = (
        not order.total and order.payment and order.payment.refund == "due"
    )
    return bool(order.state.to_refund or is_free_and_due)


def check_sql(shop, orders):
    """Check that each condition selects exactly the orders whose state says so."""

    def check(condition, is_expected):
        found = select(shop, f"SELECT order_id, 1 FROM orders WHERE {condition}")
        expected = {o.id for o in orders.values() if is_expected(o.state)}
        assert found.keys() == expected, condition
        return len(expected)

    check(IS_UNSHIPPED, lambda s: not s.has_left and s.stage != "cancelled")
    in_packing = f"log_index IN ({' UNION ALL '.join(UNSHIPPED)})"
    check(in_packing, lambda s: s.stage in ("open", "packed"))
    statuses = select(shop, lambda t: f"SELECT order_id, {status_sql(t)} FROM orders")
    assert statuses == {each.id: status_of(each) for each in orders.values()}

    states = [each.state for each in orders.values()]
    on_delivery = [each for each in states if each.payment == "on_delivery"]
    expected = {
        "owed_on_invoice": check(
            IS_OWED_ON_INVOICE, lambda s: s.payment == "on_invoice"
        ),
        "owed_on_delivery": check(
            IS_OWED_ON_DELIVERY, lambda s: s.payment == "on_delivery"
        ),
        "owed_after_shipping": sum(each.has_left for each in on_delivery),
        "unpaid": sum(each.stage == "unpaid" for each in states),
        "packed": sum(each.stage == "packed" for each in states),
        "refunds_due": sum(map(is_listed_for_refund, orders.values())),
    }
    counts = shop.staff("get_order_counts")
    assert {name: counts.get(name, 0) for name in expected} == expected, (
        counts,
        expected,
    )


class States:
    """Subclasses provide the fixture ``shop``, which is a ``TableShop``."""

    def test_state_agrees_with_sql_and_rules(self, shop):
        shop.change(stripe_methods="dashboard")
        shop.staff("change_items", items=[{"ids": [*ITEMS], "stock": 100_000}])
        orders, seen = {}, Counter()

        def refresh(first_number):
            """Read an example's orders again. Those of earlier examples are at rest."""
            numbers = [*range(first_number, first_number + 4)]
            for found in shop.staff("find_orders", numbers=numbers)["orders"]:
                orders[found["id"]] = order = msgspec.convert(found, Order)
                seen.update([order.state.stage, order.state.payment])
            check_sql(shop, orders)

        # The examples share the shop, so a failure cannot be shrunk.
        @examples(150, phases=[Phase.generate])
        @given(
            st.sampled_from(["bank_transfer", "on_delivery", "stripe"]),
            st.sampled_from([*STARTS]),
            st.randoms(use_true_random=True),
        )
        def run(method, start, random):
            shop.method = method
            shop.account.refund_status = "succeeded"
            first_number = len(orders) + 1
            order_id = STARTS[start](shop)
            for _ in range(6):
                refresh(first_number)
                order = shop.get(order_id)
                actions = order["state"].get("actions", [])
                step = random.choice([*actions, *actions, *EVENTS])
                (disturb if step in EVENTS else take_action)(shop, order, step)
                seen[step] += 1
                shop.run(0.5)
            refresh(first_number)

        run()

        assert seen.keys() >= {
            *("unpaid", "open", "packed", "shipped", "returned", "cancelled"),
            *("paid", "awaited", "on_delivery", "on_invoice", "none"),
            *("confirm_payment", "pack", "ship", "edit", "refund", "cancel"),
        }
