"""Mutants of invoices, credit notes and their ledger."""

from typing import Any

import msgspec

from cartnet.shop.books import ledger, reports, shard_rules
from cartnet.shop.documents import rules as documents
from cartnet.shop.orders import invoicing
from cartnet.shop.orders.rules import reload
from tests.simulator.mutants.mutant import Replace, mutant

changed = msgspec.structs.replace


@mutant("M300", "a document gets another number when its numbering is repeated")
def _(replace: Replace) -> None:
    replace(ledger, "_find", lambda rows, entry: None)


@mutant("M301", "shipping an order adds the time of supply to its invoice")
def _(replace: Replace) -> None:
    def write_due(tables: Any, index: int, now: int, order: Any, result: Any) -> Any:
        if reload(tables, order).delivery == "shipped":
            for row in documents.rows_of(tables, order.log_index):
                document = changed(documents.to_document(row), supplied_at=now)
                tables.put(changed(row, content=documents.encode_content(document)))
        return original(tables, index, now, order, result)

    original = replace(invoicing, "write_due", write_due)


@mutant("M302", "a cancellation credits only the order's refunds, and not the rest")
def _(replace: Replace) -> None:
    def uncredited(tables: Any, order: Any, *more: Any) -> Any:
        return original(tables, changed(order, status=None), *more)

    original = replace(invoicing, "_uncredited", uncredited)


@mutant("M303", "a payment writes no invoice")
def _(replace: Replace) -> None:
    def is_invoice_due(tables: Any, order: Any, view: Any) -> bool:
        return original(tables, changed(order, invoice_at="shipment"), view)

    original = replace(invoicing, "_is_invoice_due", is_invoice_due)


@mutant("M304", "the job overlooks credit notes")
def _(replace: Replace) -> None:
    def list_tasks(tables: Any) -> Any:
        tasks = original(tables)
        invoices = [each for each in tasks.entries if each.kind == "invoice"]
        return changed(tasks, entries=tuple(invoices))

    original = replace(shard_rules, "list_tasks", list_tasks)


@mutant("M305", "the ledger enters a credit note with positive amounts")
def _(replace: Replace) -> None:
    def to_entry(document: Any) -> Any:
        return changed(original(changed(document, kind="invoice")), kind=document.kind)

    original = replace(shard_rules, "to_entry", to_entry)


@mutant("M306", "a document that awaits its number is taken for lost")
def _(replace: Replace) -> None:
    def count(tables: Any) -> Any:
        return changed(original_count(tables), unnumbered=0)

    def list_entries(tables: Any, after: str | None) -> Any:
        page = original_list(tables, after)
        return changed(page, entries=tuple(each for each in page.entries if each.date))

    original_count = replace(shard_rules, "count", count)
    original_list = replace(shard_rules, "list_entries", list_entries)


@mutant("M307", "the tax report leaves out credit notes")
def _(replace: Replace) -> None:
    def add_up(rows: Any, by_place: bool) -> Any:
        return original([row for row in rows if row.kind == "invoice"], by_place)

    original = replace(reports, "_sum", add_up)
