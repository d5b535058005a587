"""A packer has the same orders and limits on PostgreSQL."""

from __future__ import annotations

import pytest

from tests.fake_stripe.server import FakeStripe
from tests.postgres.market import markets_on
from tests.shop.orders import test_packing as cases


@pytest.fixture
def shop(engine):
    with markets_on(engine), FakeStripe() as stripe:
        shop = cases.PackingShop(stripe)
        yield shop
        shop.stop()


@pytest.mark.parametrize(
    "case",
    [
        cases.test_she_packs_ships_and_corrects_a_tracking_number,
        cases.test_she_finds_only_her_orders,
        cases.test_only_a_new_shipment_renews_her_week,
        cases.test_she_reads_an_unpaid_addition_while_its_parcel_waits,
        cases.test_she_collects_only_what_is_due_on_delivery,
    ],
)
def test_case(shop, case):
    case(shop)


@pytest.mark.parametrize("kind", ["holder", "refunded", "withdrawal"])
def test_she_passes_no_hold(shop, kind):
    cases.test_she_passes_no_hold(shop, kind)
