"""Reviews and consent to marketing, for every kind of order and after every step."""

from contextlib import suppress

import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.product_reviews.erasure_job import ReviewErasureJob
from tests.fake_stripe.server import TEST_KEY, FakeStripe
from tests.shop.order_table.kinds import KINDS
from tests.shop.order_table.shop import CONSENT, TableShop
from tests.shop.order_table.steps import STEPS, CannotOccur, first_line
from tests.shop.staff_orders.entries import link

pytestmark = pytest.mark.full

RESULTS = {
    # A review when the order is new, a review once it is shipped, and its consent.
    "plain": ("not_shipped", "stored", CONSENT),
    "pre-order": ("not_shipped", "stored", CONSENT),
    "personal text": ("not_shipped", "stored", CONSENT),
    "discounted by staff": ("not_shipped", "stored", None),
    "counter sale": ("stored", "stored", None),
    "on invoice": ("not_shipped", "stored", None),
    "invoiced before shipping": ("not_shipped", "stored", None),
    "copy": ("not_shipped", "stored", None),
    "successor": ("not_shipped", "stored", None),
    "swapped": ("not_shipped", "stored", CONSENT),
    "surcharged": ("not_shipped", "stored", CONSENT),
    "swapped for bulky goods": ("not_shipped", "stored", CONSENT),
    "original of an exchange": ("stored", "stored", CONSENT),
    "free order of an exchange": ("free_order", "free_order", None),
}


@pytest.fixture
def shop(request):
    with FakeStripe() as stripe:
        shop = TableShop(stripe, getattr(request, "param", "transfer"))
        shop.change(product_reviews=True, marketing_consent_text=CONSENT)
        yield shop
        shop.stop()


def review(shop, order):
    args = link(shop, {"id": order}) | {"item": first_line(shop, order)["item"]}
    try:
        shop.ask("submit_product_review", **args, rating=1)
    except ApiError as error:
        return error.details["reason"]
    return "stored"


def consents(shop):
    orders = shop.staff("find_orders")["orders"]
    found = {
        each["id"]: shop.get(each["id"]).get("marketing_consent") for each in orders
    }
    return {order: wording for order, wording in found.items() if wording}


def erase_reviews(shop):
    job = ReviewErasureJob(shop.job_context())
    job.on_elected()
    shop.run(2)
    job.on_step_down()


@pytest.mark.parametrize("kind", KINDS)
def test_who_may_review_and_who_has_consented(shop, kind):
    order = KINDS[kind](shop)
    when_new = review(shop, order)
    shop.make_shipped(order)

    assert (when_new, review(shop, order), consents(shop).get(order)) == RESULTS[kind]


@pytest.mark.parametrize("shop", ["card"], indirect=True)
def test_a_test_payment_buys_no_review(shop):
    shop.use_key(TEST_KEY)
    order = KINDS["plain"](shop)
    shop.make_shipped(order)

    assert review(shop, order) == "test_payment"


@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize("name", STEPS)
def test_only_an_erasure_takes_a_review_or_a_consent_away(shop, name, kind):
    order, step = KINDS[kind](shop), STEPS[name]
    shop.make_shipped(order)
    result, consented = review(shop, order), consents(shop)
    reviews = shop.staff("find_product_reviews")["reviews"]

    with suppress(ApiError, CannotOccur):  # test_table.py checks the step itself.
        step.prepare(shop, order)
        step.take(shop, order)
    erase_reviews(shop)

    left = shop.staff("find_product_reviews")["reviews"], consents(shop)
    if name == "erasure":
        assert left == ([], {})
    else:
        assert left == (reviews, consented)
        assert review(shop, order) == result
