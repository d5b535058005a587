"""Fills in the cells that a variant's row inherits from its product's row.

It also gives each row's item an id, a name and a group.
"""

import re
import unicodedata
from typing import Final
lazy from sqlite3 import Connection

import msgspec

from cartnet.base.limits import (
    ITEM_ID_CHARACTERS_MAX,
    ITEM_NAME_CHARACTERS_MAX,
    LABEL_CHARACTERS_MAX,
)
from cartnet.base.short_ids import shorten_uniquely
from cartnet.importer.fields.cells.html_text import plain_line
from cartnet.importer.fields.cells.money import parse_number
from cartnet.importer.fields.cells.price_remarks import is_on_request
from cartnet.importer.fields.columns.headers import Header
from cartnet.importer.fields.product_rows import Note, ProductRow, StoredNumber
from cartnet.importer.products.options import (
    Option,
    has_open_option,
    option_values,
    platform_options,
)
from cartnet.importer.products.scratch import DiskMap
from cartnet.importer.products.structures import STRUCTURES, Product, has_group_keys
from cartnet.importer.products.variant_rules import RULES_MAX
from cartnet.importer.rows.text import SCIENTIFIC_ID, one_line

_SKIPPED_KINDS: Final = {
    "parent": "it is a parent row, so only its variants are imported",
    "picture": "it only adds a picture to the product above",
    "choice": "it only describes an option of the product above",
    "rule": "it only changes the variants of the product above",
    "other": "it is not a product",
}
_ANY_VALUE: Final = Note(
    "These variants stood for any value of an option, such as any size. Customers"
    " cannot choose that option until you add variants for it",
    is_warning=True,
)
_WITHOUT_ROWS: Final = Note(
    "Each of these products was imported as one item without variants, because its"
    " options have no rows of their own",
    is_warning=True,
)
CHOICES_LEFT_OUT: Final = (_ANY_VALUE, _WITHOUT_ROWS)
"""The warnings about a row with choices, which apply unless the row is split."""

_INHERITED_LISTS: Final = (
    "option name",
    "category",
    "category levels",
    "gallery",
    "taxes",
    *("text label", "text kind", "text length", "text required", "text choices"),
)
_NOT_ALPHANUMERIC: Final = re.compile(r"[\W_]")
_STORED_DIGITS_MAX: Final = 15
"""A spreadsheet keeps only this many digits of a number."""

_CODE: Final = re.compile(r"(?=.*[\d_])\S+|[A-Z.-]+|[a-z]+-[a-z-]+")
_SEPARATORS: Final = " -–—,/|:("


class ItemRow(msgspec.Struct):
    """A row that describes an item, with all that it takes from other rows.

    :ivar parents: the rows on which its visibility and its stock may depend.
    :ivar group: the key of the product page that it shares with its other variants.
    :ivar title: the heading of the product page. It is empty if ``group`` serves as the
        heading, and None if the file does not say.
    :ivar label: the text that distinguishes it from the other variants of its product.
    :ivar id_source: the texts from which an id is derived if the row has no usable one.
    :ivar token: a text that tells it from another item with the same ``id_source``.
    :ivar former_id: the id that an earlier release gave the item, if it differs from
        the current id.
    :ivar has_only_additions: whether its description lacks a main text.
    :ivar attributes: the names and values that its description lists, once it is read.
    """

    row: ProductRow
    product: Product
    parents: list[ProductRow]
    id: str
    name: str
    group: str = ""
    label: str = ""
    options: list[Option] = []
    id_source: str = ""
    token: str = ""
    former_id: str = ""
    title: str | None = None
    has_only_additions: bool = False
    attributes: list[tuple[str, str]] = []


