"""A late transfer moves from a cancelled order to its copy."""

import msgspec
import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.notifications.mails.customer_mail import customer_mail
from cartnet.shop.notifications.mails.owner_mail import owner_mail
from cartnet.shop.orders.results import Order
from tests.shop.books.bookshop import Bookshop

pytestmark = pytest.mark.standard


@pytest.fixture
def shop():
    shop = Bookshop()
    shop.staff("set_next_order_number", number=77)
    shop.targets = [shop.pay(shop.buy(shop.bob)) for _ in range(2)]
    yield shop
    shop.stop()


def paid_late(shop):
    order = shop.buy()
    shop.staff("cancel_order", order=order["id"])
    return shop.pay(order)


def move(shop, order, to=77):
    return shop.staff("move_payment", order=order["id"], to=to)


def test_the_refund_is_closed_once_and_without_a_mail(shop):
    order = paid_late(shop)
    assert order["payment"]["refund"] == "due"
    shop.run(5)
    journal = shop.journal()

    moved = move(shop, order)

    change = moved["changes"][-1]
    assert (change["what"], change["note"]) == ("refund_moved", "77")
    assert moved["payment"]["refund"] == moved["refunds"][0]["status"] == "done"
    assert "access_key" not in moved
    assert shop.staff("find_orders", any_refund=True)["orders"] == []
    assert shop.journal() == journal
    event = msgspec.convert(moved, Order)
    assert customer_mail(shop.settings, event) is None
    assert owner_mail(shop.settings, "o@example.org", event) is None

    assert move(shop, order) == moved
    assert shop.staff("confirm_refund", order=order["id"]) == moved
    with pytest.raises(ApiError, match="while all of it is due"):
        move(shop, order, 78)


@pytest.mark.parametrize("case", ["unpaid", "placed", "refunded", "partly refunded"])
def test_only_a_whole_payment_that_is_due_moves(shop, case):
    order = shop.buy()
    if case != "unpaid":
        shop.pay(order)
    if case == "partly refunded":
        shop.refund(order, amount=100)
    if case != "placed":
        shop.staff("cancel_order", order=order["id"])
    if case == "refunded":
        shop.staff("confirm_refund", order=order["id"])

    with pytest.raises(ApiError, match="while all of it is due"):
        move(shop, order)


def test_the_target_must_exist_and_be_paid(shop):
    order, unpaid = paid_late(shop), shop.buy(shop.bob)
    shop.staff("cancel_order", order=shop.targets[1]["id"])

    for to, reason in (
        (999, "target_unknown"),
        (unpaid["number"], "target_unpaid"),
        (78, "target_unpaid"),
    ):
        with pytest.raises(ApiError) as refusal:
            move(shop, order, to)
        assert refusal.value.details == {"field": "to", "reason": reason}

    assert shop.staff("get_order", order=order["id"])["payment"]["refund"] == "due"


def test_a_repeat_succeeds_after_the_target_is_cancelled(shop):
    order = paid_late(shop)
    moved = move(shop, order)
    shop.staff("cancel_order", order=shop.targets[0]["id"])

    assert move(shop, order) == moved


def test_a_payment_does_not_move_to_its_own_order(shop):
    order = paid_late(shop)
    with pytest.raises(ApiError, match="own number"):
        move(shop, order, order["number"])


def test_it_needs_the_right_payments_which_shows_no_contact(shop):
    order = paid_late(shop)
    with pytest.raises(ApiError) as refusal:
        shop.ask("move_payment", shop.ada, order=order["id"], to=77)
    assert refusal.value.code == "forbidden"

    token = shop.staff("create_token", name="bank", rights=["payments"])["token"]
    assert "contact" not in shop.ask("move_payment", token, order=order["id"], to=77)


def test_a_real_payment_does_not_move_to_a_test_order(shop):
    trial = shop.staff("create_trial_link")["trial"]
    order, test = paid_late(shop), shop.pay(shop.buy(trial=trial))

    with pytest.raises(ApiError) as refusal:
        move(shop, order, test["number"])

    assert refusal.value.details == {"field": "to", "reason": "target_unpaid"}


def test_another_amount_moves_only_to_the_same_buyer(shop):
    order, own = paid_late(shop), shop.pay(shop.buy(units={"mug": 1}))
    other = shop.pay(shop.buy(shop.bob, {"mug": 1}))
    shop.staff("correct_order", order=other["id"], contact={"email": "bob@example.com"})

    with pytest.raises(ApiError) as refusal:
        move(shop, order, other["number"])

    assert refusal.value.details == {"field": "to", "reason": "target_unrelated"}
    assert move(shop, order, own["number"])["payment"]["refund"] == "done"
