"""The state that each audience gets with an order."""

import msgspec
import pytest

from cartnet.shop.orders import rules
from tests.fake_stripe.server import FakeStripe
from tests.shop.order_table.kinds import KINDS
from tests.shop.order_table.shop import BUYER, EMAIL
from tests.shop.order_table.steps import STEPS
from tests.shop.orders.packing_shop import PackingShop
from tests.shop.orders.state_cases import States
from tests.shop.staff_orders.entries import token

pytestmark = pytest.mark.standard


@pytest.fixture
def shop():
    with FakeStripe() as stripe:
        shop = PackingShop(stripe)
        yield shop
        shop.stop()


def check_out(shop):
    """Order two mugs as Ada, and return the response."""
    shop.ask("add_to_cart", shop.ada, item="mug", quantity=2)
    return shop.ask("checkout", shop.ada, payment_method=shop.method, **BUYER)


def test_each_audience_gets_its_own_state(shop):
    order = check_out(shop)
    unpaid = {"stage": "unpaid", "payment": "awaited", "to_pay": 4500}
    assert order["state"] == unpaid | {"actions": ["pay", "cancel"]}
    assert shop.get(order["id"])["state"] == unpaid | {
        "to_ship": {"mug": 2},
        "actions": ["confirm_payment", "extend_payment", "edit", "cancel"],
    }

    provider = token(shop, "provider", "payments")
    paid = {"order": order["id"], "amount": 4500, "reference": "TX"}
    confirmed = shop.ask("confirm_payment", provider, **paid)
    assert confirmed["state"] == {"stage": "open", "payment": "paid"}

    shop.staff(
        "refund_order", order=order["id"], lines=[{"item": "mug", "quantity": 1}]
    )
    assert shop.ask("get_order", shop.ada, order=order["id"])["state"] == {
        "stage": "open",
        "payment": "paid",
        "to_refund": 2000,
    }
    assert shop.view(order["id"])["state"] == {
        "stage": "open",
        "to_ship": {"mug": 1},
        "actions": ["pack", "ship"],
    }


def test_a_guests_export_has_no_state_for_staff(shop):
    shop.check_out("mug")

    [order] = shop.staff("export_guest", email=EMAIL)["orders"]

    assert order["state"]["actions"] == ["pay", "cancel"]
    assert "to_ship" not in order["state"]


@pytest.mark.parametrize(
    ("call", "args"), [("cancel_order", {}), ("mark_order", {"delivery": "returned"})]
)
def test_nothing_is_owed_on_delivery_for_goods_that_the_shop_has(shop, call, args):
    shop.method = "on_delivery"
    order = shop.check_out("mug")
    assert shop.view(order)["state"]["to_pay"] == 4500

    state = shop.staff(call, order=order, **args)["state"]

    assert state["payment"] == "none"
    assert "to_pay" not in state


@pytest.mark.parametrize(
    ("kind", "link"),
    [
        ("plain", None),
        ("discounted by staff", None),
        ("copy", "copy"),
        ("successor", "replacement"),
        ("free order of an exchange", "exchange"),
    ],
)
def test_link(shop, kind, link):
    assert shop.get(KINDS[kind](shop))["state"].get("link") == link


def test_an_event_has_the_state_just_after_it(shop):
    order = shop.paid()
    STEPS["adding"].take(shop, order)
    shop.staff("mark_order", order=order, delivery="shipped")
    shop.staff("cancel_order", order=order, returned=True)
    shop.run(3)

    states = [e["order"]["state"] for e in shop.staff("list_order_events")["events"]]

    assert [(s["stage"], s.get("has_left"), s.get("link")) for s in states] == [
        ("unpaid", None, None),
        ("open", None, None),
        ("unpaid", None, "addition"),
        ("shipped", True, None),
        ("cancelled", True, None),
    ]


def without_state(value):
    if isinstance(value, list):
        return [without_state(each) for each in value]
    if isinstance(value, dict):
        return {k: without_state(v) for k, v in value.items() if k != "state"}
    return value


def omit_state(shop, monkeypatch):
    """Make the shards respond as those of the previous release do."""

    def strip(response):
        stripped = without_state(msgspec.json.decode(response))
        return msgspec.Raw(msgspec.json.encode(stripped))

    for client in shop.shards.values():

        def call(*args, send=client.call, **named):
            return send(*args, **named).addCallback(strip)

        monkeypatch.setattr(client, "call", call)


def test_the_router_adds_the_state_that_an_older_shard_omits(shop, monkeypatch):
    shop.method = "on_delivery"
    order = check_out(shop)
    named = {"order": order["id"]}
    shop.run(3)

    def read_all():
        return [
            shop.ask("get_order", shop.ada, **named),
            shop.ask("view_order", **named, access_key=order["access_key"]),
            shop.ask("list_orders", shop.ada),
            shop.staff("get_order", **named),
            shop.staff("find_orders"),
            shop.staff("list_order_events"),
            shop.staff("mark_order", **named, delivery="open"),
            shop.ask("get_order", shop.pia, **named),
            shop.ask("find_orders", shop.pia),
            shop.ask("mark_order", shop.pia, **named, delivery="open"),
        ]

    expected = read_all()
    omit_state(shop, monkeypatch)

    assert read_all() == expected


@pytest.mark.parametrize("is_older", [False, True])
def test_a_page_has_room_for_its_states(shop, monkeypatch, is_older):
    ids = [check_out(shop)["id"] for _ in range(2)]
    page = shop.ask("list_orders", shop.ada)["orders"]
    room = len(msgspec.json.encode(without_state(page))) + 10
    if is_older:
        omit_state(shop, monkeypatch)
        monkeypatch.setattr(rules, "page_by_size", list)  # Both fit without it.
    monkeypatch.setattr(rules, "ORDERS_PAGE_BYTES_MAX", room)

    first = shop.ask("list_orders", shop.ada)
    second = shop.ask("list_orders", shop.ada, before=first["next"])

    assert [each["id"] for each in first["orders"]] == ids[1:]
    assert [each["id"] for each in second["orders"]] == ids[:1]


class TestStates(States):
    """Runs the shared cases on SQLite."""
