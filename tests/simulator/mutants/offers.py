"""Mutants of dated sales, prior prices, the tax table, codes' rules and categories."""

from typing import Any

from msgspec.structs import replace as changed

from cartnet.shop.books import reports
from cartnet.shop.catalogue import import_jobs, price_history, sale_prices, view
from cartnet.shop.catalogue import rules as catalogue
from cartnet.shop.catalogue.renaming import rename_rules
from cartnet.shop.checkout import allocation
from cartnet.shop.pricing import order_prices, quote
from cartnet.shop.sales import rules as sales
from cartnet.shop.search import updates
from cartnet.shop.tax_table import lookup
from tests.simulator.mutants.mutant import Replace, mutant


@mutant("M380", "checkouts follow a sale's start or end only once reads show it")
def _(replace: Replace) -> None:
    def at_sale_prices(tables: Any, now: int, lines: Any) -> Any:
        return original(tables, sale_prices.schedule(tables).at, lines)

    original = replace(order_prices, "at_sale_prices", at_sale_prices)


@mutant("M381", "the shortest prefix of a postcode decides its tax")
def _(replace: Replace) -> None:
    original = replace(lookup, "matching_patterns", lambda code: original(code)[::-1])


@mutant("M382", "reads show a sale only on items that have been edited")
def _(replace: Replace) -> None:
    def to_response(row: Any, schedule: Any) -> Any:
        return original(row, schedule if row.price_history else None)

    original = replace(catalogue, "to_response", to_response)


@mutant("M383", "the start of a sale asks nobody to reload the catalogue")
def _(replace: Replace) -> None:
    replace(sales, "_request_reload", lambda tables, index: None)


@mutant("M384", "the leader never notices that a sale has started or ended")
def _(replace: Replace) -> None:
    replace(sales, "is_due", lambda tables, now: False)


@mutant("M385", "a sale price that is written back becomes the regular price")
def _(replace: Replace) -> None:
    replace(sale_prices, "_is_sale_price", lambda tables, row, price: False)


@mutant("M386", "a prior price ignores earlier sales")
def _(replace: Replace) -> None:
    def replay(row: Any, schedule: Any, start: int, end: int) -> Any:
        return original(row, schedule._replace(sales=()), start, end)

    original = replace(price_history, "_replay", replay)


@mutant("M387", "an import's prices are recorded as of its merge, not of its commit")
def _(replace: Replace) -> None:
    def with_import_history(tables: Any, old: Any, new: Any) -> Any:
        now = sale_prices.schedule(tables, sale_prices.command_time(tables))
        return price_history.with_history(old, new, now)

    replace(price_history, "with_import_history", with_import_history)


@mutant("M388", "an order keeps the rates of a tax table that was just replaced")
def _(replace: Replace) -> None:
    def is_outdated(tables: Any, command: Any) -> bool:
        return command.place is None and original(tables, command)

    original = replace(allocation, "_has_outdated_place", is_outdated)


@mutant("M389", "the tax report by place leaves out the documents without a place")
def _(replace: Replace) -> None:
    def add_up(rows: Any, by_place: bool) -> Any:
        return original([r for r in rows if r.tax_place or not by_place], by_place)

    original = replace(reports, "_sum", add_up)


@mutant("M390", "a code that applies to one line reduces all of them")
def _(replace: Replace) -> None:
    def shares(amounts: Any, discount: Any, selected: Any) -> Any:
        return original(amounts, discount, selected and [any(selected)] * len(amounts))

    original = replace(quote, "_discount_shares", shares)


@mutant("M391", "a place without a name is logged under the customer's postcode")
def _(replace: Replace) -> None:
    def look_up(tables: Any, country: Any, region: Any, postcode: Any) -> Any:
        found = original(tables, country, region, postcode)
        return found and changed(found, name=found.name or f"ZIP {postcode}")

    original = replace(lookup, "look_up", look_up)


@mutant("M392", "a product counts twice in the parent of two of its categories")
def _(replace: Replace) -> None:
    def one_product_per_path(sums: Any) -> Any:
        return {
            ((product, path), availability, path): values
            for (product, availability, paths), values in sums.items()
            for path in paths.split("\n")
        }

    def update(sql: Any, before: Any, after: Any) -> None:
        original(sql, one_product_per_path(before), one_product_per_path(after))

    original = replace(updates, "_update_categories", update)


@mutant("M393", "the merge of an import erases the items' earlier prices")
def _(replace: Replace) -> None:
    def merge_rows(tables: Any, job: Any) -> None:
        original(tables, job)
        for row in view.stored_page(tables, "", 100):
            tables.put(changed(row, price_history=None))

    original = replace(import_jobs, "_merge_rows", merge_rows)


@mutant("M420", "sales and codes keep the old name of a renamed category")
def _(replace: Replace) -> None:
    replace(rename_rules, "_selection", lambda rename, old, owner, **_: old)


@mutant("M421", "the merge of a renaming skips the stored items")
def _(replace: Replace) -> None:
    def next_ids(tables: Any, row: Any, after: str, limit: int, *, stored: bool) -> Any:
        return original(tables, row, after, limit, stored=stored and limit != step_rows)

    original = replace(view, "next_ids", next_ids)
    step_rows = import_jobs.IMPORT_STEP_ROWS
