"""Crosses every kind of hold with every way out of the shop, for both engines."""

from itertools import count
from typing import NamedTuple, get_args

import msgspec
import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.orders.results import Order
from cartnet.shop.orders.statuses import Status
from cartnet.shop.product_ids.calls import ProductIds
from cartnet.shop.settings.model import Settings
from cartnet.web.files.shipment_orders import reason_not_to_ship
from cartnet.web.woocommerce.order_body import order_body
from cartnet.web.woocommerce.wire import Site
from tests.shop.books.bookshop import ADDRESS, GERMANY

EMAIL = "ada@example.com"
BUYER = {"address": ADDRESS, "contact": {"email": EMAIL}}
MUG = [{"item": "mug", "quantity": 1}]


class HoldsShop:
    """The steps of the cases. A subclass connects them to an engine.

    A mug costs 20.00, and its postage 5.00.
    """

    def __init__(self):
        self._statements = count(1)

    async def ask(self, call, session, **args):
        raise NotImplementedError

    async def staff(self, call, **args):
        raise NotImplementedError

    async def tell_shard(self, shard, call, **args):
        raise NotImplementedError

    async def run_job(self):
        """Run one pass of the job for holds."""
        raise NotImplementedError

    async def pause(self):
        """Let a moment pass."""
        raise NotImplementedError

    async def open(self):
        parcel = {"id": "parcel", "name": "Parcel", "price": 500, "countries": ["*"]}
        await self.change_settings(**GERMANY | {"shipping_methods": [parcel]})
        for item, more in ("mug", {}), ("vase", {"preorder_date": "2099-03-01"}):
            await self.staff(
                "put_item", item=item, name=item, price=2000, stock=99, **more
            )
        created = await self.staff("create_token", name="erp", rights=["orders"])
        self.app = created["token"]

    async def change_settings(self, **changes):
        version = (await self.staff("get_settings"))["version"]
        await self.staff("change_settings", expected_version=version, **changes)

    async def buy(self, item="mug", quantity=1):
        guest = (await self.ask("create_guest", None))["session"]
        await self.ask("add_to_cart", guest, item=item, quantity=quantity)
        return (await self.ask("checkout", guest, **BUYER))["id"]

    async def get(self, order):
        return await self.staff("get_order", order=order)

    async def paid(self, item="mug", quantity=1, **payment):
        order = await self.buy(item, quantity)
        total = (await self.get(order))["total"]
        paid = {"amount": total, "reference": "ref", "by": "bank", **payment}
        await self.tell_own_shard(order, "confirm_payment", **paid)
        return order

    async def shipped(self):
        order = await self.paid()
        await self.staff("mark_order", order=order, delivery="shipped")
        return order

    async def exchange(self, original):
        units = {"returned": MUG, "lines": MUG}
        quote = await self.staff("quote_exchange", order=original, **units)
        return (await self.staff("create_order", **quote["arguments"]))["id"]

    async def add_to(self, original):
        """Add a mug that is paid in cash, and return the addition's id."""
        link = {"copied_from": original, "ships_with": original, "shipping_price": 0}
        paid = {"paid": {"by": "cash"}, "expected_total": 2000}
        order = await self.staff("create_order", lines=MUG, **BUYER, **link, **paid)
        return order["id"]

    async def tell_own_shard(self, order, call, **args):
        for shard in "s1", "s2":
            try:
                await self.tell_shard(shard, "get_order", order=order)
            except ApiError:
                continue
            await self.tell_shard(shard, call, order=order, **args)

    async def withdraw(self, order, *, verified=True, shard="s2"):
        """Store a statement and its match, and return its id."""
        name = f"{next(self._statements):016x}"
        email = EMAIL if verified else "eve@example.com"
        sender = {"name": "Ada", "email": email, "mailbox": name, "is_held_back": True}
        statement = {"withdrawal": name, "contract": "a mug", "order": order}
        await self.tell_shard(shard, "store_withdrawal", **sender, **statement)
        match = {"order": order, "number": None, "verified": verified}
        done = {"withdrawal": name, "task": "match", "outcome": {"match": match}}
        await self.tell_shard(shard, "finish_withdrawal_task", **done)
        return name

    async def review_restore(self, began_at, *, is_finished=False):
        review = {
            "began_at": began_at,
            "ends_at": 2**40,
            "is_finished": int(is_finished),
        }
        for shard in "s1", "s2":
            await self.tell_shard(shard, "follow_restore_review", review=review)


