"""The pairs of a kind and a step, and the check of one pair's result."""

import tomllib
from pathlib import Path

from cartnet.base.errors import ApiError
from tests.fake_stripe.server import FakeStripe
from tests.shop.order_table.facts import Snapshot
from tests.shop.order_table.kinds import KINDS
from tests.shop.order_table.shop import TableShop
from tests.shop.order_table.steps import STEPS, CannotOccur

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


def check_result(step, kind, way):
    with FakeStripe() as stripe:
        shop = TableShop(stripe, way)
        try:
            result = find_result(shop, STEPS[step], KINDS[kind](shop))
        finally:
            shop.stop()

    right = (expected(step, kind, way) or "").partition(", because")[0]
    assert result == right, f"{result!r} should be {right!r}"
