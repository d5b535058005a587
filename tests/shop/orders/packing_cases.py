"""Tests of a packer's orders and limits that run on both engines."""

from dataclasses import replace

import pytest
from twisted.internet.defer import Deferred

from cartnet.shop.shards.clients import ShardClients
from cartnet.shop.withdrawals.holds_job import HoldsJob
from tests.fake_stripe.server import TEST_KEY
from tests.shop.order_table.kinds import KINDS, TWO_MUGS
from tests.shop.order_table.shop import BUYER, EMAIL, ITEMS
from tests.shop.order_table.steps import STEPS
from tests.shop.orders.packing_shop import PIA
from tests.shop.payments.steps import bank

SHOWN = {
    "": "id number status delivery placed_at test currency decimals contact address"
    " lines total payment_method shipping_method tracking tracking_numbers changes"
    " refunds held_by shipping_holds added_to addition_to additions state",
    "state": "stage has_left payment to_pay to_ship actions",
    "to_ship": " ".join(ITEMS),
    "contact": "name email address phone note",
    "address": "name company line1 line2 city region postcode country",
    "lines": "item name quantity price total texts choice_label preorder_date waiting"
    " amount",  # Only a refund's lines have this field, and it is 0.
    "texts": "text quantity",
    "payment_method": "id",
    "shipping_method": "id name price pickup",
    "changes": "at by what note another_parcel",
    "refunds": "id status at lines amount shipping tax taxes",
    "shipping_holds": "kind level by order number verified",
    "additions": "id number",
}
"""The fields that a packer may get, by the name of the field that contains them."""


def check_fields(value, name=""):
    for each in value if isinstance(value, list) else [value]:
        if isinstance(each, dict):
            assert each.keys() <= set(SHOWN[name].split()), name
            assert not each.get("amount")
            for key, field in each.items():
                check_fields(field, key)


class Packing:
    """Subclasses provide the fixture ``shop``."""

    def test_she_packs_ships_and_corrects_a_tracking_number(self, shop):
        order = shop.paid()
        assert shop.mark(order, "packed") == shop.mark(order, "open") == "ok"
        assert shop.mark(order, "returned") == "forbidden"
        assert shop.mark(order, "packed", note="Hello") == "forbidden"
        assert shop.mark(order, "packed", internal_note="Hello") == "forbidden"
        assert shop.attempt("ship_order", order=order, tracking="T-1") == "ok"
        assert shop.mark(order, "shipped", tracking="T-2") == "ok"
        assert shop.mark(order, "shipped", tracking="T-3", another_parcel=True) == "ok"
        for delivery in ("open", "packed", "returned"):
            assert shop.mark(order, delivery) == "forbidden"

        shipped = shop.get(order)
        assert shipped["tracking_numbers"] == ["T-2", "T-3"]
        assert shipped["changes"][-1]["by"] == "pia"

    def test_she_finds_only_her_orders(self, shop):
        unpaid, cancelled, returned = shop.check_out("mug"), shop.paid(), shop.paid()
        handed_over = KINDS["counter sale"](shop)
        shop.staff("mark_order", order=handed_over, delivery="shipped", tracking="T-1")
        shop.staff("cancel_order", order=cancelled)
        shop.staff("mark_order", order=returned, delivery="returned")
        to_pack, packed, shipped = shop.paid(), shop.paid(), shop.paid()
        held = shop.check_out("vase")
        shop.mark(packed, "packed")
        shop.mark(shipped, "shipped")

        hers = {to_pack, packed, shipped, held}
        assert shop.found() == shop.found(text=EMAIL) == shop.found(text="Ada") == hers
        assert shop.found(on_hold=True) == shop.found(status="unpaid") == {held}
        assert shop.found(status="placed", delivery="open") == {to_pack}
        assert shop.ask("find_orders", shop.pia, limit=4)["next"] is None
        counts = shop.ask("get_order_counts", shop.pia)
        assert [name for name in counts if counts[name]] == [
            "to_pack",
            "packed",
            "on_hold",
        ]
        for order in (unpaid, cancelled, returned, handed_over):
            shop.check_hidden(order)

    def test_only_a_new_shipment_renews_her_week(self, shop):
        order = shop.paid()
        first = {"order": order, "tracking": "T-1", "key": "first"}
        assert shop.attempt("ship_order", shop.token, **first) == "ok"
        shop.wait_days(6)
        assert shop.mark(order, "shipped", tracking="T-2", session=shop.token) == "ok"
        shop.skip(86_400 - 600)
        assert shop.found() == {order}
        shop.wait_days(0.01)
        shop.pia = shop.ask("login", **PIA)["session"]
        shop.check_hidden(order)
        assert shop.attempt("ship_order", shop.token, **first) == "not_found"

        shop.staff("mark_order", order=order, delivery="open")
        shop.staff("mark_order", order=order, delivery="shipped")
        assert shop.found() == {order}

    def test_she_reads_an_unpaid_addition_while_its_parcel_waits(self, shop):
        order = shop.paid()
        STEPS["adding"].take(shop, order)
        [addition] = [each["id"] for each in shop.view(order)["additions"]]
        assert shop.view(addition)["added_to"] == order
        assert shop.mark(addition, "packed") == "not_found"

        assert shop.mark(order, "shipped") == "ok"
        shop.check_hidden(addition)

    @pytest.mark.parametrize(
        "kind",
        ["holder", "preorder", "refunded", "withdrawal", "test_payment", "disputed"],
    )
    def test_she_passes_no_hold(self, shop, kind):
        if kind in ("test_payment", "disputed"):
            shop.method = "stripe"
        if kind == "test_payment":
            shop.use_key(TEST_KEY)
        order = shop.paid("vase" if kind == "preorder" else "mug")
        match kind:
            case "holder":  # She placed this hold before she became a packer.
                shop.staff("put_staff", user="pia", rights=["orders"])
                shop.ask("hold_order", shop.pia, order=order)
                shop.staff("put_staff", user="pia", rights=["packing"])
            case "refunded":
                shop.staff("refund_order", order=order, **TWO_MUGS)
            case "withdrawal":
                STEPS["withdrawing"].take(shop, order)
                shop.run(5)
                shards = ShardClients(shop.topology, shop.clients)
                job = HoldsJob(replace(shop.job_context(), shards=shards))
                shop.wait(Deferred.fromCoroutine(job.run_pass()))
            case "disputed":
                bank(shop, "dispute", shop.payments[order])
        shop.run(5)

        before = shop.get(order)
        assert kind in [each["kind"] for each in shop.view(order)["shipping_holds"]]
        check_fields(shop.view(order))
        for session in (shop.pia, shop.token):
            assert shop.attempt("ship_order", session, order=order) == "held"
            for delivery in ("packed", "shipped"):
                assert shop.mark(order, delivery, session=session) == "held"
        assert shop.get(order) == before

    def test_she_collects_only_what_is_due_on_delivery(self, shop):
        invoiced = shop.enter(TWO_MUGS | BUYER, invoice_days=14)
        shop.method = "on_delivery"
        due, settled = shop.check_out("mug"), shop.paid()

        assert shop.view(due)["total"] == shop.get(due)["total"]
        assert shop.view(due)["payment_method"] == {"id": "on_delivery"}
        for order in (invoiced, settled):
            assert shop.view(order)["total"] is None
            assert "payment_method" not in shop.view(order)
        check_fields(shop.ask("ship_order", shop.pia, order=invoiced))
        assert shop.get(invoiced)["due_at"]