class RowCompleter:
    """Turns rows into items, adding the values that each inherits from its product.

    Pass all rows to :meth:`survey` before calling :meth:`complete`.
    """

    def __init__(self, header: Header, scratch: Connection) -> None:
        self._header = header
        self._platform = header.platform
        self._structure = STRUCTURES[header.platform.structure](header, scratch)
        self._groups = DiskMap[str](scratch, "product_groups")

    def survey(self, row: ProductRow) -> None:
        if not self._header.is_own_export:
            self._structure.add(row)

    def complete(self, row: ProductRow) -> ItemRow | None:
        """Return a row's item, or else set its ``skip_reason`` and return None."""
        if self._header.is_own_export:
            item_id = row.text("id").strip(" \t\n\xa0")
            group, label = map(row.text, ("group", "option"))
            return ItemRow(row, Product(), [], item_id, row.full_name, group, label)
        parents = self._structure.parents(row)
        item = ItemRow(row, self._structure.product(row), parents, "", "")
        if self._platform.structure == "locations":
            # A file of stock by location only updates the stock, so it must not name or
            # group items.
            labels = option_values(row, self._header)
            item.id_source = "-".join([row.text("handle"), *labels])
            item.id = self._own_id(row) or derive_id(item.id_source)
            return None if row.skip_reason else item
        self._skip_if_not_an_item(item)
        if row.skip_reason:
            return None
        own_name = self._name(row)
        is_member = self._platform.structure == "list" and row.kind == "item"
        if parents and not is_member:
            self._inherit(row, parents[0])
        self._identify(item, own_name, self._product_name(item))
        if self._header.is_platform_export:
            self._apply_rules(item)
            self._skip_if_not_for_sale(row)
        elif not (row.error or row.text("add_stock")) and is_on_request(
            row.text("price")
        ):
            row.skip_reason = "it has no price, or only one on request"
            row.note(
                "These products were left out, because their price is missing or on"
                " request. If they are already in the shop, they keep their price, or"
                " are removed if the file replaces the catalogue",
                is_warning=True,
            )
        return None if row.skip_reason else item

    def _skip_if_not_an_item(self, item: ItemRow) -> None:
        row, variants = item.row, item.product.variants
        if row.skip_reason:
            return
        if row.kind == "parent" and not self._structure.has_variants(row):
            _leave_out(row, "the file has none of its variants")
            return
        # In a price list with groups, any row may update an item.
        is_grouped = self._header.source is None and bool(row.text("group"))
        if row.kind == "item" and self._platform.structure == "position":
            row.kind = "parent" if variants else "item"
        elif (
            row.kind == "item"
            and row.product
            and not is_grouped
            and self._is_blank(row)
        ):
            if item.parents and (row.text("picture") or not row.text("name")):
                row.kind = "picture" if row.text("picture") else "other"
            elif variants > 1 and row.text("handle") and not item.parents:
                row.kind = "parent"
        row.skip_reason = _SKIPPED_KINDS.get(row.kind, "")

    def _is_blank(self, row: ProductRow) -> bool:
        """Return whether a row has none of the cells that make a variant."""
        is_update = self._header.is_platform_export and "price" not in row.texts
        return not (
            row.text("price")
            or option_values(row, self._header)
            or (is_update and row.text("sku"))
        )

    def _skip_if_not_for_sale(self, row: ProductRow) -> None:
        price = row.text("price")
        for role, pattern, reason in self._platform.exclusions:
            if re.fullmatch(pattern, row.word(role)):
                _leave_out(row, reason)
                return
        if _is_negative(price):
            # Point-of-sale systems list discounts as items with a negative price.
            _leave_out(row, "its price is negative")
        # A row with nothing but a SKU can still update an existing item.
        elif (
            "price" in row.texts
            and not price
            and (row.text("name") or row.text("kind"))
        ):
            _leave_out(row, "it has no price")

    def _inherit(self, row: ProductRow, parent: ProductRow) -> None:
        if row.kind == "item" and not row.text("name"):
            # A further row of a product holds one of the product's extra pictures, and
            # not a picture of this variant. So prefer the product's main picture.
            row.texts["picture"] = parent.text("picture") or row.text("picture")
        elif row.kind == "variant" and not row.text("own picture"):
            row.texts["own picture"] = row.texts.pop("picture", "")
        if row.kind == "variant":
            # A variant had no page of its own in the old shop, so it takes its
            # product's handle.
            row.texts.pop("handle", None)
        own_roles = self._structure.own_roles
        if row.text("price") and "sale_price" not in own_roles:
            own_roles |= {"sale_price", "compare_at_price"}
            if parent.word("sale_price") not in ("", "0") and not row.text(
                "sale_price"
            ):
                text = (
                    "These variants keep their own price, although their product is on"
                    " sale"
                )
                row.note(text, is_warning=True)
        for role, text in parent.texts.items():
            if role not in own_roles and not row.text(role):
                row.texts[role] = text
        for role in _INHERITED_LISTS:
            if role in parent.lists and not any(row.lists[role]):
                row.lists[role] = parent.lists[role]

    def _name(self, row: ProductRow) -> str:
        name = row.full_name
        return plain_line(name) if self._header.is_platform_export else one_line(name)

    def _product_name(self, item: ItemRow) -> str:
        if item.row.kind == "variant" and item.parents:
            return self._name(item.parents[0])
        if self._platform.keeps_names and item.product.variants > 1:
            name, prefix = item.row.text("name"), item.product.name_prefix
            # Keep whole words of the text that all variants' names begin with.
            whole = prefix if prefix == name else re.sub(r"\w+\Z", "", prefix)
            first = self._name(item.parents[0] if item.parents else item.row)
            return plain_line(whole).rstrip(_SEPARATORS) or first
        return self._name(item.row)

    def _identify(self, item: ItemRow, own_name: str, product_name: str) -> None:
        """Set an item's id and name, and put a variant on its product's page."""
        row, header = item.row, self._header
        name = product_name or own_name
        item.name = own_name if self._platform.keeps_names and own_name else name
        labels = option_values(row, header)
        if not header.is_platform_export:
            item.label = " / ".join(labels) or row.text("option")
        elif self._is_variant(item, labels):
            item.options = platform_options(row, header)
            item.label = self._label(item, labels, own_name.removeprefix(name))
            labels = labels if self._platform.structure == "handle" else [item.label]
        else:
            labels = []
        is_reference = self._platform.structure == "reference"
        handle = row.text("parent" if is_reference else "handle")
        item.id_source = "-".join([handle or name, *labels])
        tokens = "-".join(map(row.text, ("token", "product", "id")))
        item.token = tokens.strip("-") or row.text("picture")
        item.id = self._own_id(row) or derive_id(item.id_source)
        if header.may_have_former_ids and row.kind == "item":
            own_id = str(row.text("id")) if header.had_id_column else ""
            former_id = own_id or derive_id(item.id_source)
            item.former_id = "" if former_id == item.id else former_id
        if "group" in header.positions:
            item.group, item.label = row.text("group"), row.text("option")
            if name and item.group and has_group_keys(header):
                item.title = _group_title(item, name)
        elif labels or (item.label and header.is_platform_export):
            full_name = f"{name} - {item.label}"
            fits = len(full_name) <= ITEM_NAME_CHARACTERS_MAX
            if name and labels and fits and not self._platform.keeps_names:
                item.name = full_name
            item.group = name and self._group(name, handle or self._product_key(item))
            if name:
                item.title = "" if name == item.group else name

    def _is_variant(self, item: ItemRow, labels: list[str]) -> bool:
        row, product, structure = item.row, item.product, self._platform.structure
        if row.kind == "variant":
            if self._platform.name == "WooCommerce" and has_open_option(row):
                row.notes.append(_ANY_VALUE)
            return structure != "reference" or bool(item.parents)
        has_choices = product.has_choices or any(row.lists.get("choices", ()))
        if has_choices or (labels and structure == "position"):
            row.notes.append(_WITHOUT_ROWS)
            return False
        if self._platform.keeps_names:
            return product.variants > 1
        # "Regular" alone is a placeholder. It is a real option only if the product has
        # another one, such as "Large".
        has_options = bool(labels) or product.has_options
        return has_options and structure in ("handle", "continuation")

    def _label(self, item: ItemRow, labels: list[str], name_suffix: str) -> str:
        """Return the text that tells a variant from the others on its page."""
        row, suffix = item.row, name_suffix.strip(" -–,")
        values = [option.value for option in item.options] or labels
        label = " / ".join(values) or plain_line(row.text("option"))
        if self._platform.structure == "reference":
            return suffix or label or row.text("id")
        return label or suffix or row.text("sku") or row.text("id")

    def _group(self, name: str, key: str) -> str:
        """Return the group name for a product's variants, which must be unique."""
        is_first_of_name = self._groups.setdefault(name, key) == key
        group = name if is_first_of_name else f"{name} ({key})"
        return shorten_uniquely(group, LABEL_CHARACTERS_MAX)

    def _product_key(self, item: ItemRow) -> str:
        """Return a text that identifies an item's product in every export."""
        first = item.parents[0] if item.parents else item.row
        if self._header.source is None:
            return ""
        if self._platform.product_role == "name":
            return plain_line(first.text("category"))
        return first.text("product") or first.text("id") or first.text("sku")

    def _own_id(self, row: ProductRow) -> str:
        """Return the id that a row gives its item, or else an empty string."""
        if not self._header.is_platform_export:
            text = row.text("sku") or row.text("id")
            if isinstance(text, StoredNumber) and len(text) > _STORED_DIGITS_MAX:
                note = "A spreadsheet may have changed the last digits of these ids"
                row.note(f"{note}; format their column as Text", is_warning=True)
            return text.strip(" \t\n\xa0")
        # In files that link rows by position, a variant's id cell is not unique: it
        # repeats its product's id, or comes from a separate series of numbers.
        has_number = row.kind == "item" or self._platform.structure != "position"
        roles = ("sku", "id") if has_number else ("sku",)
        for role in ("chosen id",) if "chosen id" in row.texts else roles:
            text = row.text(role)
            text = text if text.isprintable() else plain_line(text)
            if self._platform.has_sku_lists and "," in text:
                problem = "the SKU cell contains a list"
            elif len(text) > ITEM_ID_CHARACTERS_MAX:
                problem = f"the SKU has more than {ITEM_ID_CHARACTERS_MAX} characters"
            elif SCIENTIFIC_ID.fullmatch(text):
                problem = (
                    "a spreadsheet has shortened the SKU to a form such as 1.2E+12"
                )
            elif text:
                return str(text)
            else:
                continue
            row.note(f"Given another id, because {problem}")
        return ""

    def _apply_rules(self, item: ItemRow) -> None:
        if len(item.product.rules) > RULES_MAX:
            _leave_out(item.row, f"its product has more than {RULES_MAX} rules")
            return
        for rule in item.product.rules:
            if rule.selects(item.row, item.options):
                item.parents = [*item.parents, rule.row]
                rule.change_price(item.row)


