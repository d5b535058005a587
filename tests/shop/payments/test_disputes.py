"""Disputed money is never also refunded or listed as due (P7)."""

from unittest import mock

import pytest
import stripe as library

from cartnet.base.errors import ApiError
from cartnet.shop.payments.stripe.objects import to_dispute
from tests.fake_stripe.account import DAY
from tests.fake_stripe.server import LIVE_KEY, TEST_KEY
from tests.shop.payments.steps import SEND, bank, documents, to_pack

pytestmark = pytest.mark.full


def statuses(shop, order):
    return [each["status"] for each in shop.get(order).get("disputes", ())]


def listed(shop):
    disputes = shop.staff("get_stripe_status").get("disputes", ())
    return [each["status"] for each in disputes]


@pytest.mark.parametrize(
    ("given", "case", "status", "has_deadline"),
    [
        ("warning_needs_response", "inquiry", "open", True),
        ("warning_under_review", "inquiry", "open", False),
        ("warning_closed", "inquiry", "won", False),
        ("needs_response", "chargeback", "open", True),
        ("appeal_needs_response", "chargeback", "open", True),
        ("under_review", "chargeback", "open", False),
        ("won", "chargeback", "won", False),
        ("lost", "chargeback", "lost", False),
        ("prevented", "block", "won", False),
        ("prevented", "resolution", "lost", False),
        ("not_invented_yet", "chargeback", "open", True),
    ],
)
def test_stripes_statuses(given, case, status, has_deadline):
    fields = {"id": "du_1", "amount": 5, "reason": "general", "status": given}
    fields["evidence_details"] = {"due_by": 99}
    fields["payment_method_details"] = {"card": {"case_type": case}}

    dispute = to_dispute(library.Dispute.construct_from(fields, None))

    assert (dispute.status, dispute.due_by) == (status, 99 if has_deadline else None)


def test_an_open_dispute_marks_the_order_for_staff_only(shop, paid):
    order, payment = paid
    before = shop.ask("get_order", shop.ada, order=order)
    assert to_pack(shop) == [order]

    bank(shop, "dispute", payment)
    shop.deliver(*shop.account.events)

    (dispute,) = shop.get(order)["disputes"]
    assert (dispute["amount"], dispute["reason"]) == (1000, "fraudulent")
    assert dispute["due_by"] > shop.account.now()
    assert (to_pack(shop), listed(shop)) == ([], ["open"])
    assert shop.ask("get_order", shop.ada, order=order) == before
    assert [m.split()[-1] for m in shop.mails(order, to_owner=True)][1:] == ["disputed"]

    bank(shop, "win_dispute", payment)

    assert (to_pack(shop), listed(shop)) == ([order], [])


def test_an_open_dispute_keeps_the_account(shop, paid):
    order, payment = paid
    shop.staff("mark_order", order=order, delivery="shipped")
    bank(shop, "dispute", payment)

    with pytest.raises(ApiError) as caught:
        shop.ask("delete_account", shop.ada, password="correct horse")
    bank(shop, "lose_dispute", payment)
    shop.ask("delete_account", shop.ada, password="correct horse")

    assert caught.value.details["orders"] == [order]


def test_a_held_refund_is_announced_once_it_is_paid(shop, paid):
    order, payment = paid
    bank(shop, "dispute", payment)
    shop.refund(order, 300)
    assert shop.mails(order)[1:] == []

    bank(shop, "win_dispute", payment)

    assert shop.mails(order)[1:] == ["Your refund for order 1"]


def test_only_a_new_deadline_or_a_result_is_mailed(shop, paid):
    order, payment = paid
    bank(shop, "dispute", payment, None, "warning_needs_response")

    for status in ("warning_under_review", "needs_response", "under_review", "lost"):
        bank(shop, "update_dispute", payment, status)

    mails = shop.mails(order, to_owner=True)[1:]
    assert [each.split()[-1] for each in mails] == ["disputed", "disputed", "back"]


