"""Makes sales, their exclusions and discount codes name a product's successor."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Final, NamedTuple

import msgspec
from msgspec.structs import replace

from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.catalogue.sale_prices import SALES_BYTES_MAX, DatedSale
from cartnet.shop.catalogue.succession import Product
from cartnet.shop.catalogue.tables import CURRENT_SALES, SalesRow
from cartnet.shop.discounts import rules as discounts
from cartnet.shop.discounts.selection import SELECTION_ENTRIES_MAX, Selection
from cartnet.shop.discounts.tables import DiscountRow
from cartnet.shop.machines.stored_rejections import stored_rejection

type _Successors = Mapping[Product, Sequence[Product]]
type _Rewrite = Callable[[Sequence[Selection], _Successors], list[Selection]]

_TOO_LARGE: Final = stored_rejection(
    "too_large",
    "The sales or the discount codes name too many products to take the new group."
    " Remove a code or a scheduled sale first.",
)


class _SelectionFull(Exception):
    """A selection has no room for the ids of a split item's variants."""


class Offers(NamedTuple):
    """The sales and codes that an edit changes.

    :ivar sales: The new value of ``SalesRow.sales``, or None if there are no sales.
    :ivar interim_sales: Its value while the items are written. It has both the old and
        the new names, because price histories compare an item's old and new row.
    """

    interim_sales: str | None = None
    sales: str | None = None
    codes: Sequence[DiscountRow] = ()


def list_named(tables: Tables) -> set[Product]:
    """Return the groups and items that the codes and the unended sales name."""
    selections = [discounts.selection_of(code) for code in _list_codes(tables)]
    if row := tables.get(SalesRow, CURRENT_SALES):
        for sale in _decode_sales(row):
            if sale.state_at(row.shown_at) != "ended":
                selections += [sale.selection, *(e.selection for e in sale.exclusions)]
    return {name for selection in selections for name in _names_in(selection)}


def follow(tables: Tables, successors: _Successors) -> Offers | CommandRejected:
    """Return the sales and codes with the names of some products' successors."""
    if not successors:
        return Offers()
    try:
        return _rewrite_offers(tables, successors)
    except _SelectionFull:
        return _TOO_LARGE


def _rewrite_offers(
    tables: Tables, successors: _Successors
) -> Offers | CommandRejected:
    codes, length = [], 0
    for code in _list_codes(tables):
        old = discounts.selection_of(code)
        (new,) = _replace_names([old], successors)
        if new != old:
            codes.append(code := replace(code, selection=_encode(new)))
        length += discounts.rule_bytes(code)
    if codes and length > discounts.DISCOUNT_RULES_BYTES_MAX:
        return _TOO_LARGE
    if (row := tables.get(SalesRow, CURRENT_SALES)) is None:
        return Offers(codes=codes)
    sales = _rewrite_sales(row, successors, _replace_names)
    if len(sales.encode()) > max(SALES_BYTES_MAX, len(row.sales.encode())):
        return _TOO_LARGE
    return Offers(_rewrite_sales(row, successors, _add_names), sales, codes)


def store_sales(tables: Tables, sales: str | None) -> None:
    """Store rewritten sales. No reload is needed, as only edited items are affected."""
    row = tables.get(SalesRow, CURRENT_SALES)
    if row is not None and sales not in (None, row.sales):
        tables.put(replace(row, sales=sales))


def _rewrite_sales(row: SalesRow, successors: _Successors, rewrite: _Rewrite) -> str:
    """Return the sales as JSON. Ended ones stay, as an edit records an item's past."""

    def rewrite_sale(sale: DatedSale) -> DatedSale:
        (selection,) = rewrite([sale.selection], successors)
        excluded = rewrite([each.selection for each in sale.exclusions], successors)
        pairs = zip(sale.exclusions, excluded, strict=True)
        exclusions = tuple(replace(each, selection=new) for each, new in pairs)
        return replace(sale, selection=selection, exclusions=exclusions)

    return _encode(
        [
            sale if sale.state_at(row.shown_at) == "ended" else rewrite_sale(sale)
            for sale in _decode_sales(row)
        ]
    )


def _add_names(parts: Sequence[Selection], successors: _Successors) -> list[Selection]:
    """Return some selections with the successors of the products that they name."""

    def widen(part: Selection) -> Selection:
        names = _names_in(part)
        added = [each for name in names for each in successors.get(name, ())]
        return _with_products(part, names + added)

    return [widen(part) for part in parts]


def _replace_names(
    parts: Sequence[Selection], successors: _Successors
) -> list[Selection]:
    """Like :func:`_add_names`, but drop the groups that are now empty.

    An item's id stays too, unless it has passed to a group and the selections together
    would be too long. Without a group, only that id leads to the item's later variants.
    """
    widened = _add_names(parts, successors)
    is_full = sum(each.entry_count for each in widened) > SELECTION_ENTRIES_MAX
    dropped = {
        old
        for old, (new, *_) in successors.items()
        if old[0] == "group" or (is_full and new[0] == "group")
    }
    kept = [
        _with_products(p, [n for n in _names_in(p) if n not in dropped])
        for p in widened
    ]
    before, after = (sum(p.entry_count for p in each) for each in (parts, kept))
    if after > max(before, SELECTION_ENTRIES_MAX):
        raise _SelectionFull
    return kept


def _names_in(selection: Selection) -> list[Product]:
    groups = [("group", name) for name in selection.groups]
    return groups + [("item", name) for name in selection.items]


def _with_products(selection: Selection, products: Iterable[Product]) -> Selection:
    """Return a selection that names these products in place of its present ones."""
    unique = dict.fromkeys(products)
    groups = tuple(name for kind, name in unique if kind == "group")
    items = tuple(name for kind, name in unique if kind == "item")
    return replace(selection, groups=groups, items=items)


def _list_codes(tables: Tables) -> list[DiscountRow]:
    return tables.select(DiscountRow, "removed = 0 ORDER BY code")


def _decode_sales(row: SalesRow) -> list[DatedSale]:
    return msgspec.json.decode(row.sales, type=list[DatedSale])


def _encode(value: object) -> str:
    return msgspec.json.encode(value).decode()
