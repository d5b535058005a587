"""The orders that a packer reads and changes, and the parts of them that she sees."""

import json

import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.orders.calls import FindOrders
from cartnet.shop.sessions.users import RIGHTS
from tests.fake_stripe.server import FakeStripe
from tests.shop.order_table.kinds import KINDS, TWO_MUGS, exchange
from tests.shop.order_table.shop import EMAIL, REFERENCE
from tests.shop.order_table.steps import STEPS
from tests.shop.orders.packing_cases import Packing, check_fields
from tests.shop.orders.packing_shop import PackingShop
from tests.shop.staff_orders.entries import token

pytestmark = pytest.mark.standard


@pytest.fixture
def shop():
    with FakeStripe() as stripe:
        shop = PackingShop(stripe)
        yield shop
        shop.stop()


def test_she_is_told_not_to_ship_an_order_that_has_gone(shop):
    """The same words answer an unknown id, so they reveal nothing."""
    order = shop.paid()
    shop.mark(order, "packed")
    shop.staff("cancel_order", order=order)

    for call in ("get_order", "ship_order"):
        for name in (order, f"{order}0", "unknown"):
            with pytest.raises(ApiError, match="may have been cancelled"):
                shop.ask(call, shop.pia, order=name)


@pytest.mark.parametrize("kind", KINDS)
def test_she_gets_only_the_listed_fields(shop, kind):
    order = KINDS[kind](shop)
    shop.make_payable(order)
    shop.staff("note_order", order=order, internal_note="SECRET")
    shop.staff("annotate_order", order=order, meta=[["key", '"SECRET"']])
    responses = shop.ask("find_orders", shop.pia)["orders"]
    outcome = shop.attempt("ship_order", order=order)
    assert outcome == {"pre-order": "held", "counter sale": "not_found"}.get(kind, "ok")
    if outcome == "ok":
        shop.staff("mark_order", order=order, delivery="shipped", note="SECRET")
        shipped = [
            shop.view(order),
            shop.ask("ship_order", shop.pia, order=order),
            shop.ask("mark_order", shop.token, order=order, delivery="shipped"),
        ]
        assert not any(line["price"] for each in shipped for line in each["lines"])
        responses += shipped

    check_fields(responses)
    for text in ("SECRET", REFERENCE, "operator"):
        assert text not in json.dumps(responses)
    assert not any(each["total"] for each in responses)


def test_she_sees_which_units_are_refunded(shop):
    order = shop.paid()
    shop.staff("refund_order", order=order, lines=[{"item": "mug", "quantity": 1}])
    shop.staff("refund_order", order=order, amount=100)

    [refund] = shop.view(order)["refunds"]
    assert refund["lines"] == [{"item": "mug", "quantity": 1, "amount": 0}]
    check_fields(shop.view(order))


def test_she_hands_over_a_pickup_with_a_choice(shop):
    counter = {"id": "shop", "name": "Shop", "price": 0, "pickup": True}
    shop.change(shipping_methods=[counter | {"countries": ["*"]}])
    grind = {"label": "Grind", "choices": ["Whole", "Fine"]}
    shop.staff("put_item", item="tea", name="Tea", price=900, stock=5, text_field=grind)
    shop.method = "on_delivery"
    order = shop.check_out("tea", text="Fine")

    hers = shop.view(order)
    [line] = hers["lines"]
    assert line["choice_label"] == "Grind"
    assert line["texts"] == [{"text": "Fine", "quantity": 2}]
    assert hers["shipping_method"]["pickup"]
    assert hers["total"] == 1800
    assert shop.mark(order, "packed") == shop.mark(order, "shipped") == "ok"
    owed = shop.staff("find_orders", owed_on_delivery=True)["orders"]
    assert [each["id"] for each in owed] == [order]


def test_she_ships_a_preorder_once_it_has_arrived(shop):
    order = shop.paid("vase")
    assert shop.found(status="placed", delivery="open") == set()
    shop.staff("change_items", items=[{"ids": ["vase"], "preorder_date": ""}])
    shop.staff("release_preorders", item="vase")

    assert shop.found(status="placed", delivery="open") == {order}
    assert shop.mark(order, "shipped") == "ok"


def test_she_does_not_ship_an_exchange_whose_original_was_refunded(shop):
    original, free = exchange(shop)
    shop.staff("refund_order", order=original, **TWO_MUGS)

    assert shop.found(on_hold=True) == {free}
    check_fields(shop.view(free))
    assert shop.mark(free, "shipped") == "held"


def test_her_corrected_tracking_number_reaches_the_addition(shop):
    order = shop.paid()
    STEPS["adding"].take(shop, order)
    [addition] = [each["id"] for each in shop.view(order)["additions"]]
    shop.pay(addition)
    for each in (order, addition):
        assert shop.mark(each, "shipped", tracking="T-1") == "ok"

    assert shop.mark(order, "shipped", tracking="T-2") == "ok"
    assert shop.view(addition)["tracking"] == "T-2"


def test_each_filter_is_allowed_or_forbidden(shop):
    allowed = {"status": "placed", "delivery": "open", "text": "x", "numbers": [1]}
    allowed |= {"shipping_method": "parcel", "before": "1-a-1"}
    allowed |= dict.fromkeys(("since", "until", "limit"), 1)
    allowed |= dict.fromkeys(("on_hold", "exact", "partial"), True)
    assert shop.attempt("find_orders", **allowed) == "ok"
    for name in set(FindOrders.__struct_fields__) - allowed.keys():
        value = {"user": "ada", "buyer": EMAIL}.get(name, True)
        expected = "bad_request" if name == "as_packer" else "forbidden"
        assert shop.attempt("find_orders", **{name: value}) == expected, name


def test_other_rights_do_not_widen_her_view(shop):
    order = shop.paid()
    shop.staff("issue_invoice", order=order)
    shop.staff("put_staff", user="pia", rights=[r for r in RIGHTS if r != "orders"])

    check_fields(shop.view(order))
    check_fields(shop.ask("mark_order", shop.pia, order=order, delivery="packed"))
    assert shop.attempt("export_guest", email=EMAIL) == "forbidden"
    for call in ("export_order", "list_order_withdrawals"):
        assert shop.attempt(call, order=order) == "not_found", call

    shop.staff("put_staff", user="pia", rights=["packing", "orders"])
    assert shop.view(order) == shop.get(order)


def test_a_manager_may_help_a_packer_to_log_in(shop):
    manager = token(shop, "manager", "orders", "customers")
    helpdesk = token(shop, "helpdesk", "customers")

    assert shop.attempt("create_reset", manager, user="pia") == "ok"
    assert shop.attempt("create_reset", helpdesk, user="pia") == "forbidden"


class TestPacking(Packing):
    """Runs the shared cases on SQLite."""
