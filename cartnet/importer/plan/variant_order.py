"""Keeps the variants of new products in the order of the file's rows."""

import re
from collections.abc import Container
from functools import lru_cache
from itertools import groupby
from operator import itemgetter
from typing import Final
lazy from sqlite3 import Connection

from cartnet.shop.search.size_order import SizeOrder, main_sizes
from cartnet.shop.search.text import variant_key

_VARIANTS: Final = (
    "SELECT product, rowid, label FROM changes WHERE product != ''"
    " AND product NOT IN old_groups ORDER BY product, row, place"
)
_SET_POSITION: Final = (
    "UPDATE changes SET item ="
    " CAST(json_set(CAST(item AS TEXT), '$.variant_position', ?) AS BLOB)"
    " WHERE rowid = ?"
)


def number_variants(scratch: Connection) -> None:
    """Add positions to a comparison's table of changes.

    A product gets none if one of its rows has no label there, or if the shop would sort
    it in the same way. Nor does one in alphabetical order, such as L, M, S, because
    nobody has chosen that order. Nor has anybody chosen jumbled sizes, such as XL, S,
    M, so such a product keeps only the order of its other options.
    """
    sort_key = lru_cache(maxsize=1024)(variant_key)
    for _, rows in groupby(scratch.execute(_VARIANTS), itemgetter(0)):
        labels = {rowid: label for _, rowid, label in rows}
        listed = list(labels.values())
        if not all(listed) or listed == sorted(listed, key=str.casefold):
            continue
        by_shop = sorted(listed, key=sort_key)
        if listed == by_shop:
            continue
        order = list(labels)
        if jumbled := _find_jumbled_sizes(listed):
            others = _rank_other_options(listed, jumbled)
            if others == _rank_other_options(by_shop, jumbled):
                continue
            order = _sort_sizes(labels, others, jumbled)
        scratch.executemany(_SET_POSITION, enumerate(order, 1))


def _split(label: str) -> list[str]:
    return re.split(" / |, ", label)


def _find_jumbled_sizes(labels: list[str]) -> dict[int, SizeOrder]:
    """Return the proper order of each option whose sizes run neither up nor down.

    Large, Medium, Small counts as jumbled, because that order is alphabetical. The keys
    are the options' places in a label.
    """
    jumbled = {}
    for place, column in enumerate(zip(*map(_split, labels), strict=False)):
        if sizes := main_sizes(dict.fromkeys(column)):
            order = SizeOrder(sizes)
            ascending = sorted(sizes, key=order.key)
            is_alphabetical = sizes == sorted(sizes, key=str.casefold)
            if sizes != ascending and (is_alphabetical or sizes != ascending[::-1]):
                jumbled[place] = order
    return jumbled


def _rank_other_options(labels: list[str], sizes: Container[int]) -> dict[str, int]:
    """Number the labels' combinations of other options in the order they first appear.

    "Red / M", "Blue / S" and "Red / S" get 0, 1 and 0.

    :param sizes: the places in a label that hold sizes, and are ignored.
    """
    seen: dict[tuple[str, ...], int] = {}
    ranks = {}
    for label in labels:
        values = (v for place, v in enumerate(_split(label)) if place not in sizes)
        ranks[label] = seen.setdefault(tuple(values), len(seen))
    return ranks


def _sort_sizes(
    labels: dict[int, str], ranks: dict[str, int], sizes: dict[int, SizeOrder]
) -> list[int]:
    """Return the keys of ``labels`` by rank, and within a rank from small to large."""

    def key(rowid: int) -> tuple[int, list[str]]:
        values = _split(labels[rowid])
        return ranks[labels[rowid]], [sizes[n].key(values[n]) for n in sizes]

    return sorted(labels, key=key)