def _group_title(item: ItemRow, name: str) -> str | None:
    """Return the ``title`` of an item in a price list whose groups may be codes."""
    product = item.product
    if product.has_names or item.row.name_suffix:
        if not _CODE.fullmatch(item.group):
            return None
        # Use the whole words with which the names of all variants begin.
        shared = product.name_prefix.rpartition(" ")[0].rstrip(_SEPARATORS)
        name = one_line(shared or item.row.text("name"))
    return "" if name == item.group else name


def _is_negative(cell: str) -> bool:
    try:
        return not cell[:1].isdigit() and parse_number(cell).value < 0
    except ValueError:
        return False  # The invalid price is reported later, when the row is converted.


def _leave_out(row: ProductRow, reason: str) -> None:
    """Skip a row and warn about it, because the owner may expect it to be imported."""
    row.skip_reason, row.notes = reason, []
    row.note(f"Each of these rows was left out, because {reason}", is_warning=True)


def derive_id(text: str) -> str:
    """Derive a stable item id from a text. An empty text gives an empty id."""
    words = _NOT_ALPHANUMERIC.sub(
        # Keep combining marks, which are the vowels of many scripts.
        lambda sign: sign[0] if unicodedata.category(sign[0])[0] == "M" else "-",
        text.casefold(),
    )
    return shorten_uniquely(re.sub("-+", "-", words).strip("-"), ITEM_ID_CHARACTERS_MAX)
