"""Reads the choices that a row lists in one cell, as variants or as a text field.

For the manual:

Wix, Etsy and eBay can list a product's sizes in one cell, and a WooCommerce variation
can stand for any size. Each combination then becomes a variant with the row's price,
and with an id such as ``JUMPER~~m-navy``.

- A row with a counted stock stays one item, because the file does not say how many
  units each variant has. Empty its stock cell to have it split too.
- A later file that names ``JUMPER`` changes all its variants, except for their names
  and for a stock above 0.
- If a later file lists fewer choices, the other variants are hidden.
- In a sheet of your own, such a cell only causes a warning, as ``38,5`` is one size.

A WooCommerce variation that stands for any grind instead keeps its SKU and its stock,
and gets the values as a required choice. Several attributes are combined, as in
``Fine / Light``. The rules above apply only in these cases:

- The attribute is a size or a colour, and the stock is not counted.
- The values exceed the limits of a choice.
- An earlier import has made variants of the row.
"""

import re
from collections.abc import Iterator, Mapping, Sequence
from itertools import compress, product
from math import prod
from typing import Final

from msgspec.structs import replace

from cartnet.base.limits import (
    ITEM_ID_CHARACTERS_MAX,
    ITEM_NAME_CHARACTERS_MAX,
    LABEL_CHARACTERS_MAX,
)
from cartnet.base.short_ids import short_hash, shorten_uniquely
from cartnet.importer.fields.cells.html_text import plain_line
from cartnet.importer.fields.columns.headers import Header
from cartnet.importer.fields.product_rows import ProductRow
from cartnet.importer.products.completion import ItemRow, derive_id
from cartnet.importer.products.linked_options import without_css_colour
from cartnet.importer.products.options import (
    has_open_option,
    option_value,
    platform_options,
)
from cartnet.importer.rows.text import shorten
from cartnet.shop.catalogue.commands import StagedItem
from cartnet.shop.catalogue.details import (
    CHOICES_MAX,
    ID_SEPARATOR,
    TextField,
    check_choices,
)
from cartnet.shop.catalogue.split_ids import id_stem

IMPORT_ROW_VARIANTS_MAX: Final = 500
"""The most variants that an import makes from the choices in one row. A row with more
combinations stays one item.
"""

IMPORT_SPLIT_VARIANTS_MAX: Final = 100_000
"""The most variants that an import makes from the choices in all rows of a file. A
variant counts once more for every 1,000 characters of its description.
"""

_COMMA: Final = re.compile(r"(?<!\\),")

Choices = dict[str, list[str]]
"""The values that a customer can choose, for each option's name."""

Combination = frozenset[tuple[str, str]]
"""The names and values of one variant's options."""


def read_choices(item: ItemRow, header: Header) -> Choices:
    """Return a row's choices, or nothing if it has none or some cannot be read.

    An option that the row has decided is included, with that one value.
    """
    row = item.row
    if header.source == "WooCommerce":
        is_open = row.kind == "variant" and item.parents and has_open_option(row)
        pairs = _open_attributes(row, item.parents[0]) if is_open else []
    elif "choices" in row.lists:
        names = row.numbered("option name", header)
        cells = row.numbered("choices", header).items()
        pairs = [(names.get(number, ""), cell.split(",")) for number, cell in cells]
    elif header.platform.structure == "position" and row.kind == "item":
        options = () if item.product.has_choices else platform_options(row, header)
        pairs = [
            (name, [without_css_colour(value) for value in cell.split(";")])
            for name, cell in options
        ]
    else:
        return {}
    choices = {
        _shorten_label(plain_line(name)): _clean_values(values)
        for name, values in pairs
    }
    is_complete = len(choices) == len(pairs) and all(choices) and all(choices.values())
    return choices if is_complete else {}


def _open_attributes(
    variation: ProductRow, parent: ProductRow
) -> list[tuple[str, list[str]]]:
    """Return a variation's attributes. An empty one gets all values of its product."""
    offered = {name.casefold(): cell for name, cell in _attribute_cells(parent)}
    return [
        (name, [cell] if cell else _COMMA.split(offered.get(name.casefold(), "")))
        for name, cell in _attribute_cells(variation)
    ]


