"""Finds the cells that were edited in an export, for a three-way merge with the shop.

An export for editing has a digest in each row. For each field that is not blank, the
digest has a letter that names the field, and a hash of the value. It ends with a hash
of the shop's id, unless an earlier release made it, and begins with a hash of the
item's id and of the other hashes. A digest consists of letters, so that no spreadsheet
takes it for a number, and replacing digits or points spares it.

All of a row's cells are applied if the shop has never had its item, or if its digest
belongs to another row or another shop. An import that replaces the catalogue keeps the
items of unedited rows.
"""

from hashlib import blake2s
from string import ascii_uppercase
from typing import Any, Final

from msgspec.structs import replace

from cartnet.config.shop import parse_tax_rate
from cartnet.importer.fields.columns.headers import Header
from cartnet.importer.fields.product_rows import ProductRow
from cartnet.shop.catalogue.commands import StagedItem
from cartnet.shop.catalogue.results import DescribedItem
from cartnet.shop.settings.entries import STANDARD_CLASS

Edits = dict[str, str]
"""The edited fields of a row, each with the hash of the value that was exported."""

# Exported files depend on this order, so add new fields at the end.
_FIELDS: Final = """
    name price stock description category picture hidden tax group option tax_class
    weight_grams requires_shipping compare_at_price track_stock options pictures title
    brand gtin net_content handle description_markdown extra_categories preorder_date
    text_field variant_position shipping_class lead_days filter_values seo_title
    seo_description scheduled_sale available_from
    """.split()
# No hash contains one of these letters.
_ALPHABET: Final = ascii_uppercase + "aeioulmsx"
_SHOP_LETTER: Final = "y"
_LETTERS: Final = {name: _ALPHABET[at] for at, name in enumerate(_FIELDS)}
_HASH_LETTERS: Final = 8
_CONSONANTS: Final = str.maketrans("0123456789ae", "ghjknpqrtvwz")


def make_digest(item: DescribedItem, shop_id: str | None) -> str:
    """Return the digest for an item's row in an export."""
    hashes = "".join(
        letter + found
        for name, letter in _LETTERS.items()
        if (found := _hash_field(item, name))
    )
    if shop_id:
        hashes += _SHOP_LETTER + hash_shop_id(shop_id)
    return _hash(f"{item.id}\n{hashes}") + hashes


def hash_shop_id(shop_id: str) -> str:
    """Hash a shop's id without the suffix that each restore replaces."""
    return _hash(shop_id.partition("_")[0])


def find_exporter(digest: str) -> str:
    """Return the :func:`hash_shop_id` in a valid digest, or else an empty string."""
    return digest.partition(_SHOP_LETTER)[2]


def find_edits(digest: str, item: StagedItem, header: Header) -> Edits | None:
    """Return a row's edits, or None if its digest is damaged or is another item's."""
    seal, hashes = digest[:_HASH_LETTERS], digest[_HASH_LETTERS:]
    if seal != _hash(f"{item.item}\n{hashes}"):
        return None
    item = _align_pictures(item, header)
    exported = {
        name: hashes.partition(letter)[2][:_HASH_LETTERS]
        for name, letter in _LETTERS.items()
        if getattr(item, name) is not None
    }
    return {
        name: old for name, old in exported.items() if old != _hash_field(item, name)
    }


def is_exported_rate(digest: str, rate: str) -> bool:
    """Return whether a row was exported with this tax rate."""
    return _LETTERS["tax"] + _hash(str(parse_tax_rate(rate))) in digest


def is_exported_date(digest: str, day: str) -> bool:
    """Return whether a row was exported with this pre-order date."""
    return _LETTERS["preorder_date"] + _hash(day) in digest


def warn_of_empty_cells(digest: str, row: ProductRow, item: StagedItem) -> None:
    """Warn of the cells that were exported with a value, and cannot be cleared."""
    names = ["name", "price", "hidden", "requires_shipping", "track_stock"]
    if _LETTERS["track_stock"] not in digest and item.track_stock is not False:
        names.append("stock")
    for name in names:
        if name in row.texts and getattr(item, name) is None:
            row.note(
                f"The column {name} is empty or shows an error for these items, so they"
                " keep the shop's value",
                is_warning=True,
            )


def merge_edits(
    edits: Edits, item: StagedItem, old: DescribedItem, header: Header
) -> tuple[StagedItem, list[str], list[str]]:
    """Reduce a row's item to its edited fields.

    Also return the fields that have changed in the shop since the export: first those
    that keep the shop's value, and then those that an edit overwrites.
    """
    item = _align_pictures(item, header)
    differing = [
        name
        for name in _LETTERS
        if getattr(item, name) not in (None, getattr(old, name))
        and _normalise(item, name) != _normalise(old, name)
    ]
    values: dict[str, Any] = {name: None for name in _LETTERS if name not in edits}
    if item.description_markdown and "description_markdown" not in edits:
        # A description that is sent alone would clear the Markdown.
        values["description_markdown"] = old.description_markdown
    if "options" in edits and "option" not in edits and item.option == "":
        # Options that are sent alone would give a product in one size a label.
        values["option"] = old.option or ""
    if "picture" not in edits and "pictures" in edits and item.pictures:
        values["pictures"] = tuple(filter(None, (old.picture, *item.pictures[1:])))
    return (
        replace(item, **values),
        [name for name in differing if name not in edits],
        [
            name
            for name in differing
            if edits.get(name) not in (None, _hash_field(old, name))
        ],
    )


def _align_pictures(item: StagedItem, header: Header) -> StagedItem:
    """Keep the first picture's place free, if its column has been deleted."""
    if item.pictures and "picture" not in header.positions:
        return replace(item, picture=None, pictures=("", *item.pictures))
    return item


def _normalise(item: StagedItem | DescribedItem, name: str) -> str:
    """Return a text that is equal for equal values of a field, and empty if blank."""
    value = getattr(item, name)
    if name in ("requires_shipping", "track_stock"):
        value = not value
    if not value or (name == "tax_class" and value == STANDARD_CLASS):
        return ""
    match name:
        case "tax":
            return str(parse_tax_rate(value))
        case "options":
            return "\n".join(map("\t".join, value.items()))
        case "extra_categories" | "filter_values":
            return "\n".join(value)
        case "text_field":
            parts = value.label, value.max_length, value.required
            return "\n".join((*map(str, parts), *(value.choices or ())))
        case "scheduled_sale":
            return f"{value.price}\n{value.starts_at}\n{value.ends_at}"
        case "pictures":
            return " ".join(value[1:])
    return str(value).replace("\r\n", "\n").replace("\r", "\n")


def _hash_field(item: StagedItem | DescribedItem, name: str) -> str:
    text = _normalise(item, name)
    return text and _hash(text)


def _hash(text: str) -> str:
    return blake2s(text.encode()).hexdigest()[:_HASH_LETTERS].translate(_CONSONANTS)
