"""Mutants of the holds that keep orders from being shipped."""

from typing import Any

from cartnet.shop.orders.holds import flags, refunded, sync
from cartnet.shop.withdrawals.holds_job import HoldsJob
from tests.simulator.mutants.mutant import Replace, mutant


@mutant("M520", "the job removes flags although a shard is silent")
def _(replace: Replace) -> None:
    async def attempt(*args: Any) -> Any:
        return await original(*args) or {}

    original = replace(HoldsJob, "_attempt", attempt)


@mutant("M521", "a flag does not cover its order's exchanges")
def _(replace: Replace) -> None:
    def find_withdrawals(tables: Any, order: Any) -> Any:
        return (each for each in original(tables, order) if each[0] == order.order_id)

    original = replace(flags, "find_withdrawals", find_withdrawals)


@mutant("M522", "ship_order ships goods that have been refunded")
def _(replace: Replace) -> None:
    replace(refunded, "is_refunded", lambda _: False)


@mutant("M523", "an exchange's hold begins without an event")
def _(replace: Replace) -> None:
    replace(sync, "_ANNOUNCED_KINDS", ("withdrawal",))
