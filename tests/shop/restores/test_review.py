"""Unpaid orders outlive a restore until staff have reviewed them."""

from collections.abc import Iterator

import pytest
from msgspec.structs import replace
from twisted.internet.defer import fail

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.shop.checkout.commands import AllocateStock
from cartnet.shop.orders.tables import HoldRow
from cartnet.shop.restores import queries, rules
from cartnet.shop.restores.commands import FollowRestoreReview
from tests.fake_stripe.account import DAY
from tests.fake_stripe.server import FakeStripe
from tests.shop.restores.recovered_shop import RecoveredShop

pytestmark = pytest.mark.standard

HOUR = 3600


@pytest.fixture(scope="module")
def stripe() -> Iterator[FakeStripe]:
    with FakeStripe() as stripe:
        yield stripe


@pytest.fixture
def shop(stripe: FakeStripe) -> Iterator[RecoveredShop]:
    stripe.account.events.clear()
    shop = RecoveredShop(stripe)
    yield shop
    shop.stop()


@pytest.mark.parametrize("groups", [(), ("s1",), ("it",), ("s2",)])
def test_only_earlier_orders_wait_for_the_review(shop, groups):
    order = shop.buy()
    assert shop.review() is None
    shop.recover(*groups)
    later = shop.buy()
    assert shop.listed("unpaid") == [order]
    assert shop.get(order)["pay_by"] < shop.get(later)["pay_by"]
    shop.skip(HOUR)
    assert shop.get(order)["pay_by"] == shop.review()["ends_at"]
    assert (shop.status(order), shop.status(later)) == ("unpaid", "cancelled")
    assert not shop.get(order).get("changes")
    assert [each.kind for each in shop.notices()].count("restore_review") == 1

    shop.finish()

    assert (shop.status(order), shop.stock()) == ("cancelled", 1000)
    assert shop.review() is None
    shop.finish()


def test_a_checkout_whose_end_was_lost_waits_too(shop, monkeypatch):
    """The shard hears of the review before it has placed the order again."""
    propose = shop.groups["it"].propose

    def refuse_allocations(member, command):
        if isinstance(command, AllocateStock):
            return fail(ApiError("unavailable", "not done"))
        return propose(member, command)

    with monkeypatch.context() as patch:
        patch.setattr(shop.groups["it"], "propose", refuse_allocations)
        with pytest.raises(ApiError):
            shop.buy()
        shop.recover("s1")
    shop.run(10)
    (order,) = shop.listed("unpaid")
    shop.skip(HOUR)
    assert shop.status(order) == "unpaid"
    shop.finish()
    assert (shop.status(order), shop.review()) == ("cancelled", None)


def test_a_review_ends_after_seven_days(shop):
    order = shop.buy()
    shop.recover()
    shop.skip(7 * DAY - 60)
    assert shop.listed("unpaid") == [order]
    shop.skip(60)
    assert (shop.status(order), shop.review()) == ("cancelled", None)


def test_two_restores_keep_the_first_deadline_and_the_whole_gap(shop):
    order = shop.get(shop.start()[0])
    shop.recover()
    lost_since = shop.review()["lost_since"]
    shop.recover()
    review = shop.review()
    assert review["lost_since"] == lost_since
    assert review["last_number"] == order["number"]
    assert review["next_number"] == shop.get(shop.buy())["number"]
    assert [each.kind for each in shop.notices()].count("restore_review") == 1
    shop.finish()
    assert shop.get(order["id"])["pay_by"] == order["pay_by"]


def test_paying_cancelling_and_shipping_go_on(shop):
    paid, cancelled = shop.buy(), shop.buy()
    shop.recover()
    shop.skip(HOUR)
    shop.account.pay(shop.ask("start_payment", shop.ada, order=paid)["url"])
    shop.deliver()
    shop.ask("cancel_order", shop.ada, order=cancelled)
    assert (shop.listed("unpaid"), shop.listed("unshipped")) == ([], [paid])
    shop.staff("mark_order", order=paid, delivery="shipped")
    assert (shop.listed("unshipped"), shop.stock()) == ([], 999)


def test_due_refunds_are_listed_until_they_are_paid(shop):
    cancelled, refunded, untouched = orders = [shop.buy() for _ in range(3)]
    for order in orders:
        shop.staff("confirm_payment", order=order, amount=1000, reference=order)
    shop.staff("cancel_order", order=cancelled)
    for amount in (100, 200, 400):
        shop.refund(refunded, amount)
    shop.staff(
        "confirm_refund", order=refunded, refund=shop.get(refunded)["refunds"][0]["id"]
    )
    shop.recover()
    later = shop.buy()
    shop.staff("confirm_payment", order=later, amount=1000, reference="later")
    shop.staff("cancel_order", order=later)

    due = {o["id"]: o["refund_due"] for o in shop.review()["refunds_due"]["orders"]}
    assert due == {cancelled: 1000, refunded: 600}
    assert untouched in shop.listed("unshipped")
    shop.staff("confirm_refund", order=cancelled)
    assert shop.listed("refunds_due") == [refunded]


