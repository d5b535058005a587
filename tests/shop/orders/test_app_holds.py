"""Programs put orders on hold, and they or staff release them."""

import pytest

from cartnet.base.limits import ORDER_CHANGES_MAX
from cartnet.shop.orders.fulfilment import APP_CHANGES_MAX
from tests.shop.books.bookshop import Bookshop
from tests.shop.refusals import refusal

pytestmark = pytest.mark.standard


@pytest.fixture
def shop():
    shop = Bookshop()
    shop.fraud, shop.erp = (
        shop.staff("create_token", name=name, rights=["orders"])["token"]
        for name in ("fraud", "erp")
    )
    yield shop
    shop.stop()


def found(shop, **filters):
    return [each["id"] for each in shop.staff("find_orders", **filters)["orders"]]


def test_order_stays_until_every_hold_is_released(shop):
    own, other = (shop.pay(shop.buy())["id"] for _ in range(2))
    for token in shop.fraud, shop.erp, shop.fraud:
        held = shop.ask("hold_order", token, order=own)
    assert held["held_by"] == ["fraud", "erp"]

    for holder in "fraud", "erp":
        assert found(shop, status="placed", delivery="open") == [other]
        assert found(shop, on_hold=True) == [own]
        assert shop.staff("get_overview")["to_pack"] == 1
        for call, args in (
            ("mark_order", {"delivery": "packed"}),
            ("mark_order", {"delivery": "shipped"}),
            ("ship_order", {}),
            ("ship_order", {"tracking": "A", "complete": False}),
        ):
            assert refusal(shop.staff, call, order=own, **args)[0] == "conflict"
        shop.staff("release_order", order=own, holder=holder)

    assert found(shop, on_hold=True) == []
    changes = shop.staff("ship_order", order=own)["changes"]
    assert [(each["what"], each["note"]) for each in changes[1:]] == [
        *2 * [("held", None)],
        ("released", "fraud"),
        ("released", "erp"),
        ("shipped", None),
    ]


def test_hold_outlasts_the_payment_and_the_key(shop):
    order = shop.buy()
    shop.ask("hold_order", shop.fraud, order=order["id"])
    shop.staff("remove_token", name="fraud")
    assert shop.pay(order)["held_by"] == ["fraud"]
    assert "held_by" not in shop.staff("release_order", order=order["id"])


def test_holder_can_ship_unless_another_holds_too(shop):
    own = shop.pay(shop.buy())["id"]
    for token in shop.fraud, shop.erp:
        shop.ask("hold_order", token, order=own)
    assert refusal(shop.ask, "ship_order", shop.erp, order=own)[0] == "conflict"
    shop.staff("release_order", order=own, holder="fraud")
    tracked = shop.ask("ship_order", shop.erp, order=own, tracking="A", complete=False)
    assert tracked["held_by"] == ["erp"]
    assert "held_by" not in shop.ask("ship_order", shop.erp, order=own)
    assert refusal(shop.ask, "hold_order", shop.erp, order=own)[0] == "conflict"


def test_packed_order_can_be_held_unpacked_and_cancelled(shop):
    own = shop.pay(shop.buy())["id"]
    shop.staff("mark_order", order=own, delivery="packed")
    shop.ask("hold_order", shop.fraud, order=own)
    assert found(shop, on_hold=True) == [own]
    assert shop.staff("mark_order", order=own, delivery="open")["held_by"]
    assert "held_by" not in shop.staff("cancel_order", order=own)
    assert refusal(shop.ask, "hold_order", shop.erp, order=own)[0] == "conflict"


def test_feed_shows_each_hold_but_the_customer_sees_none(shop):
    own = shop.pay(shop.buy())["id"]
    before = shop.ask("get_order", shop.ada, order=own)
    shop.ask("hold_order", shop.fraud, order=own)
    assert "fraud" not in repr(shop.ask("get_order", shop.ada, order=own))
    shop.staff("release_order", order=own)
    shop.run(2)
    seen = shop.ask("get_order", shop.ada, order=own)
    assert seen["changes"] == before["changes"]
    events = shop.staff("list_order_events")["events"]
    assert [each["order"].get("held_by") for each in events[-2:]] == [["fraud"], None]


def test_busy_app_leaves_room_and_a_full_order_can_be_released(shop):
    own = shop.pay(shop.buy())["id"]
    for _ in range(APP_CHANGES_MAX // 2 - 1):
        for call in "hold_order", "release_order":
            shop.ask(call, shop.fraud, order=own)
    shop.ask("hold_order", shop.fraud, order=own)
    assert refusal(shop.ask, "hold_order", shop.erp, order=own)[0] == "too_large"
    for _ in range(ORDER_CHANGES_MAX - APP_CHANGES_MAX):
        shop.staff("note_order", order=own, internal_note="Why?")
    assert "held_by" not in shop.staff("release_order", order=own)


def test_first_key_may_hold_orders(shop):
    shop.staff("create_app_key", name="checker", scope="write", holds=True)
    assert shop.staff("list_apps")["apps"][0]["holds"]
