"""Mutants of swaps, and of the units that exchanges restock."""

from collections import Counter
from typing import Any

from cartnet.shop.catalogue import rules as catalogue
from cartnet.shop.checkout import restocks
from cartnet.shop.checkout.tables import StockSwapRow
from cartnet.shop.checkout.units import sum_rows
from cartnet.shop.machines.machine import RuleTable
from cartnet.shop.swaps import stock
from cartnet.shop.swaps.commands import SwapStock
from tests.simulator.mutants.mutant import Replace, mutant


@mutant("M560", "a repeated request for a swap takes its stock again")
def _(replace: Replace) -> None:
    def apply(self: Any, tables: Any, index: int, now: int, command: Any) -> Any:
        if isinstance(command, SwapStock):
            swap = command.group_id, command.index, command.swap
            if (stored := tables.get(StockSwapRow, swap)) is not None:
                catalogue.sell(tables, index, (+sum_rows(stored.lines)).items())
        return original(self, tables, index, now, command)

    original = replace(RuleTable, "apply", apply)


@mutant("M561", "cancelling a swapped order restocks the old item")
def _(replace: Replace) -> None:
    def units_of(allocation: Any) -> Counter[str]:
        return Counter({line.item: line.quantity for line in allocation.lines})

    replace(restocks, "units_of", units_of)


@mutant("M562", "a swap takes its new units twice")
def _(replace: Replace) -> None:
    def store_decision(*args: Any) -> Counter[str]:
        moved = original(*args)
        moved.update(+moved)
        return moved

    original = replace(stock, "store_decision", store_decision)


@mutant("M563", "a cancellation restocks the units that an exchange has restocked")
def _(replace: Replace) -> None:
    replace(restocks, "record_restock", lambda _tables, _order, _cause, units: units)
