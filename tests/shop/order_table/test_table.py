"""Every kind of order has the right result after every step."""

from __future__ import annotations

import tomllib
from pathlib import Path

import pytest

from cartnet.base.errors import ApiError
from tests.fake_stripe.server import FakeStripe
from tests.shop.order_table.facts import Snapshot
from tests.shop.order_table.kinds import KINDS
from tests.shop.order_table.shop import TableShop
from tests.shop.order_table.steps import NEW_TEXT, STEPS, CannotOccur

RESULTS = tomllib.loads(Path(__file__).with_name("results.toml").read_text("utf-8"))

CANNOT_OCCUR = "cannot occur"

CASES = [
    (step, kind, way) for step in STEPS for kind in KINDS for way in STEPS[step].ways
]


def expected(step, kind, way):
    result = RESULTS.get(step, {}).get(kind)
    return (
        result.get(way, result.get("otherwise")) if isinstance(result, dict) else result
    )


def test_every_pair_has_a_result_or_a_reason():
    assert [case for case in CASES if expected(*case) in (None, CANNOT_OCCUR)] == []
    assert {(s, k) for s in RESULTS for k in RESULTS[s]} == {c[:2] for c in CASES}


def find_result(shop, step, order):
    step.prepare(shop, order)
    before, refusal = Snapshot(shop), ""
    try:
        step.take(shop, order)
    except CannotOccur:
        return CANNOT_OCCUR
    except ApiError as error:
        refusal = f"refused ({error.details.get('reason', error.code)}): "
    after = Snapshot(shop)
    after.check_books()
    return refusal + after.describe_change(before, order)


@pytest.mark.full
@pytest.mark.parametrize(("step", "kind", "way"), CASES)
def test_result(step, kind, way):
    with FakeStripe() as stripe:
        shop = TableShop(stripe, way)
        try:
            result = find_result(shop, STEPS[step], KINDS[kind](shop))
        finally:
            shop.stop()

    assert result == (expected(step, kind, way) or "").partition(", because")[0]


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
