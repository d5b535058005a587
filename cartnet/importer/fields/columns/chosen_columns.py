"""Overrides the automatically recognised columns with those that the user chose."""

from collections.abc import Mapping, Sequence
from itertools import chain
from typing import Final

from cartnet.importer.fields.columns.column_names import Field, mapped_field
from cartnet.importer.fields.columns.known_platforms import (
    CARTNET,
    PRICE_LIST,
)
from cartnet.importer.fields.columns.platforms import Platform
from cartnet.importer.rows.letters import column_position

_INDIRECT_FIELDS: Final = (
    *("hidden", "track_stock", "options", "compare_at_price", "weight_grams"),
    *("visible", "sale_price", "tax", "tax_class"),
)
"""The fields that a platform's export may give indirectly.

For example, ``hidden`` may follow from a column that says whether an item is visible.
"""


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
    """Return the positions of the columns that the user chose for a field, or None.

    ``name_suffix``, ``option`` and a price list's ``price`` can have several columns,
    as in ``Size+D``.
    """
    whole = _locate_column(reference, title_rows, width)
    is_list_price = name == "price" and platform is PRICE_LIST
    if whole is not None or not (name in ("name_suffix", "option") or is_list_price):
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
    """If a sheet has tables side by side, take every column from the same table.

    That is the table in which the user has chosen the column of names or of prices.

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
        # The chosen column gives the items' ids, but the file's own id column is still
        # needed to link the rows of a product.
        positions["chosen id"] = chosen.pop("id")
        dropped.remove("id")
    if column_map.get("stock") == "" or ("stock" in chosen and is_export):
        dropped.add("track_stock")  # The named column alone decides the stock.
    is_usual_price = all(at in prices for at in chosen.get("price", ()))
    if not is_usual_price or column_map.get("price") == "":
        # The file's compare-at prices belong to a price column that is not imported.
        dropped.add("compare_at_price")
    taken = set(chain(*chosen.values()))
    for role, found in list(positions.items()):
        name = mapped_field(role, column_map)
        if name in _INDIRECT_FIELDS and not set(chosen.get(name, ())).isdisjoint(found):
            # Keep the column's recognised role. Otherwise, choosing a column such as
            # Visible for ``hidden`` would invert its meaning.
            positions[role] = chosen.pop(name)
        elif name == "price" and role != "price":
            continue  # A currency also applies to a price column that the user names.
        elif name in dropped and (role != "address" or name == "handle"):
            del positions[role]
        elif name not in ("id", "group", "handle") or not is_export:
            positions[role] = [at for at in found if at not in taken]
    positions |= chosen
    for role in [role for role, found in positions.items() if not found]:
        del positions[role]