def _attribute_cells(row: ProductRow) -> list[tuple[str, str]]:
    names, cells = row.lists["option name"], row.lists["option value"]
    return [(name, cell) for name, cell in zip(names, cells, strict=False) if name]


def _clean_values(cells: Sequence[str]) -> list[str]:
    """Return the distinct values that are not empty, without their colour codes."""
    values = filter(None, map(option_value, cells))
    return list(dict.fromkeys(map(_shorten_label, values)))


def _shorten_label(text: str) -> str:
    return shorten(text, LABEL_CHARACTERS_MAX)


def fits_text_field(choices: Choices) -> bool:
    """Return whether an item's text field can offer all combinations of choices."""
    if prod(map(len, choices.values())) > CHOICES_MAX:
        return False
    field = make_text_field(choices, {}, set())
    try:
        check_choices(field.choices or ())
    except ValueError:
        return False
    return len(field.label) <= LABEL_CHARACTERS_MAX


def make_text_field(
    choices: Choices, fixed: Mapping[str, str], taken: set[Combination]
) -> TextField:
    """Return a required field that lists the combinations which are not taken yet.

    It names only the options that have several values. The parameters are those of
    :func:`split_item`.
    """
    is_open = [len(values) > 1 for values in choices.values()]
    listed = tuple(
        " / ".join(compress(values, is_open))
        for values in product(*choices.values())
        if _take(dict(zip(choices, values, strict=True)), fixed, taken)
    )
    label = " / ".join(compress(choices, is_open))
    return TextField(label, required=True, choices=listed)


def relabel(item: StagedItem, label: str) -> StagedItem:
    """Return a variant with another label, or with none, and a name to match."""
    title = item.title or item.group or item.name or ""
    name = shorten(f"{title} - {label}" if label else title, ITEM_NAME_CHARACTERS_MAX)
    return replace(item, name=name, option=_shorten_label(label))


def _take(
    options: Mapping[str, str], fixed: Mapping[str, str], taken: set[Combination]
) -> bool:
    """Add a combination to ``taken``. Return False if it is there already."""
    combination = frozenset(options.items())
    if combination in taken or combination.union(fixed.items()) in taken:
        return False
    taken.add(combination)
    return True


def split_item(
    item: StagedItem,
    choices: Choices,
    fixed: Mapping[str, str],
    taken: set[Combination],
    existing: Mapping[str, Mapping[str, str]],
) -> Iterator[StagedItem]:
    """Yield a variant of an item for each combination of choices.

    :param fixed: further options that all variants have, and that no label names.
    :param taken: the combinations that the product has apart from this item. Those of
        the variants are added.
    :param existing: the options of the variants that the shop has, by id. A variant
        keeps its id even if the row's other choices change.
    """
    title = item.title or item.group or item.name or ""
    # Another product may have the same name, and with it the same group.
    group = item.group or shorten_uniquely(
        f"{title} ({item.item})", LABEL_CHARACTERS_MAX
    )
    ids = _variant_ids(item.item, choices, existing)
    for values, variant_id in ids.items():
        options, label = dict(zip(choices, values, strict=True)), " / ".join(values)
        if not _take(options, fixed, taken):
            continue
        yield replace(
            relabel(item, label),
            item=variant_id,
            group=group,
            title=item.title if item.group else title,
            options={**options, **fixed},
            gtin=None,
        )


def _variant_ids(
    item_id: str, choices: Choices, existing: Mapping[str, Mapping[str, str]]
) -> dict[tuple[str, ...], str]:
    """Return the id for each combination of values, in the order of the choices."""
    known = {tuple(map(each.get, choices)): key for key, each in existing.items()}
    ids = {values: known.get(values, "") for values in product(*choices.values())}
    stem = id_stem(item_id) + ID_SEPARATOR
    room, used = ITEM_ID_CHARACTERS_MAX - len(stem), {stem, *ids.values()}
    is_open = [len(values) > 1 for values in choices.values()]
    for values in [each for each in ids if not ids[each]]:
        suffix = derive_id(" ".join(compress(values, is_open)))
        if stem + shorten_uniquely(suffix, room) in used:  # As with "M" and "M+".
            suffix += f"-{short_hash(repr(values))}"
        ids[values] = stem + shorten_uniquely(suffix, room)
        used.add(ids[values])
    return ids