@pytest.mark.parametrize("status", ["needs_response", "warning_needs_response"])
def test_a_refund_waits_even_without_a_webhook_and_is_sent_after_a_win(
    shop, paid, status
):
    order, payment = paid
    shop.account.dispute(payment, status=status)
    shop.refund(order, 300)
    shop.run(3)
    shop.skip(DAY)
    assert shop.get(order)["refunds"][0]["disputed"]
    assert (SEND in shop.stripe.requests, shop.due()) == (False, [])

    bank(shop, "win_dispute", payment)

    assert (shop.refunds(order), shop.account.refunded(payment)) == (
        [(300, "done")],
        300,
    )
    assert "disputed" not in shop.get(order)["refunds"][0]


@pytest.mark.standard
def test_a_lost_dispute_writes_no_credit_note_until_it_settles_a_refund(shop, paid):
    order, payment = paid
    bank(shop, "dispute", payment)
    bank(shop, "lose_dispute", payment)
    assert (documents(shop, order), to_pack(shop)) == (["invoice"], [])
    assert listed(shop) == ["lost"]

    shop.staff("cancel_order", order=order)
    shop.run(3)

    assert documents(shop, order) == ["invoice", "credit_note"]
    assert (shop.refunds(order), listed(shop)) == ([(1000, "done")], [])
    assert SEND not in shop.stripe.requests


def test_a_partial_loss_settles_only_its_amount(shop, paid):
    order, payment = paid
    bank(shop, "dispute", payment, 400)
    shop.staff("cancel_order", order=order)

    bank(shop, "lose_dispute", payment)
    shop.run(3)

    assert shop.refunds(order) == [(600, "due"), (400, "done")]
    assert documents(shop, order) == ["invoice", "credit_note"]
    shop.staff(
        "confirm_refund", order=order, refund=shop.get(order)["refunds"][0]["id"]
    )
    assert shop.due() == []


def test_a_late_win_makes_a_settled_refund_due(shop, paid):
    order, payment = paid
    shop.account.dispute(payment, status="lost")
    shop.staff("cancel_order", order=order)
    shop.run(3)
    assert shop.refunds(order) == [(1000, "done")]

    bank(shop, "win_dispute", payment)

    assert shop.get(order)["payment"]["refund"] == "due"
    assert "disputed" not in shop.get(order)["refunds"][0]


@pytest.mark.parametrize(("result", "status"), [("won", "due"), ("lost", "done")])
@pytest.mark.parametrize(
    "history", ["failed", "fails later", "under way", "late payment"]
)
def test_a_refund_that_stripe_will_not_pay_waits_for_the_result(
    shop, history, result, status
):
    order, page = shop.start()
    payment = shop.account.pay(page)
    shop.stripe.is_down = history == "late payment"
    shop.staff("cancel_order", order=order)
    shop.stripe.is_down = False
    shop.account.refund_status = "pending" if history == "under way" else "succeeded"
    shop.job.on_elected()
    shop.run(3)
    if history == "failed":
        bank(shop, "fail_refund", *shop.account.refunds)
    assert bool(shop.due()) == (history in ("failed", "late payment"))

    bank(shop, "dispute", payment)
    if history == "fails later":
        bank(shop, "fail_refund", *shop.account.refunds)
    assert (shop.refunds(order), shop.due()) == ([(1000, "pending")], [])
    assert "refund" not in shop.get(order)["payment"]
    bank(shop, "update_dispute", payment, result)

    assert shop.refunds(order) == [(1000, status)]
    assert shop.account.refunded(payment) == 0


def test_a_dispute_that_replaces_another_releases_nothing(shop, paid):
    order, payment = paid
    shop.refund(order, 300)
    shop.run(3)
    bank(shop, "fail_refund", *shop.account.refunds)
    bank(shop, "dispute", payment)

    shop.account.win_dispute(payment)
    bank(shop, "dispute", payment, 700)

    assert (statuses(shop, order), shop.due()) == (["won", "open"], [])


