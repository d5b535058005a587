"""Random changes to an order, and a check of the SQL for lists, for both engines."""

from typing import get_args

from msgspec.structs import replace

from cartnet.shop.order_lists.calls import OrderKeysArgs
from cartnet.shop.order_lists.queries import list_keys
from cartnet.shop.orders import commands, rules
from cartnet.shop.orders.holds.kinds import holds_of
from cartnet.shop.orders.search import finder
from cartnet.shop.orders.search.criteria import OrderFilter
from cartnet.shop.orders.statuses import Status, status_of
from cartnet.shop.orders.views import for_staff
from cartnet.shop.payments.commands import OpenPaymentSession, UpdateClearing
from cartnet.shop.refunds.commands import RefundOrder, UpdateDispute, UpdateShippingHold

LISTED_KINDS = ("holder", "preorder", "refunding", "disputed", "refunded")


def random_changes(random, order, total):
    def staff(command, *args, **named):
        return command(None, None, order, *args, by="boss", **named)

    session = random.choice(["cs_test_1", "cs_live_1"])
    stripe = {"provider": "stripe", "livemode": random.choice([None, True, False])}
    start = [
        OpenPaymentSession(order, 1, session, "url", 1),
        UpdateClearing(order, session),
        UpdateClearing(order, session, True),
    ]
    pay = staff(commands.ConfirmPayment, total, "pi", **random.choice([{}, stripe]))
    later = [
        pay,
        staff(commands.ShipOrder, "A1"),
        staff(commands.AnnotateOrder, "Seen", (("erp", "1"),)),
        staff(commands.MarkOrder, random.choice(["packed", "returned"])),
        staff(commands.CancelOrder, restock=False),
        staff(commands.ConfirmRefund),
        staff(RefundOrder, amount=random.choice([1, total])),
        UpdateDispute(order, "du", total, random.choice(["open", "won", "lost"])),
        UpdateShippingHold(order, True),
        commands.HoldOrder(None, None, order, "fraud"),
        staff(commands.ReleaseOrder),
    ]
    paid = [pay] if random.random() < 0.8 else []
    held = [commands.HoldOrder(None, None, order, "erp")] * (random.random() < 0.2)
    return [
        *start[: random.randrange(4)],
        *held,
        *paid,
        *random.sample(later, len(later)),
    ]


def checked_status(tables, order_id):
    """Return an order's status, having checked that searches agree with it."""
    order = rules.find(tables, None, order_id)
    own = (order.number,)
    (listed,) = finder.find(tables, OrderFilter(numbers=own), now=0).orders
    assert listed == for_staff(replace(order, shipping_holds=holds_of(order)))
    is_held = any(each.kind in LISTED_KINDS for each in listed.shipping_holds)
    is_open = order.status != "cancelled" and order.delivery in ("open", "packed")
    held = finder.find(tables, OrderFilter(numbers=own, on_hold=True), now=0).orders
    assert bool(held) == (is_held and is_open), order
    found = [
        status
        for status in get_args(Status)
        if list_keys(tables, OrderKeysArgs((status,), own)).total
    ]
    assert found == [status_of(order)], order
    listed = list_keys(tables, OrderKeysArgs(tuple(found), count=100)).keys
    assert order.number in [number for _, number in listed], order
    return found[0]
