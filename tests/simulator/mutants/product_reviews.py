"""Mutants of product reviews, and of the requests for them."""

from cartnet.shop.product_reviews import calls, rules
from cartnet.shop.product_reviews.requests import shipments
from cartnet.shop.unsubscribes import handlers
from tests.simulator.mutants.mutant import Replace, mutant


@mutant("M540", "a review that is hidden or erased stays in its item's totals")
def _(replace: Replace) -> None:
    def write(tables, old, new) -> None:
        if old is not None and old.status == "published":
            tables.put(new)
        else:
            original(tables, old, new)

    original = replace(rules, "write", write)


@mutant("M541", "a shard does not report the orders that it has anonymised")
def _(replace: Replace) -> None:
    replace(calls, "find_anonymised", lambda _tables, _ids: ())


@mutant("M542", "every order with an email address counts as having consent")
def _(replace: Replace) -> None:
    replace(shipments, "_has_consent", lambda order: "email" in (order.contact or ""))


@mutant("M543", "an unsubscribe misses the address's newest order on each shard")
def _(replace: Replace) -> None:
    async def find(*args):
        return (await original(*args))[:-1]

    original = replace(handlers, "find_buyer_orders", find)
