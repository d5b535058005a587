"""Tests of ``cancel_order`` with ``to_cart``, in a whole shop in memory."""

from contextlib import suppress

import msgspec
import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.carts import rules as carts
from cartnet.shop.notifications.mails.customer_mail import customer_mail
from cartnet.shop.notifications.mails.owner_mail import owner_mail
from cartnet.shop.orders.move_to_cart import MOVED_TO_CART_NOTE
from cartnet.shop.orders.results import Order
from tests.shop.books.bookshop import Bookshop


@pytest.fixture
def shop():
    shop = Bookshop()
    yield shop
    shop.stop()


def move(shop, order, session=None):
    return shop.ask(
        "cancel_order", session or shop.ada, order=order["id"], to_cart=True
    )


def refusal(shop, order, session=None):
    with pytest.raises(ApiError) as raised:
        move(shop, order, session)
    return raised.value.code


def cart(shop):
    lines = shop.ask("get_cart", shop.ada)["items"]
    return [(line["item"], line["quantity"]) for line in lines]


def status(shop, order):
    return shop.staff("get_order", order=order["id"])["status"]


def mails(shop, order):
    order = msgspec.convert(order, Order)
    both = customer_mail(shop.settings, order), owner_mail(shop.settings, "o", order)
    return [mail.subject for mail in both if mail is not None]


def test_last_unit_and_single_use_code_can_be_ordered_again_at_once(shop):
    shop.staff("put_item", item="vase", name="Vase", price=5000, stock=1)
    shop.staff("put_discount", code="ONCE", percent="10", uses=1)
    first = shop.buy(units={"vase": 1}, discount_code="ONCE")

    moved = move(shop, first)

    assert (moved["status"], moved["documents"]) == ("cancelled", [])
    assert mails(shop, moved) == []
    second = shop.ask(
        "checkout", shop.ada, address=first["address"], discount_code="ONCE"
    )
    assert (second["lines"], second["total"]) == (first["lines"], first["total"])


def test_each_item_gets_the_larger_quantity_and_only_once(shop):
    order = shop.buy(units={"mug": 3, "book": 2, "A": 1})
    for item, quantity in ("B", 1), ("book", 5), ("mug", 1):
        shop.ask("add_to_cart", shop.ada, item=item, quantity=quantity)

    moved = move(shop, order)

    assert cart(shop) == [("B", 1), ("book", 5), ("mug", 3), ("A", 1)]
    shop.ask("remove_from_cart", shop.ada, item="mug")
    assert move(shop, order) == moved
    assert cart(shop) == [("B", 1), ("book", 5), ("A", 1)]
    assert shop.stock("mug") == 10_000


@pytest.mark.full
@pytest.mark.parametrize("name", ["s1", "it"])
@pytest.mark.parametrize("is_committed", [False, True])
def test_leader_dies_before_it_responds(shop, name, is_committed):
    order = shop.buy()
    group = shop.groups[name]
    leader = group.leader
    group.holds, group.answers_lost = True, int(is_committed)

    def fail_over():
        assert group.waiting
        group.commit() if is_committed else group.lose()
        group.holds = False
        group.elect(None)
        group.elect(leader)

    shop.clock.callLater(0.1, fail_over)
    with suppress(ApiError):
        move(shop, order)
    shop.run(2)

    # Without any retry, it has happened either completely or not at all.
    moved = "cancelled", [("mug", 3), ("book", 2)], 10_000
    state = status(shop, order), cart(shop), shop.stock("mug")
    assert state == moved or (state == ("unpaid", [], 9_997) and not is_committed)
    move(shop, order)
    assert (status(shop, order), cart(shop), shop.stock("mug")) == moved


def test_order_stays_if_the_cart_has_no_room(shop, monkeypatch):
    order = shop.buy()
    shop.ask("add_to_cart", shop.ada, item="A", quantity=1)
    monkeypatch.setattr(carts, "CART_LINES_MAX", 2)

    assert refusal(shop, order) == "too_large"

    assert (status(shop, order), cart(shop)) == ("unpaid", [("A", 1)])


def test_paid_or_cancelled_order_leaves_the_cart_alone(shop):
    paid, cancelled = shop.buy(), shop.buy()
    shop.pay(paid)
    # Staff who happen to give the same reason must not silence the mail.
    shop.staff("cancel_order", order=cancelled["id"], reason=MOVED_TO_CART_NOTE)

    assert refusal(shop, paid) == "conflict"
    assert len(mails(shop, move(shop, cancelled))) == 1
    assert cart(shop) == []


def test_only_the_customer_can_move_an_order_even_if_she_is_staff(shop):
    def employ(user):
        credentials = {"username": user, "password": "correct horse"}
        shop.ask("create_account", **credentials)
        shop.staff("put_staff", user=user, rights=["orders"])
        return shop.ask("login", **credentials)["session"]

    shop.ada, eve = employ("adele"), employ("eve")
    order = shop.buy()

    assert refusal(shop, order, eve) == "not_found"
    assert refusal(shop, order, shop.operator) == "forbidden"
    assert status(shop, order) == "unpaid"
    move(shop, order)
    assert cart(shop) == [("mug", 3), ("book", 2)]


def test_invoice_is_credited_and_a_late_transfer_is_due_and_mailed(shop):
    order = shop.buy()
    shop.staff("issue_invoice", order=order["id"])

    moved = move(shop, order)

    assert [each["kind"] for each in moved["documents"]] == ["invoice", "credit_note"]
    late = shop.pay(order)
    assert late["payment"]["refund"] == "due"
    assert mails(shop, late) == ["Buchladen: Your payment for order 1 arrived too late"]
