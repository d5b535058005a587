"""Reads the options that only new products get.

Releases up to 0.11.0 read fewer options from a file. A product that they have imported
must not be split or renamed when the file is imported again. A row's item therefore
lacks these options, and they are stored beside it. ``plan/option_survey.py`` decides
which products get them.

For the manual:

A product that comes in only one size or colour gets it as an option, so that filters
find it. The value comes from an attribute, from Shopify's standard metafields, or from
the one column that you choose as ``option``. The product's id and name stay the same.

A product that has several colours at once gets them as its ``filter_values``, so that
filters find it by each. That also applies to a product that is already in the shop, if
it has no filter values yet. Of Shopify's colours, the first also becomes an option.

Shopify's linked options hold handles such as ``navy-blue``, which are made readable. A
colour such as ``black-1`` loses its number, unless the product has another black. In
the metafield, a numbered handle that names no colour, such as ``jumper-1``, is left out
and reported. One without a number becomes a colour, because ``fern`` may be one. No
import removes a wrong colour that the shop already has. Correct it in the product form.

A product that is already in the shop without such options or variants stays as it is,
and so do its new rows. ``--update-options`` changes that. If it splits an item, that
item is hidden.
"""

import re
from math import prod
from typing import Final

import msgspec
from msgspec.structs import replace

from cartnet.base.limits import (
    ITEM_NAME_CHARACTERS_MAX,
    ITEM_OPTIONS_MAX,
    LABEL_CHARACTERS_MAX,
)
from cartnet.importer.fields.columns.column_names import role_of
from cartnet.importer.fields.context import Context
from cartnet.importer.fields.product_rows import Note, ProductRow
from cartnet.importer.products.choices import (
    IMPORT_ROW_VARIANTS_MAX,
    IMPORT_SPLIT_VARIANTS_MAX,
    Choices,
    fits_text_field,
    read_choices,
)
from cartnet.importer.products.completion import CHOICES_LEFT_OUT, ItemRow
from cartnet.importer.products.fixed_options import FixedOptionReader, is_size_or_colour
from cartnet.importer.products.linked_options import (
    find_copy_names,
    find_linked_names,
    make_readable,
    without_copy_number,
)
from cartnet.importer.products.options import Option
from cartnet.importer.products.values.descriptions import description_fields
from cartnet.importer.rows.text import one_line, quoted, shorten
from cartnet.shop.api.field_types import Options, is_valid
from cartnet.shop.catalogue.commands import StagedItem
from cartnet.shop.search.size_order import is_size

_TOO_MANY: Final = Note(
    f"An import makes at most {IMPORT_ROW_VARIANTS_MAX} variants with"
    f" {ITEM_OPTIONS_MAX} options from one row, and {IMPORT_SPLIT_VARIANTS_MAX:,} from"
    " one file. These rows have too many choices"
)
_COUNTED: Final = Note(
    "Customers can order these products without choosing a size or colour, because the"
    " file counts only their total stock. To get variants, empty their stock cells"
    " before the first import, and enter each variant's stock afterwards",
    is_warning=True,
)
_LIST_SEPARATOR: Final = re.compile(r"[;|]|(?<!\d),|,(?!\d(?![\d,]))")
"""Matches the separators in ``S, M`` and ``38,39``, but not the comma in ``38,5``."""


class OptionReading(msgspec.Struct, omit_defaults=True):
    """The options that a row gives a new product, beyond those of its item.

    :ivar fixed: the options to add, which change neither the item's name nor its label.
    :ivar linked: the names of the options whose values are Shopify's handles.
    :ivar copies: the names of the linked options whose values lose their copy number.
    :ivar choices: the choices that the row leaves to the customer.
    :ivar descriptions: the description fields, without a list of those choices.
    :ivar can_split: whether the choices may become variants.
    :ivar prefers_field: whether they should rather become the item's text field.
    """

    fixed: dict[str, str] = {}
    linked: list[str] = []
    copies: list[str] = []
    choices: Choices = {}
    descriptions: dict[str, str | None] = {}
    can_split: bool = False
    prefers_field: bool = False

    def apply(self, item: StagedItem) -> StagedItem:
        """Return the item with the fixed options, and with readable linked values.

        A linked value such as ``navy-blue`` is also reworded in the item's label, and
        in its name if that ends with the label.
        """
        options = item.options or {}
        name, label = item.name, item.option or ""
        if self.linked:
            options = {each: self._reword(each, options[each]) for each in options}
            readable = shorten(" / ".join(options.values()), LABEL_CHARACTERS_MAX)
            if name and name.endswith(f" - {label}"):
                name = name.removesuffix(label) + readable
                name = shorten(name, ITEM_NAME_CHARACTERS_MAX)
            label = readable
        # An item without a label gets an empty one. Otherwise the shop would derive a
        # label from the options, and orders would show it.
        return replace(item, name=name, option=label, options=options | self.fixed)

    def _reword(self, name: str, value: str) -> str:
        if name not in self.linked:
            return value
        handle = without_copy_number(value) if name in self.copies else value
        return make_readable(handle)


