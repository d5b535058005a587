"""Every way out of the shop gives the same answer for each kind of hold."""

import pytest

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.shop.orders.holds.kinds import KINDS, holds_of
from cartnet.shop.orders.results import Order, ShippingHold
from cartnet.web.files.shipment_orders import reason_not_to_ship
from tests.shop.holds import cases
from tests.shop.holds.conftest import MemoryHoldsShop

pytestmark = pytest.mark.standard


def test_every_kind_has_a_case():
    crossed = {result.holds.split(" ")[0] for _, result in cases.CASES.values()}

    # The next test has the pending order, which no call can leave in that state.
    assert crossed - {""} | {"pending"} == {kind.name for kind in KINDS}


def test_pending_order_is_blocked():
    order = Order("a-1", "pending", (), None, None)

    assert holds_of(order) == (ShippingHold("pending", "blocked"),)
    assert reason_not_to_ship(order)


def test_files_name_a_kind_from_a_later_release():
    holds = (ShippingHold("customs", "manual"),)
    order = Order("a-1", "placed", (), None, None, shipping_holds=holds)

    assert reason_not_to_ship(order) == "The order is on hold (customs)."


def test_every_case(shop):
    for name in cases.CASES:
        shop.do(cases.check_case(shop, name))


def test_most_severe_hold_comes_first_and_customers_see_none(shop):
    async def check():
        guest = (await shop.ask("create_guest", None))["session"]
        await shop.ask("add_to_cart", guest, item="vase", quantity=1)
        order = await shop.ask("checkout", guest, **cases.BUYER)
        await shop.withdraw(order["id"])
        await shop.staff("hold_order", order=order["id"])
        await shop.run_job()

        assert (await shop.get(order["id"]))["shipping_holds"] == [
            {"kind": "unpaid", "level": "blocked"},
            {"kind": "holder", "level": "blocked", "by": "operator"},
            {"kind": "preorder", "level": "blocked", "by": "vase"},
            {
                "kind": "withdrawal",
                "level": "manual",
                "order": order["id"],
                "verified": True,
            },
        ]
        link = {"order": order["id"], "access_key": order["access_key"]}
        for shown in (
            await shop.ask("get_order", guest, order=order["id"]),
            await shop.ask("view_order", None, **link),
            *(await shop.ask("list_orders", guest))["orders"],
        ):
            assert "shipping_holds" not in shown

    shop.do(check())


def test_review_warns_only_of_older_orders_and_only_until_it_ends(shop):
    async def check():
        older = await shop.paid()
        began_at = (await shop.get(older))["placed_at"] + 1
        await shop.review_restore(began_at)
        newer = await shop.paid()
        assert (await shop.get(older))["shipping_holds"]
        assert not (await shop.get(newer))["shipping_holds"]

        await shop.review_restore(began_at, is_finished=True)

        assert not (await shop.get(older))["shipping_holds"]

    shop.do(check())


def test_earlier_format_version_refuses_only_what_it_did():
    shop = MemoryHoldsShop(version=versions.V12)

    async def check():
        await shop.open()
        whole = await cases.refund(shop, lines=cases.MUG, shipping=True)
        with pytest.raises(ApiError, match="must not be shipped"):
            await shop.ask("ship_order", shop.app, order=whole)
        goods = await cases.refund(shop, lines=cases.MUG)
        shipped = await shop.ask("ship_order", shop.app, order=goods)
        assert shipped["delivery"] == "shipped"

    shop.do(check())
    shop.market.stop()
