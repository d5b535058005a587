"""Mutants of the review that follows a restore."""

from cartnet.shop.restores import rules
from tests.simulator.mutants.mutant import Replace, mutant


@mutant("M370", "a restored shard holds its orders only once the inventory tells it to")
def _(replace: Replace) -> None:
    replace(rules, "begin_in_shard", lambda _tables, _review, _now: None)


@mutant("M371", "finishing a review leaves the postponed deadlines in place")
def _(replace: Replace) -> None:
    replace(rules, "_release_orders", lambda _tables, _now: None)