def test_finishing_does_not_cancel_an_order_that_is_being_paid(shop):
    order = shop.buy()
    shop.recover()
    shop.skip(DAY)
    shop.account.pay(shop.ask("start_payment", shop.ada, order=order)["url"])
    shop.finish()
    shop.deliver()
    assert shop.status(order) == "placed"


@pytest.mark.parametrize("days", [2, 20])
def test_an_extension_outlives_the_review(shop, days):
    order = shop.buy()
    shop.recover()
    pay_by = shop.log("s1").now() + days * DAY
    shop.staff("extend_payment", order=order, pay_by=pay_by)
    assert shop.get(order)["pay_by"] == pay_by
    shop.finish()
    assert shop.get(order)["pay_by"] == pay_by


def test_an_older_releases_extension_outlives_the_review(shop):
    order = shop.buy()
    shop.recover()
    tables = shop.log("s1")._tables
    (hold,) = tables.select(HoldRow, "TRUE")
    tables.put(replace(hold, ends_at=hold.ends_at + DAY))
    shop.finish()
    assert shop.get(order)["pay_by"] == hold.ends_at + DAY


def test_a_failed_debit_does_not_shorten_the_wait(shop):
    order, page = shop.start()
    session = {"order": order, "session_id": shop.account.session(page)["id"]}
    shop.wait(shop.clients["s1"].call("update_clearing", session, resend=True))
    shop.recover()
    failure = {**session, "has_failed": True}
    shop.wait(shop.clients["s1"].call("update_clearing", failure, resend=True))
    shop.skip(4 * DAY)
    assert shop.status(order) == "unpaid"
    shop.finish()
    assert shop.status(order) == "cancelled"


def test_stripe_is_read_again_from_before_the_loss(shop):
    """The payment is too old for a new leader's replay, and there is no election."""
    order, page = shop.start()
    shop.groups["s1"].elect(None)
    shop.account.pay(page)
    shop.log("s1").cursor.execute("DELETE FROM payment_sessions")
    shop.skip(10 * DAY)
    shop.job.on_elected()
    shop.recover("s1")
    shop.groups["s1"].elect("s1r0")
    shop.run(8)
    assert shop.status(order) == "placed"


def test_a_shard_that_returns_after_the_review_gets_another(shop):
    order = shop.buy()
    shop.groups["s1"].elect(None)
    shop.recover("s1")
    shop.recover("it")
    assert shop.review()["missing_shards"] == ["s1"]
    shop.finish()
    finished = shop.groups["it"].query(rules.latest)
    shop.groups["s1"].elect("s1r0")
    shop.skip(HOUR)
    shop.wait(shop.log("s1").propose(FollowRestoreReview(finished)))
    assert shop.get(order)["pay_by"] > shop.log("s1").now() + 6 * DAY
    assert shop.listed("unpaid") == [order]
    shop.finish()
    assert shop.status(order) == "cancelled"


def test_long_lists_are_cut_but_counted(shop, monkeypatch):
    monkeypatch.setattr(queries, "REVIEW_ORDERS_LISTED_MAX", 2)
    orders = [shop.buy() for _ in range(3)]
    shop.recover()
    assert shop.listed("unpaid") == orders[:0:-1]
    assert shop.review()["unpaid"]["count"] == 3


def test_a_recovery_is_remembered_after_a_new_series(shop):
    assert "was_restored" not in shop.staff("list_invoice_series")
    shop.recover()
    shop.finish()
    assert "was_restored" not in shop.staff("start_invoice_series", prefix="R-")
    assert shop.staff("list_invoice_series")["was_restored"]


def test_a_payment_without_an_order_is_mailed_once(shop):
    lost = f"{shop.buy()}0"
    for _ in range(2):
        with pytest.raises(ApiError, match="no such order"):
            shop.staff("confirm_payment", order=lost, amount=1000, reference="r")
    assert [each.kind for each in shop.notices()].count("unmatched_payment") == 1


def test_format_8_only_postpones_the_deadlines(stripe):
    shop = RecoveredShop(stripe, versions.V8)
    order = shop.buy()
    shop.recover()
    shop.skip(6 * DAY)
    assert (shop.status(order), shop.review()) == ("unpaid", None)
    shop.skip(DAY)
    assert shop.status(order) == "cancelled"
    shop.stop()


def test_only_the_operator_sees_who_has_access_again(shop):
    token = shop.staff("create_token", name="erp", rights=["orders"])["token"]
    shop.staff("create_app_key", name="Parcels", scope="read")
    login = {"username": "bob", "password": "correct horse"}
    shop.ask("create_account", **login)
    bob = shop.ask("login", **login)["session"]
    shop.staff("put_staff", user="bob", rights=["orders"])
    shop.staff("put_webhook", url="https://erp.test/orders")
    shop.recover()

    assert shop.review()["access"] == [
        {"kind": "staff", "name": "bob"},
        {"kind": "token", "name": "erp"},
        {"kind": "app", "name": "Parcels"},
        {"kind": "webhook", "name": "#1 to erp.test"},
    ]
    for session in (token, bob):
        assert "access" not in shop.ask("get_restore_review", session)["review"]

    shop.staff("remove_token", name="erp")
    assert "token" not in [each["kind"] for each in shop.review()["access"]]
