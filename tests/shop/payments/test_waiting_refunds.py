"""A refund that waits at Stripe for funds or for an action is listed as stuck."""

import pytest
from msgspec.structs import replace

from cartnet.shop.refunds import history

pytestmark = pytest.mark.standard


def stuck(shop):
    return [r["failure"] for r in shop.staff("get_stripe_status")["stuck_refunds"]]


def reason(shop, order):
    (refund,) = shop.staff("get_order", order=order)["refunds"]
    assert "failure" not in refund, "programs would take it for a failed refund"
    return refund.get("waiting_reason")


def test_the_reason_follows_stripe(shop, paid):
    order, _ = paid
    shop.account.refund_status = "requires_action"
    shop.refund(order, 300)
    shop.run(5)
    assert (reason(shop, order), stuck(shop)) == (
        "requires_action",
        ["requires_action"],
    )
    assert (
        "waiting_reason"
        not in shop.ask("get_order", shop.ada, order=order)["refunds"][0]
    )

    (refund,) = shop.account.refunds
    for status, pending_reason, shown in [
        ("pending", "insufficient_funds", "insufficient_funds"),
        ("pending", "processing", None),
        ("requires_action", None, "requires_action"),
        ("succeeded", None, None),
    ]:
        shop.account.update_refund(refund, status, pending_reason)
        shop.deliver()
        assert reason(shop, order) == shown
        assert stuck(shop) == ([shown] if shown else [])
    assert shop.refunds(order) == [(300, "done")]


def test_a_refund_that_fails_after_waiting_is_due(shop, paid):
    order, _ = paid
    shop.account.refund_status = "pending"
    shop.account.pending_reason = "insufficient_funds"
    shop.refund(order, 300)
    shop.run(5)
    assert stuck(shop) == ["insufficient_funds"]

    shop.account.fail_refund(*shop.account.refunds, "insufficient_funds")
    shop.deliver()

    (refund,) = shop.staff("get_order", order=order)["refunds"]
    assert (refund["status"], refund.get("waiting_reason")) == ("due", None)
    assert stuck(shop) == []


def test_a_reason_that_an_older_release_left_is_not_shown(shop, paid, monkeypatch):
    order, _ = paid
    shop.account.refund_status = "requires_action"
    shop.refund(order, 300)
    shop.run(5)
    write = history.write

    def write_like_0_8(tables, row):
        write(tables, replace(row, waiting_reason="requires_action"))

    monkeypatch.setattr(history, "write", write_like_0_8)
    shop.account.fail_refund(*shop.account.refunds, "expired_or_canceled_card")
    shop.deliver()

    (refund,) = shop.staff("get_order", order=order)["refunds"]
    assert (refund["status"], refund.get("waiting_reason")) == ("due", None)


def test_a_refund_behind_one_from_the_dashboard_is_stuck_too(shop, paid):
    order, payment = paid
    outside = shop.account.refund(payment, 100, status="requires_action")
    shop.refund(order, 300)
    shop.run(5)
    assert stuck(shop) == [
        "A refund that was made in Stripe's dashboard is waiting: requires_action"
    ]

    shop.account.finish_refund(outside["id"])
    shop.deliver()
    shop.skip(60)

    assert sorted(shop.refunds(order)) == [(100, "done"), (300, "done")]
    assert stuck(shop) == []
