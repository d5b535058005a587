"""Sales, rules for codes and tax tables keep invariants C1 to C8 under faults."""

from typing import Any, override

import pytest

from cartnet.verification.simulator.catalogue_limits import CatalogueLimits
from cartnet.verification.simulator.world import EPOCH
from cartnet.verification.workload import offers, workload
from cartnet.verification.workload.importer import EXTRA_ITEMS
from cartnet.verification.workload.marketer import Marketer
from cartnet.verification.workload.owner import CODES
from tests.released import LATEST, source
from tests.simulator.assertions import assert_reached
from tests.simulator.profiles import BUSY_SHOP, ScriptedRun, scripted

SIZES = {"lb": 1, "s1": 1, "it": 3}
ORDERS = ("a line had a sale price", "an order was taxed by postcode")
CRASHES_AND_JUMPS: dict[str, Any] = {
    "faults": ("crash leader", "clock jump"),
    "pause_seconds": 3.0,
    "sizes": SIZES,
    "offers": True,
    "books": True,
    "catalogue": CatalogueLimits(),
    **BUSY_SHOP,
}


class EagerMarketer(Marketer):
    """Arranges at once what the usual marketer's steps combine only in many seeds."""

    @override
    async def _manage(self) -> None:
        await self._change_welcome_code()
        await self._rename()
        await self._load_tax_table()
        await self._edit_item()
        await super()._manage()

    @override
    async def _rename(self) -> None:
        """First make the catalogue large, so that the renaming needs a job."""
        for item in EXTRA_ITEMS[:2]:
            await self._write("put_item", item=item, name=item, price=100, stock=9)
        await super()._rename()

    @override
    async def _edit_item(self) -> None:
        """Also restore the classes and surcharges, which other staff keep removing."""
        await super()._edit_item()
        for item in self.scope.items:
            name = self.random.choice(offers.SHIPPING_CLASSES)
            await self._write("change_item", item=item, shipping_class=name)
        await self._change_settings()

    @override
    async def _change_welcome_code(self) -> None:
        """Also restrict the other codes to half of the items."""
        await super()._change_welcome_code()
        for code, terms in CODES.items():
            items = self.random.sample(self.scope.items, 2)
            await self._write("put_discount", code=code, **terms, items=items)


def test_leaders_crash_and_clocks_jump(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(workload, "Marketer", EagerMarketer)
    assert_reached(
        *ORDERS,
        "crash leader",
        "clock jump",
        "a code left out a line",
        "an order had a delivery time",
        "an order paid a surcharge",
        "a checkout was declined with delivery_changed",
        "a sale price was written back",
        "a checkout came too early",
        "a variant inherited a category",
        "a prior price during a merge",
        "a renaming was merging",
        seeds_min=3,
        **{**CRASHES_AND_JUMPS, "pause_seconds": 1.5},
    )


def test_shipping_classes_decline_checkouts(monkeypatch: pytest.MonkeyPatch) -> None:
    # With the usual rules, this takes many seeds. Stricter ones would leave the test
    # above with few orders.
    monkeypatch.setattr(offers, "CLASS_RULE_PROBABILITY", 0.7)
    assert_reached(
        "crash leader",
        "a checkout was declined with not_shippable",
        **CRASHES_AND_JUMPS,
    )


def test_upgrade() -> None:
    assert_reached(
        *ORDERS,
        minutes=0.25,
        former=source(LATEST),
        faults=("reset",),
        sizes=SIZES,
        offers=True,
        **BUSY_SHOP,
    )


@pytest.mark.parametrize("seed", [1, 2, 3])
def test_checkout_is_priced_on_time_if_the_leader_dies_at_a_boundary(seed: int) -> None:
    def script(run: ScriptedRun) -> None:
        cluster, operator = run.cluster, run.workload.operator
        clock = cluster.world.clock

        def call(name: str, **args: object) -> None:
            sent = operator.call("operator", name, args, key=operator.new_key())
            assert cluster.run_until_complete(sent).outcome == "ok"

        run.open_idle_shop()
        run.workload.devices[0].retry_probability = 1
        start = int(EPOCH + clock.seconds()) + 3
        call("change_item", item="A", price=1_000)
        call("put_sale", sale="s", percent="25", starts_at=start, ends_at=start + 6)
        for boundary, price in ((start, 750), (start + 6, 1_000)):
            run.call("add_to_cart", item="A", quantity=1)
            cluster.run_for(boundary - 0.001 - EPOCH - clock.seconds())
            leader = cluster.leader("it")
            cluster.kill(leader)

            assert run.call("checkout").response["total"] == price

            cluster.run_for(max(0, boundary + 2 - EPOCH - clock.seconds()))
            shown = cluster.run_until_complete(operator.read_items())
            assert shown.response["items"][0]["price"] == price
            cluster.start(leader)

    outcome = scripted(script, sizes=SIZES, users=1).run(seed)

    assert outcome.status == 0, outcome.error
