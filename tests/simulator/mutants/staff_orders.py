"""Mutants of staff orders, once-only codes and the orders' index."""

from itertools import count
from typing import Any

from msgspec.structs import replace as changed

from cartnet.shop.customers import deletion
from cartnet.shop.discounts import once
from cartnet.shop.machines.machine import RuleTable
from cartnet.shop.order_index import indexer
from cartnet.shop.order_index.machine import IndexOrders
from cartnet.shop.orders import fulfilment, invoicing
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.tables import HoldRow, OrderRow
from cartnet.shop.pricing import order_prices, quote
from cartnet.shop.staff_orders import routes
from tests.simulator.mutants.mutant import Replace, mutant


@mutant("M400", "a price that staff have changed is ignored")
def _(replace: Replace) -> None:
    def at_order_prices(tables: Any, now: int, lines: Any, choice: Any) -> Any:
        return order_prices.at_sale_prices(tables, now, lines)

    replace(order_prices, "at_order_prices", at_order_prices)


@mutant("M401", "an order that staff enter as paid gets a stock hold")
def _(replace: Replace) -> None:
    def place(tables: Any, now: int, order: Any, *more: Any) -> Any:
        placed = original(tables, now, order, *more)
        if placed.payment is not None:
            tables.add(HoldRow(order.log_index, now + 60))
        return placed

    original = replace(orders, "place", place)


@mutant("M402", "an order that is handed over is taxed at the buyer's address")
def _(replace: Replace) -> None:
    def with_staff_choice(usual: Any, staff: Any, **options: Any) -> Any:
        shipping = original(usual, staff, **options)
        if staff.handed_over is None:
            return shipping
        return shipping._replace(chosen=changed(shipping.chosen, pickup=False))

    original = replace(quote, "with_staff_choice", with_staff_choice)


@mutant("M403", "the entry that places a paid order writes no invoice")
def _(replace: Replace) -> None:
    def is_invoice_due(tables: Any, order: Any, view: Any) -> bool:
        return order.changes > 0 and original(tables, order, view)

    original = replace(invoicing, "_is_invoice_due", is_invoice_due)


@mutant("M404", "a retry of a staff order may go to another shard")
def _(replace: Replace) -> None:
    attempts = count()

    def guest_name(caller: Any, key: str) -> str:
        return original(caller, f"{key} {next(attempts)}")

    original = replace(routes, "guest_name", guest_name)


@mutant("M405", "an address can use a once-only code twice")
def _(replace: Replace) -> None:
    def describe_use(salt: str, email: str | None) -> Any:
        return original(salt, email and f"{email} {next(uses)}")

    uses, original = count(), replace(once, "describe_use", describe_use)


@mutant("M406", "a restocked order keeps its use of a once-only code")
def _(replace: Replace) -> None:
    replace(once, "give_back", lambda *_: None)


@mutant("M407", "indexing an order restores its erased address")
def _(replace: Replace) -> None:
    def apply(self: Any, tables: Any, index: int, now: int, command: Any) -> Any:
        result = original(self, tables, index, now, command)
        for entry in command.entries if isinstance(command, IndexOrders) else ():
            order = tables.get(OrderRow, entry.order_index)
            if order.contact is None:
                tables.put(changed(order, buyer_email=entry.email))
        return result

    original = replace(RuleTable, "apply", apply)


@mutant("M408", "an order counts as indexed before its invoice has a number")
def _(replace: Replace) -> None:
    query = indexer._BATCH.replace(indexer._REVISION, "changes + documents + 1")
    replace(indexer, "_BATCH", query)


@mutant("M610", "shipping an invoiced order moves its due date")
def _(replace: Replace) -> None:
    def with_due_date(tables: Any, now: int, order: Any) -> Any:
        return original(tables, now, changed(order, due_at=None))

    original = replace(fulfilment, "with_due_date", with_due_date)


@mutant("M611", "a customer is erased who owes money on invoice")
def _(replace: Replace) -> None:
    replace(deletion, "_IS_OWED", "? > ?")
