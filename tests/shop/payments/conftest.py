"""Fixtures for the tests of card payments."""

from collections.abc import Iterator

import pytest
from stripe import HTTPClient

from tests.fake_stripe.server import FakeStripe
from tests.shop.payments.card_shop import CardShop


@pytest.fixture
def stripe(monkeypatch: pytest.MonkeyPatch) -> Iterator[FakeStripe]:
    monkeypatch.setattr(HTTPClient, "INITIAL_DELAY", 0)  # It retries without a pause.
    with FakeStripe() as stripe:
        yield stripe


@pytest.fixture
def shop(stripe: FakeStripe) -> Iterator[CardShop]:
    shop = CardShop(stripe)
    yield shop
    shop.stop()


@pytest.fixture
def paid(shop):
    shop.job.on_elected()
    order, page = shop.start(contact={"email": "ada@example.org"})
    payment = shop.account.pay(page)
    shop.deliver()
    return order, payment