class Result(NamedTuple):
    """The answer of each way out.

    :ivar holds: The kind and level of each hold.
    :ivar listed: The list of the operator's page that has the order, if any.
    :ivar status: The status for apps.
    :ivar files: ``take``, ``skip``, or ``warn`` if only ``skip_warnings`` skips it.
    :ivar by_staff: ``ok``, or a part of the refusal of ``mark_order``.
    :ivar by_app: The same for ``ship_order``.
    """

    holds: str
    listed: str | None
    status: str
    files: str
    by_staff: str
    by_app: str


CASES = {}


def case(*result):
    return lambda make: CASES.setdefault(make.__name__, (make, Result(*result)))


READY = "", "to_pack", "processing", "take", "ok", "ok"
MANUAL = "on_hold", "on-hold", "skip", "ok"
REFUNDED = "refunded manual", *MANUAL, "must not be shipped"


@case(*READY)
async def paid(shop):
    return await shop.paid()


@case("unpaid blocked", None, "on-hold", "skip", "not paid", "not paid")
async def unpaid(shop):
    return await shop.buy()


@case("cancelled blocked", None, "cancelled", "skip", "cancelled", "cancelled")
async def cancelled(shop):
    order = await shop.paid()
    await shop.staff("cancel_order", order=order)
    return order


@case("holder blocked", "on_hold", "on-hold", "skip", "by operator", "by operator")
async def held_by_another(shop):
    order = await shop.paid()
    await shop.staff("hold_order", order=order)
    return order


@case("holder blocked", "on_hold", "on-hold", "skip", "by erp", "ok")
async def held_by_the_app_itself(shop):
    order = await shop.paid()
    await shop.ask("hold_order", shop.app, order=order)
    return order


@case("preorder blocked", "on_hold", "on-hold", "skip", "vase", "vase")
async def preordered(shop):
    return await shop.paid("vase")


@case("refunding blocked", "on_hold", "on-hold", "skip", "Stripe is", "must not be")
async def refunding(shop):
    order = await shop.paid(provider="stripe", livemode=True)
    await shop.tell_own_shard(order, "update_shipping_hold", is_refunding=True)
    return order


@case("returned manual", None, "cancelled", "skip", "ok", "cancelled")
async def returned(shop):
    order = await shop.shipped()
    await shop.staff("mark_order", order=order, delivery="returned")
    return order


@case("disputed manual", *MANUAL, "must not be shipped")
async def disputed(shop):
    order = await shop.paid(provider="stripe", livemode=True)
    dispute = {"dispute": "du_1", "amount": 2500, "status": "open"}
    await shop.tell_own_shard(order, "update_dispute", **dispute)
    return order


@case("test_payment manual", "to_pack", "on-hold", "skip", "ok", "must not be shipped")
async def paid_in_test_mode(shop):
    return await shop.paid(provider="stripe", livemode=False)


async def refund(shop, quantity=1, **parts):
    order = await shop.paid(quantity=quantity)
    await shop.staff("refund_order", order=order, **parts)
    return order


@case(*REFUNDED)
async def wholly_refunded(shop):
    return await refund(shop, lines=MUG, shipping=True)


@case(*REFUNDED)
async def refunded_except_the_postage(shop):
    return await refund(shop, lines=MUG)


@case(*REFUNDED)
async def refunded_except_a_fee(shop):
    return await refund(shop, lines=MUG, shipping=True, fee=1500)


@case(*REFUNDED)
async def refunded_as_an_amount(shop):
    return await refund(shop, amount=2000)


