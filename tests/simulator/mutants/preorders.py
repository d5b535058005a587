"""Mutants of pre-orders and personal texts."""

from typing import Any

from msgspec.structs import replace as changed

from cartnet.shop.carts import rules as carts
from cartnet.shop.catalogue import bulk_changes
from cartnet.shop.orders import app_holds, fulfilment
from cartnet.shop.preorders import list_route, routes
from tests.simulator.mutants.mutant import Replace, mutant


@mutant("M460", "a release without a name ends a pre-order's hold")
def _(replace: Replace) -> None:
    replace(app_holds, "PREORDER_HOLDER", "nobody:")


@mutant("M461", "pre-orders are released while their item has a date")
def _(replace: Replace) -> None:
    async def accept(*_: Any) -> None:
        pass

    replace(routes.PreorderRoutes, "_require_no_date", accept)


@mutant("M462", "a release skips the shards")
def _(replace: Replace) -> None:
    async def skip(*_: Any) -> None:
        pass

    replace(routes.PreorderRoutes, "_send_each", skip)


@mutant("M463", "the list of pre-orders lacks the newest order")
def _(replace: Replace) -> None:
    async def read_page(*args: Any, **named: Any) -> Any:
        return (await original(*args, **named))[:-1]

    original = replace(list_route, "read_page", read_page)


@mutant("M464", "a cart trims personal texts")
def _(replace: Replace) -> None:
    def encode(texts: Any, quantity: int) -> Any:
        return original([changed(e, text=e.text.strip()) for e in texts], quantity)

    original = replace(carts, "encode_texts", encode)


@mutant("M465", "goods that arrive in two tabs are added twice")
def _(replace: Replace) -> None:
    replace(bulk_changes, "_check_preorder", lambda *_: None)


@mutant("M466", "the expected units are one too few, so an arrival oversells")
def _(replace: Replace) -> None:
    async def find_totals(*args: Any) -> Any:
        found = await original(*args)
        return changed(found, expected=found.expected and found.expected - 1)

    original = replace(list_route.PreorderListRoute, "_find_totals", find_totals)


@mutant("M467", "a waiting pre-order can be packed")
def _(replace: Replace) -> None:
    def mark(tables: Any, now: int, order: Any, command: Any) -> Any:
        if order.waits_for("C"):
            order = changed(order, delivery="packed")
            tables.put(order)
        return original(tables, now, order, command)

    original = replace(fulfilment, "mark", mark)


@mutant("M490", "the units on hand leave out the open orders, so an arrival oversells")
def _(replace: Replace) -> None:
    async def read_totals(*args: Any, **named: Any) -> Any:
        return changed(await original(*args, **named), unpacked=[])

    original = replace(list_route, "read_totals", read_totals)
