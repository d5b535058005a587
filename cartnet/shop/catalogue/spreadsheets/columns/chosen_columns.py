"""Applies the user's choice of columns to those that were recognised."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from itertools import chain
from typing import Final

from cartnet.shop.catalogue.spreadsheets.columns.column_names import Field, mapped_field
from cartnet.shop.catalogue.spreadsheets.columns.known_platforms import (
    CARTNET,
    PRICE_LIST,
)
from cartnet.shop.catalogue.spreadsheets.columns.letters import column_position
from cartnet.shop.catalogue.spreadsheets.columns.platforms import Platform

_INDIRECT_FIELDS: Final = (
    *("hidden", "track_stock", "options", "compare_at_price", "weight_grams"),
    *("visible", "sale_price"),
)
"""The fields that a platform's columns determine without holding their values."""


def _locate_column(
    reference: str, title_rows: Sequence[list[str]], width: int | None
) -> list[int] | None:
    """Find a column by its title, or else by its letters. Return None if none fits."""
    if not reference:
        return []
    wanted = reference.casefold()
    for titles in title_rows:
        if found := [at for at, each in enumerate(titles) if each.casefold() == wanted]:
            return found[-1:]
    position = column_position(reference)
    return [position] if position is not None and position < (width or 0) else None


def locate_columns(
    name: Field,
    reference: str,
    title_rows: Sequence[list[str]],
    width: int | None,
    platform: Platform,
) -> list[int] | None:
    """Find a field's columns.

    ``name_suffix`` and a price list's ``price`` can have several, as in ``Size+D``.
    """
    whole = _locate_column(reference, title_rows, width)
    is_list_price = name == "price" and platform is PRICE_LIST
    if whole is not None or not (name == "name_suffix" or is_list_price):
        return whole
    positions: list[int] = []
    for part in reference.split("+"):
        if (found := _locate_column(part.strip(), title_rows, width)) is None:
            return None
        positions += found
    return list(dict.fromkeys(positions))


def follow_chosen_table(
    positions: dict[str, list[int]],
    located: Mapping[Field, list[int]],
    titles: Sequence[str],
) -> None:
    """If tables stand side by side, take all columns from the one the user chose.

    :param positions: the columns of each role, which are changed in place.
    """

    def namesakes(position: int) -> list[int]:
        title = titles[position].casefold()
        return [at for at, each in enumerate(titles) if each.casefold() == title]

    for chosen in (*located.get("name", ()), *located.get("price", ())):
        if titles[chosen] and len(tables := namesakes(chosen)) > 1:
            for role, found in positions.items():
                if len(found) == 1 and len(same := namesakes(found[0])) == len(tables):
                    positions[role] = [same[tables.index(chosen)]]
            return


def apply_column_map(
    positions: dict[str, list[int]],
    located: Mapping[Field, list[int]],
    column_map: Mapping[Field, str],
    prices: Mapping[int, int],
    platform: Platform,
) -> None:
    """Replace the columns of each field that the user has named.

    :param positions: the columns of each role, which are changed in place.
    :param located: the positions of the columns in ``column_map`` that exist.
    :param prices: the recognised price columns.
    """
    chosen: dict[str, list[int]] = dict(located.items())
    dropped = set(chosen)
    is_export = platform is not PRICE_LIST and platform is not CARTNET
    if chosen.get("id") and platform.structure != "handle":
        # The file's own ids still link its rows.
        positions["chosen id"] = chosen.pop("id")
        dropped.remove("id")
    if column_map.get("stock") == "" or ("stock" in chosen and is_export):
        dropped.add("track_stock")  # The named column alone decides the stock.
    is_usual_price = all(at in prices for at in chosen.get("price", ()))
    if not is_usual_price or column_map.get("price") == "":
        dropped.add("compare_at_price")  # The sales belong to other prices.
    taken = set(chain(*chosen.values()))
    for role, found in list(positions.items()):
        name = mapped_field(role, column_map)
        if name in _INDIRECT_FIELDS and not set(chosen.get(name, ())).isdisjoint(found):
            # Naming a column such as Visible must not invert its meaning.
            positions[role] = chosen.pop(name)
        elif name == "price" and role != "price":
            continue  # A currency also applies to a price column that the user names.
        elif name in dropped:
            del positions[role]
        elif name not in ("id", "group", "handle") or not is_export:
            positions[role] = [at for at in found if at not in taken]
    positions |= chosen
    for role in [role for role, found in positions.items() if not found]:
        del positions[role]