def test_an_outdated_reading_changes_nothing(shop, paid):
    order, payment = paid
    dispute = shop.account.dispute(payment, status="won")
    shop.deliver()

    args = {"order": order, "dispute": dispute["id"], "amount": 1000, "status": "open"}
    shop.wait(shop.clients["s1"].call("update_dispute", args, resend=False))

    assert statuses(shop, order) == ["won"]


def test_a_result_whose_event_is_gone_is_found(shop, paid):
    order, payment = paid
    bank(shop, "dispute", payment)

    shop.account.win_dispute(payment)
    shop.account.events.clear()
    shop.skip(DAY)

    assert statuses(shop, order) == ["won"]


def test_a_shard_that_is_down_at_the_election_is_checked_soon(shop, paid):
    order, payment = paid
    bank(shop, "dispute", payment)
    shop.job.on_step_down()
    shop.account.win_dispute(payment)
    shop.account.events.clear()

    down = ApiError("unavailable", "The shard has no leader.")
    with mock.patch.object(shop.clients["s1"], "call", side_effect=down):
        shop.job.on_elected()
        shop.run(3)
    shop.skip(60)

    assert statuses(shop, order) == ["won"]


def test_a_returned_debit_is_lost_at_once_even_if_its_event_comes_first(shop):
    shop.change(stripe_methods="dashboard")
    order, page = shop.start()
    payment = shop.account.pay(page, "sepa_debit")
    shop.account.clear(page)

    bank(shop, "dispute", payment)

    (dispute,) = shop.get(order)["disputes"]
    assert (dispute["status"], "due_by" in dispute, to_pack(shop)) == (
        "lost",
        False,
        [],
    )


def test_the_dashboard_can_refund_during_an_inquiry(shop, paid):
    order, payment = paid
    bank(shop, "dispute", payment, None, "warning_needs_response")
    shop.refund(order, 300)

    bank(shop, "refund", payment, 300)
    bank(shop, "update_dispute", payment, "warning_closed")

    assert (shop.refunds(order), shop.account.refunded(payment)) == (
        [(300, "done")],
        300,
    )


@pytest.mark.parametrize(("result", "count"), [("won", 1), ("lost", 0)])
def test_a_disputed_unmatched_payment_is_not_due(shop, result, count):
    order, page = shop.start()
    shop.staff("confirm_payment", order=order, amount=1000, reference="cash")
    payment = shop.account.pay(page)

    bank(shop, "dispute", payment)
    shop.deliver(*shop.account.events)
    assert (shop.unmatched(), statuses(shop, order)) == ([], [])
    bank(shop, "update_dispute", payment, result)

    assert len(shop.unmatched()) == count


def test_a_key_that_may_not_read_disputes_takes_cards_and_refunds_them(shop, paid):
    order, payment = paid
    shop.stripe.forbidden |= {"GET /v1/disputes", "GET /v1/payment_intents"}
    (problem,) = shop.staff("get_stripe_status")["problems"]
    assert "may not read disputes" in problem
    shop.refund(order, 300)
    shop.run(3)
    assert shop.refunds(order) == [(300, "done")]
    shop.account.dispute(payment, status="lost")
    shop.refund(order, 100)
    shop.skip(600)
    assert shop.refunds(order)[1] == (100, "pending")

    shop.stripe.forbidden.clear()
    shop.skip(60)

    assert (shop.refunds(order)[1], statuses(shop, order)) == ((100, "done"), ["lost"])


def test_the_dispute_of_a_test_payment_ends_when_the_shop_goes_live(shop):
    shop.use_key(TEST_KEY)
    order, payment = shop.paid_order()
    bank(shop, "dispute", payment)
    shop.refund(order, 300)

    shop.use_key(LIVE_KEY)
    shop.job.on_elected()
    shop.run(5)

    assert (listed(shop), shop.refunds(order)) == ([], [(300, "done")])
