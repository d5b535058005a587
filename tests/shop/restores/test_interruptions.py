"""After a long interruption, older unpaid orders wait until the owner has looked."""

from collections.abc import Iterator
from types import SimpleNamespace

import pytest

from cartnet.server.unclean_stops import HoldingStore
from cartnet.shop.books.skipped_numbers import SkipNumbers
from cartnet.shop.restores.job import RestoreReviewJob
from tests.fake_stripe.server import FakeStripe
from tests.shop.restores.recovered_shop import RecoveredShop

pytestmark = pytest.mark.standard

HOUR = 3600


@pytest.fixture
def shop() -> Iterator[RecoveredShop]:
    with FakeStripe() as stripe:
        shop = RecoveredShop(stripe)
        yield shop
        shop.stop()


def skip_numbers(shop):
    inventory = shop.log("it")
    shop.wait(inventory.propose(SkipNumbers(inventory.now() - 2 * HOUR)))
    shop.run(4)


def pay(shop, order):
    total = shop.get(order)["total"]
    shop.staff("confirm_payment", order=order, amount=total, reference="bank")


def hold_kinds(shop, order):
    return [
        each["kind"]
        for each in shop.staff("get_order", order=order).get("shipping_holds", ())
    ]


def test_unpaid_order_waits_while_selling_and_shipping_go_on(shop):
    unpaid, paid = shop.buy(), shop.buy()
    pay(shop, paid)
    shop.run(1)

    skip_numbers(shop)

    later = shop.buy()
    shop.skip(HOUR)
    assert (shop.status(unpaid), shop.status(later)) == ("unpaid", "cancelled")
    assert shop.review()["after_interruption"]
    assert hold_kinds(shop, paid) == []
    shop.finish()
    assert shop.status(unpaid) == "cancelled"


@pytest.mark.parametrize("is_restore_first", [True, False])
def test_interruption_does_not_weaken_the_review_of_a_restore(shop, is_restore_first):
    paid = shop.buy()
    pay(shop, paid)
    steps = [shop.recover, lambda: skip_numbers(shop)]

    for step in steps if is_restore_first else reversed(steps):
        step()

    assert "after_interruption" not in shop.review()
    assert hold_kinds(shop, paid) == ["restored"]


def test_expiry_cannot_overtake_the_review(shop, tmp_path, monkeypatch):
    """The order is overdue when the shard starts, and the inventory is still silent."""
    order, shard, marker = shop.buy(), shop.log("s1"), tmp_path / "s1.interrupted"
    shop.review_job.on_step_down()
    marker.write_text(str(shard.now()))
    holding = HoldingStore(
        SimpleNamespace(propose=shard.propose, version=shard.version), marker
    )
    monkeypatch.setattr(shard, "propose", holding.propose)

    shop.skip(2 * HOUR)

    assert shop.status(order) == "unpaid"
    assert not marker.exists()
    shop.review_job.on_elected()
    shop.run(4)
    assert shop.listed("unpaid") == [order]


def test_warning_outlasts_a_restart_and_ends_with_the_review(shop):
    skip_numbers(shop)
    shop.review_job.on_step_down()
    assert not shop.environment.setup_problems

    shop.review_job = RestoreReviewJob(shop.job_context())
    shop.review_job.on_elected()
    shop.run(2)

    assert "numbers_warning" in shop.environment.setup_problems
    shop.finish()
    assert not shop.environment.setup_problems
