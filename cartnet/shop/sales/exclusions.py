"""Converts between a sale's three lists of exclusions and their dated, stored form."""

from typing import NamedTuple

from cartnet.shop.catalogue.sale_prices import DatedSale, Exclusion
from cartnet.shop.discounts.selection import Selection
from cartnet.shop.sales.commands import PutSale


class _Change(NamedTuple):
    categories: tuple[str, ...] | None
    groups: tuple[str, ...] | None
    items: tuple[str, ...] | None
    exclude_reduced: None = None


def merged(sale: DatedSale | None) -> Selection:
    """Return all names that a sale excludes."""
    parts = [] if sale is None else [each.selection for each in sale.exclusions]
    return Selection(
        tuple([name for part in parts for name in part.categories]),
        tuple([name for part in parts for name in part.groups]),
        tuple([name for part in parts for name in part.items]),
    )


def requested(old: DatedSale | None, command: PutSale) -> Selection:
    """Return all names that a command wants excluded. An omitted list is kept."""
    lists = command.excluded_categories, command.excluded_groups, command.excluded_items
    return merged(old).updated(_Change(*lists))


def difference(names: Selection, others: Selection) -> Selection:
    """Return the names that are not among ``others``."""
    return Selection(
        tuple([each for each in names.categories if each not in others.categories]),
        tuple([each for each in names.groups if each not in others.groups]),
        tuple([each for each in names.items if each not in others.items]),
    )


def starting_at(time: int, names: Selection) -> tuple[Exclusion, ...]:
    """Return the exclusions to store for some names, of which there may be none."""
    return (Exclusion(time, names),) if names.entry_count else ()