@case(*READY)
async def refunded_the_postage_and_almost_all_else(shop):
    return await refund(shop, shipping=True, amount=1999)


@case(*READY)
async def refunded_the_postage_of_cheap_goods_as_an_amount(shop):
    await shop.staff("put_item", item="pin", name="pin", price=300, stock=1)
    await shop.staff(
        "refund_order", order=(order := await shop.paid("pin")), amount=500
    )
    return order


@case(*READY)
async def refunded_one_of_two(shop):
    return await refund(shop, 2, lines=MUG, shipping=True)


@case(*READY)
async def exchanged(shop):
    return await shop.exchange(await shop.shipped())


@case("exchange manual", *MANUAL, "This exchange")
async def exchanged_and_refunded(shop):
    free = await shop.exchange(original := await shop.shipped())
    await shop.staff("cancel_order", order=original, returned=True)
    return free


@case("withdrawal warning", "to_pack", "processing", "take", "ok", "ok")
async def named_by_a_stranger(shop):
    await shop.change_settings(withdrawal_holds=True)
    await shop.withdraw(order := await shop.paid(), verified=False)
    return order


@case("withdrawal warning", "to_pack", "processing", "warn", "ok", "ok")
async def withdrawn_without_the_setting(shop):
    await shop.change_settings(withdrawal_holds=False)
    await shop.withdraw(order := await shop.paid())
    return order


@case("withdrawal manual", *MANUAL, "has withdrawn")
async def withdrawn(shop):
    await shop.change_settings(withdrawal_holds=True)
    await shop.withdraw(order := await shop.paid())
    return order


@case("withdrawal manual", *MANUAL, "has withdrawn")
async def withdrawn_and_exchanged_twice(shop):
    await shop.change_settings(withdrawal_holds=True)
    await shop.withdraw(original := await shop.shipped())
    first = await shop.exchange(original)
    await shop.staff("mark_order", order=first, delivery="shipped")
    return await shop.exchange(first)


@case("withdrawal manual", *MANUAL, "has withdrawn")
async def withdrawn_and_replaced(shop):
    await shop.change_settings(withdrawal_holds=True)
    await shop.withdraw(original := await shop.buy())
    await shop.staff("cancel_order", order=original)
    draft = (await shop.staff("get_order_copy", order=original))["arguments"]
    draft.pop("payment_method", None)
    paid = {"paid": {"by": "cash"}, "expected_total": 2500}
    return (await shop.staff("create_order", **draft | paid))["id"]


@case(*READY)
async def plain_copy_of_a_withdrawn_order(shop):
    await shop.change_settings(withdrawal_holds=True)
    await shop.withdraw(original := await shop.shipped())
    draft = (await shop.staff("get_order_copy", order=original))["arguments"]
    draft.pop("payment_method", None)
    paid = {"paid": {"by": "cash"}, "expected_total": 2500}
    return (await shop.staff("create_order", **draft | paid))["id"]


@case("original_disputed warning", "to_pack", "processing", "warn", "ok", "ok")
async def exchanged_and_disputed(shop):
    original = await shop.paid(provider="stripe", livemode=True)
    await shop.staff("mark_order", order=original, delivery="shipped")
    free = await shop.exchange(original)
    dispute = {"dispute": "du_2", "amount": 2500, "status": "open"}
    await shop.tell_own_shard(original, "update_dispute", **dispute)
    return free


@case("ships_with warning", "to_pack", "processing", "take", "ok", "ok")
async def added_to(shop):
    await shop.add_to(original := await shop.paid())
    return original


@case("ships_with warning", "to_pack", "processing", "take", "ok", "ok")
async def addition(shop):
    return await shop.add_to(await shop.paid())


@case(*READY)
async def addition_to_an_order_that_has_left(shop):
    order = await shop.add_to(original := await shop.paid())
    await shop.staff("mark_order", order=original, delivery="shipped")
    return order