class OptionReader:
    """Reads the :class:`OptionReading` of each row in a sheet."""

    def __init__(self, context: Context) -> None:
        self._context = context
        self._header = header = context.header
        self._fixed = FixedOptionReader(header)
        self._variants_left = IMPORT_SPLIT_VARIANTS_MAX
        self._list_note: Note | None = None
        title = one_line(header.title_of("option"))
        # A title such as "Variant" is no name for a filter.
        is_named = (
            "option" in header.positions
            and header.untitled.isdisjoint(header.positions["option"])
            and not (header.variants or header.joins_options or role_of(title))
        )
        self._column_name = shorten(title, LABEL_CHARACTERS_MAX) if is_named else ""

    def read(
        self, row: ItemRow, item: StagedItem
    ) -> tuple[StagedItem, OptionReading | None]:
        """Return a row's item with its filter values, and its further options, if any.

        Filter values rename nothing, so products that are in the shop get them too.
        """
        if not self._header.is_platform_export:
            return item, self._read_sheet(row, item)
        choices = read_choices(row, self._header)
        fixed, filter_values = self._fixed.read(row, choices or item.options or ())
        # An option without a name may be the colour.
        if filter_values and (choices or item.options or not item.option):
            item = replace(item, filter_values=item.filter_values or filter_values)
        return item, self._read_export(row, item, choices, fixed)

    def _read_sheet(self, row: ItemRow, item: StagedItem) -> OptionReading | None:
        if not item.option or self._header.is_own_export:
            return None
        self._warn_of_lists(row.row, item)
        if self._column_name and not item.options:
            fixed = {self._column_name: item.option}
            return OptionReading(fixed) if is_valid(fixed, Options) else None
        return None

    def _read_export(
        self, row: ItemRow, item: StagedItem, choices: Choices, fixed: dict[str, str]
    ) -> OptionReading | None:
        count = prod(map(len, choices.values()))
        if count > 1:
            obstacle = self._reserve_variants(row, item, count, choices)
            prefers_field = self._prefers_field(item, choices, obstacle)
            if prefers_field or obstacle is None:
                reading = self._read_choices(row, choices, fixed)
                can_split = obstacle is None
                return replace(
                    reading, can_split=can_split, prefers_field=prefers_field
                )
            row.row.notes.append(obstacle)
        if choices and count == 1:
            _drop_warning(row.row)
            fixed |= {name: values[0] for name, values in choices.items()}
        if item.option and not item.options:
            return None  # Its options have no names, so the others would not either.
        options = item.options or {}
        fixed = {name: value for name, value in fixed.items() if name not in options}
        if fixed and not is_valid(options | fixed, Options):
            fixed = {}
        product = row.parents[0] if row.parents else row.row
        linked = find_linked_names(product, options, self._header)
        copies = find_copy_names(product, options, self._header) if linked else []
        return OptionReading(fixed, linked, copies) if fixed or linked else None

    def _reserve_variants(
        self, row: ItemRow, item: StagedItem, count: int, choices: Choices
    ) -> Note | None:
        """Allow a row ``count`` variants, or else return a note that says why not."""
        cells = "".join(each.text("stock") for each in (row.row, *row.parents[:1]))
        cells += row.row.text("add_stock")
        # A stock of 0 may also come from a word such as "OutOfStock".
        if item.stock or (item.stock == 0 and any(map(str.isdigit, cells))):
            return _COUNTED
        length = len(item.description or "") + len(item.description_markdown or "")
        weight = count * (1 + length // 1_000)
        is_too_many = count > IMPORT_ROW_VARIANTS_MAX or weight > self._variants_left
        if is_too_many or not is_valid(dict.fromkeys(choices, "-"), Options):
            return _TOO_MANY
        self._variants_left -= weight
        return None

    def _prefers_field(
        self, item: StagedItem, choices: Choices, obstacle: Note | None
    ) -> bool:
        """Return whether a row's choices should become its text field.

        Sizes and colours should rather be variants, which filters find.
        """
        if self._header.source != "WooCommerce" or item.text_field:
            return False
        names = [name for name, values in choices.items() if len(values) > 1]
        if obstacle is None and any(map(is_size_or_colour, names)):
            return False
        has_valid_names = is_valid(dict.fromkeys(choices, "-"), Options)
        return has_valid_names and fits_text_field(choices)

    def _read_choices(
        self, row: ItemRow, choices: Choices, fixed: dict[str, str]
    ) -> OptionReading:
        _drop_warning(row.row)
        variant = replace(row, options=[Option(name, "") for name in choices])
        texts = description_fields(variant, self._context)
        if not is_valid(dict.fromkeys(choices, "-") | fixed, Options):
            fixed = {}
        descriptions = {name: text or None for name, text in texts.items()}
        return OptionReading(fixed, choices=choices, descriptions=descriptions)

    def _warn_of_lists(self, row: ProductRow, item: StagedItem) -> None:
        """Warn of a cell such as ``S, M, L`` in an owner's own sheet."""
        label = item.option or ""
        if "," not in label and ";" not in label and "|" not in label:
            return
        for value in item.options.values() if item.options else (label,):
            parts = _LIST_SEPARATOR.split(value)
            # Under a title such as "Variant", "Blue, XL" is one variant's label.
            is_named = item.options or self._column_name
            if len(parts) > 1 and (is_named or all(map(is_size, parts))):
                self._list_note = self._list_note or Note(
                    f"A cell such as {quoted(value)} was imported as one size or"
                    " colour. To let customers choose, give each its own row. These"
                    " items have such a cell",
                    is_warning=True,
                )
                row.notes.append(self._list_note)


def _drop_warning(row: ProductRow) -> None:
    """Remove a row's warning that its choices were left out."""
    row.notes = [note for note in row.notes if note not in CHOICES_LEFT_OUT]
