"""Staff see when Stripe rejects the shop's key, or the shop rejects a webhook."""

import pytest

from cartnet.base.errors import ApiError
from tests.fake_stripe import errors
from tests.fake_stripe.server import LIVE_KEY, sign

pytestmark = pytest.mark.standard


def problems(shop):
    return " ".join(shop.staff("get_stripe_status")["problems"])


def test_only_staff_may_ask(shop):
    with pytest.raises(ApiError) as caught:
        shop.ask("get_stripe_status", shop.ada)

    assert (caught.value.code, shop.stripe.requests) == ("forbidden", [])


def test_an_expired_key_shows_before_any_customer_meets_it(shop):
    assert problems(shop) == ""

    shop.stripe.expired_keys.add(LIVE_KEY)
    assert "secret key has expired" in problems(shop)
    assert "fake" not in problems(shop), "it quotes the key"

    shop.stripe.expired_keys.clear()
    assert problems(shop) == ""


def test_a_missing_permission_shows_until_that_request_works(shop):
    shop.stripe.forbidden.add("POST /v1/checkout/sessions")
    with pytest.raises(ApiError):
        shop.start()
    assert "may not write Checkout Sessions" in problems(shop)

    shop.stripe.forbidden.clear()
    shop.start()

    assert problems(shop) == ""


def test_an_outage_neither_raises_nor_clears_a_problem(shop):
    shop.stripe.rejections = [errors.RATE_LIMITED]
    assert problems(shop) == ""
    shop.stripe.expired_keys.add(LIVE_KEY)
    problems(shop)

    shop.stripe.is_down = True

    assert "expired" in problems(shop)


def test_a_wrong_webhook_secret_shows_until_a_webhook_is_accepted(shop):
    api = shop.router.stripe.api
    with pytest.raises(ApiError):
        api.parse_event(b"{}", None)
    assert problems(shop) == "", "Stripe signs every request"

    with pytest.raises(ApiError):
        api.parse_event(b"{}", sign(b"{}", "whsec_other"))
    assert "webhook_secret" in problems(shop)

    shop.paid_order()
    assert problems(shop) == ""