@case("restored warning", "to_pack", "processing", "warn", "ok", "ok")
async def restored(shop):
    """It comes last, because its review covers all other orders too."""
    order = await shop.paid()
    await shop.review_restore((await shop.get(order))["placed_at"] + 1)
    return order


async def check_case(shop, name):
    make, expected = CASES[name]
    order_id = await make(shop)
    await shop.run_job()
    await shop.run_job()  # An exchange is announced after its original is flagged.
    read = await shop.get(order_id)
    order = msgspec.convert(read, Order)

    holds = ", ".join(f"{each.kind} {each.level}" for each in order.shipping_holds)
    assert holds == expected.holds, name
    if holds in ("exchange manual", "withdrawal manual"):  # Nothing else tells apps.
        last = order.changes[-1]
        assert (last.what, last.by, last.note) == ("held", None, holds.split()[0]), name
    assert await _list_of(shop, read) == expected.listed, name
    await _check_apps(shop, order, expected.status)
    is_skipped = [
        bool(reason_not_to_ship(order, skip_warnings=s)) for s in (False, True)
    ]
    assert ["take", "warn", "skip"][sum(is_skipped)] == expected.files, name

    packing = shop.staff("mark_order", order=order_id, delivery="packed")
    await _check_outcome(packing, expected.by_staff)
    if expected.by_staff == "ok":
        await shop.staff("mark_order", order=order_id, delivery=order.delivery)
    shipping = shop.ask("ship_order", shop.app, order=order_id)
    await _check_outcome(shipping, expected.by_app)
    if expected.by_app != "ok":
        marking = shop.ask("mark_order", shop.app, order=order_id, delivery="shipped")
        is_manual = expected.by_staff == "ok"
        await _check_outcome(
            marking, expected.by_app if is_manual else expected.by_staff
        )
    if "ok" in (expected.by_staff, expected.by_app):
        await shop.staff("mark_order", order=order_id, delivery="shipped")
        assert (await shop.get(order_id))["shipping_holds"] == [], name


async def _check_outcome(call, expected):
    if expected == "ok":
        assert "shipping_holds" not in await call
        return
    with pytest.raises(ApiError, match=expected) as refused:
        await call
    assert refused.value.code == "conflict"


async def _list_of(shop, read):
    """Return the list that has an order, having checked the lists' counts."""
    counts, found = await shop.staff("get_order_counts"), []
    for name, filters in (
        ("to_pack", {"status": "placed", "delivery": "open"}),
        ("on_hold", {"on_hold": True}),
    ):
        orders = (await shop.staff("find_orders", **filters))["orders"]
        assert counts[name] == len(orders), name
        for each in [each for each in orders if each["id"] == read["id"]]:
            assert each["shipping_holds"] == read["shipping_holds"]
            found.append(name)
    assert len(found) <= 1
    return found[0] if found else None


async def _check_apps(shop, order, status):
    """Check a response for apps, their lists, and the order's last webhook."""
    ids = {line.item: ProductIds(1, 0) for line in order.lines}
    kinds = ", ".join(each.kind for each in order.shipping_holds) or None
    for shown in order, await _last_event(shop, order.id):
        body = order_body(shown, ids, Site("https://shop.example", Settings()))
        meta = {each["key"]: each["value"] for each in body["meta_data"]}
        assert (body["status"], meta.get("shipping_holds")) == (status, kinds)
    for each in get_args(Status):
        page = await shop.staff("page_orders", statuses=[each], limit=100)
        assert (order.number in page["numbers"]) == (each == status), each


async def _last_event(shop, order_id):
    """Wait until the feed has all of an order's events, and return the last one."""
    changes, args, last = len((await shop.get(order_id))["changes"]), {}, None
    while last is None or len(last["changes"]) < changes:
        for event in (await shop.staff("list_order_events", **args))["events"]:
            args = {"after": event["cursor"]}
            last = event["order"] if event["order"]["id"] == order_id else last
        await shop.pause()
    return msgspec.convert(last, Order)
