"""Every kind of order has the right result after every step."""

import pytest

from tests.fake_stripe.server import FakeStripe
from tests.shop.order_table.kinds import KINDS
from tests.shop.order_table.shop import TableShop
from tests.shop.order_table.steps import NEW_TEXT, STEPS
from tests.shop.order_table.table import (
    CANNOT_OCCUR,
    CASES,
    RESULTS,
    check_result,
    expected,
    find_result,
)


def test_every_pair_has_a_result_or_a_reason():
    assert [case for case in CASES if expected(*case) in (None, CANNOT_OCCUR)] == []
    assert {(s, k) for s in RESULTS for k in RESULTS[s]} == {c[:2] for c in CASES}


@pytest.mark.full
@pytest.mark.parametrize(("step", "kind", "way"), CASES)
def test_result(step, kind, way):
    check_result(step, kind, way)


@pytest.mark.standard
def test_the_mail_about_an_exchange_quotes_its_text():
    """It is neither paid nor shipped, but a stranger cannot have typed the text."""
    with FakeStripe() as stripe:
        shop = TableShop(stripe, "transfer")
        find_result(shop, STEPS["exchanging"], KINDS["plain"](shop))
        free = shop.staff("find_orders")["orders"][0]
        (mail,) = shop.messages(free["id"])
        shop.stop()

    assert NEW_TEXT in mail.text
