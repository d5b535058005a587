"""A customer whose payment waits for them, as with a voucher, is asked to act."""

import pytest
import stripe as library

from cartnet.shop.notifications.mails.mail_layout import Link
from cartnet.shop.payments.stripe import objects
from tests.fake_stripe.account import DAY, VOUCHER_METHODS
from tests.shop.payments.steps import action, choose

pytestmark = pytest.mark.full


@pytest.mark.parametrize("method", VOUCHER_METHODS)
def test_the_order_and_one_mail_link_the_voucher(shop, method):
    order, page = choose(shop, method)
    shop.skip(DAY)

    expiry = pytest.approx(shop.account.now() + 6 * DAY, abs=60)
    assert action(shop, order) == {"kind": "voucher", "url": page, "expires_at": expiry}
    (mail,) = shop.messages(order)
    assert mail.blocks[0].startswith("Please pay your voucher by")
    assert Link("Show the voucher", page) in mail.blocks


@pytest.mark.parametrize("method", [*VOUCHER_METHODS, "us_bank_account"])
def test_the_imitation_uses_the_librarys_field_names(shop, method):
    choose(shop, method)
    (payment,) = shop.account.payments.values()
    kind = payment["next_action"]["type"]

    fields = library.PaymentIntent.NextAction._inner_class_types[kind].__annotations__

    assert payment["next_action"][kind].keys() <= fields.keys()


@pytest.mark.parametrize("step", ["clear", "fail", "end_action"])
def test_the_request_ends_with_the_step(shop, step):
    order, page = choose(shop, "us_bank_account")
    assert action(shop, order) == {"kind": "other", "url": page}

    getattr(shop.account, step)(page)
    shop.skip(DAY)

    assert action(shop, order) is None


def test_a_cancelled_order_asks_for_no_money(shop):
    order, _ = choose(shop, "oxxo")

    shop.staff("cancel_order", order=order)

    assert action(shop, order) is None


def test_a_voucher_that_is_found_late_is_mailed_and_keeps_the_deadline(shop):
    shop.stripe.forbidden.add("GET /v1/payment_intents")
    order, _ = choose(shop, "boleto")
    deadline = shop.get(order)["pay_by"]
    assert shop.mails(order) == ["We are waiting for your payment for order 1"]

    shop.stripe.forbidden.clear()
    shop.skip(DAY)

    assert shop.mails(order)[1:] == ["Please pay for your order 1"]
    assert shop.get(order)["pay_by"] == deadline


@pytest.mark.parametrize("url", [None, "javascript:alert(1)"])
def test_only_a_web_page_is_linked(url):
    kind = "oxxo_display_details"
    step = {"type": kind, kind: {"hosted_voucher_url": url}}
    fields = {"status": "requires_action", "next_action": step}

    payment = objects.to_payment(library.PaymentIntent.construct_from(fields, None))

    assert (payment.action.kind, payment.action.url) == ("voucher", None)
