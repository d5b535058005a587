"""Mutants of drops, choices, and the sales that follow a product."""

from typing import Any

from msgspec.structs import replace as changed

from cartnet.shop.catalogue.inheritance import offers
from cartnet.shop.checkout import allocation, text_checks
from tests.simulator.mutants.mutant import Replace, mutant


@mutant("M600", "an item is sold before its drop")
def _(replace: Replace) -> None:
    replace(allocation, "_waits", lambda *_: False)


@mutant("M601", "a checkout accepts a choice that is not listed")
def _(replace: Replace) -> None:
    def look_up(*args: Any) -> Any:
        checks = original(*args)
        return {item: changed(each, is_listed=True) for item, each in checks.items()}

    original = replace(text_checks, "look_up", look_up)


@mutant("M602", "a product loses its sale when its group is renamed")
def _(replace: Replace) -> None:
    replace(offers, "follow", lambda *_: offers.Offers())
