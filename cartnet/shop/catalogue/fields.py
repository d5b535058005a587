"""Applies the fields of a command or of an import to an item's row."""

import re
from typing import Any, Final

import msgspec

from cartnet.base.categories import category_path
from cartnet.base.limits import LABEL_CHARACTERS_MAX, STOCK_MAX
from cartnet.config.shop import format_tax_rate, parse_tax_rate
from cartnet.shop.catalogue.details import DETAILS, ItemChange, ScheduledSale, TextField
from cartnet.shop.catalogue.tables import DescriptionRow, ItemRow
from cartnet.shop.settings.entries import STANDARD_CLASS

_BLANK: Final = ItemRow("", "", 0, 0, 0, 0, 0, 0)
_NO_DESCRIPTION: Final = DescriptionRow("", "")
_COLUMNS: Final = tuple((each.name, each.column) for each in DETAILS)

_words = re.compile(r"\w+").findall
_encode = msgspec.json.Encoder().encode
_decode_pictures = msgspec.json.Decoder(tuple[str, ...]).decode
_decode_text_field = msgspec.json.Decoder(TextField).decode


def if_present(row: ItemRow | None) -> ItemRow | None:
    """Return a row, or None if its item was removed or has never existed."""
    return None if row is None or row.removed else row


def is_incomplete(old: ItemRow | None, change: ItemChange) -> bool:
    """Return whether a change would create an item without a name or a price."""
    return if_present(old) is None and (not change.name or change.price is None)


def updated(
    old: ItemRow | None, change: ItemChange, revision: int, app: str | None = None
) -> ItemRow:
    """Return an item's row after a change.

    Fields that the change omits keep their value, or are empty in a new item. The stock
    with which an item id is first created is stored as ``initial_stock``. Later changes
    by staff are summed in ``operator_changes``.

    :param app: The name of the app that makes the change, if any.
    """
    base = if_present(old) or _BLANK
    details = _updated_details(change, base)
    if (tax_class := details.get("tax_class", base.tax_class)) != base.tax_class:
        details["tax_class_origin"] = app and tax_class and f"{app}:{tax_class}"
    if (
        name := details.get("shipping_class", base.shipping_class)
    ) != base.shipping_class:
        details["shipping_class_origin"] = app and name and f"{app}:{name}"
    if change.scheduled_sale is not None:
        details |= _sale_columns(change.scheduled_sale)
    elif base.sale_price is not None and change.price not in (None, base.price):
        details |= _sale_columns(ScheduledSale())
    track_stock = details.get("track_stock", base.track_stock)
    stock = _updated_stock(change.stock, base) if track_stock else STOCK_MAX
    assert 0 <= stock <= STOCK_MAX, "the leader validates the stock"
    initial, operator_changes = stock, 0
    if old is not None:
        initial = old.initial_stock
        operator_changes = old.operator_changes + stock - old.stock
    return msgspec.structs.replace(
        base,
        item=change.item,
        name=base.name if change.name is None else change.name,
        price=base.price if change.price is None else change.price,
        stock=stock,
        revision=revision,
        initial_stock=initial,
        operator_changes=operator_changes,
        **details,
    )


def scheduled_sale(row: ItemRow) -> ScheduledSale | None:
    """Return an item's own sale, if it has one."""
    if row.sale_price is None:
        return None
    return ScheduledSale(row.sale_price, row.sale_starts_at, row.sale_ends_at)


def with_sale_at(row: ItemRow, time: int) -> ItemRow:
    """Return a row with its own sale started or ended, if that is due at a time."""
    sale = scheduled_sale(row)
    if sale is None:
        return row
    return msgspec.structs.replace(row, **_sale_columns(sale.at(time)))


def _sale_columns(sale: ScheduledSale) -> dict[str, int | None]:
    return {
        "sale_price": sale.price or None,
        "sale_starts_at": sale.starts_at,
        "sale_ends_at": sale.ends_at,
    }


def updated_description(
    old: DescriptionRow | None, change: ItemChange
) -> DescriptionRow | None:
    """Return an item's description after a change, or None if all texts are empty."""
    if not sets_description(change):
        return old
    before = old or _NO_DESCRIPTION
    text, markdown = change.description, change.description_markdown or None
    if text is None:
        text = before.text
        markdown = _updated(change.description_markdown, before.markdown)
    seo_title = _updated(change.seo_title, before.seo_title)
    seo_description = _updated(change.seo_description, before.seo_description)
    if not (text or markdown or seo_title or seo_description):
        return None
    return DescriptionRow(change.item, text, markdown, seo_title, seo_description)


def sets_description(change: ItemChange) -> bool:
    """Return whether a change gives any of the texts in a :class:`DescriptionRow`."""
    return (
        change.description is not None
        or change.description_markdown is not None
        or change.seo_title is not None
        or change.seo_description is not None
    )


def line_name(name: str, option: str | None, options: object) -> str:
    """Return an item's name in a cart or an order.

    Variants with named options may share one name. The option values are therefore
    appended, as in "Shirt (M)", unless the name already contains them.
    """
    if options is None or option is None:
        return name
    is_included = set(_words(option.casefold())) <= set(_words(name.casefold()))
    return name if is_included else f"{name} ({option})"


def removed(old: ItemRow, revision: int) -> ItemRow:
    """Return an item's row after its removal, which writes its stock off."""
    return msgspec.structs.replace(
        old,
        removed=1,
        revision=revision,
        operator_changes=old.operator_changes - old.stock,
        stock=0,
    )


def _updated_details(change: ItemChange, before: ItemRow) -> dict[str, Any]:
    """Return the new values of the columns for an item's details, by column name."""
    columns: dict[str, Any] = {}
    for name, column in _COLUMNS:
        if (value := getattr(change, name)) is not None:
            columns[column] = int(value) if type(value) is bool else value or None
    if change.tax:
        columns["tax"] = format_tax_rate(parse_tax_rate(change.tax))
    if change.extra_categories:
        paths = [path for path in change.extra_categories if category_path(path)]
        columns["extra_categories"] = _encode(paths).decode() if paths else None
    if change.filter_values:
        columns["filter_values"] = _encode(change.filter_values).decode()
    if change.text_field:
        columns["text_field"] = _updated_text_field(change.text_field, before)
    if change.shipping_class:
        columns["shipping_class"] = change.shipping_class.strip() or None
    if change.tax_class == STANDARD_CLASS:
        columns["tax_class"] = None
    if "picture" in columns or "pictures" in columns:
        columns["picture"], columns["pictures"] = _updated_pictures(change, before)
    if "option" in columns or "options" in columns:
        columns["option"], columns["options"] = _updated_options(change, before)
    return columns


def _updated(text: str | None, before: str | None) -> str | None:
    """Return a field's new value: ``before`` if ``text`` is None, or else ``text``.

    An empty ``text`` clears the field.
    """
    return before if text is None else text or None


def _updated_text_field(field: TextField, before: ItemRow) -> str:
    """Encode a text field. If it omits the list of choices, the item keeps its list."""
    choices = field.choices
    if choices is msgspec.UNSET and before.text_field:
        choices = _decode_text_field(before.text_field).choices
    # An empty list is not stored, so that old logs replay to the same bytes.
    field = msgspec.structs.replace(field, choices=choices or msgspec.UNSET)
    return _encode(field).decode()


def _updated_stock(stock: int | None, before: ItemRow) -> int:
    if stock is not None:
        return stock
    return before.stock if before.track_stock else 0


def _updated_pictures(
    change: ItemChange, before: ItemRow
) -> tuple[str | None, str | None]:
    """Return the columns ``picture`` and ``pictures``. The first picture is in both."""
    pictures = change.pictures
    if pictures is None:
        if not change.picture or before.pictures is None:
            return change.picture or None, None
        pictures = (change.picture, *_decode_pictures(before.pictures)[1:])
    if not pictures:
        return change.picture or None, None
    return pictures[0], _encode(pictures).decode()


def _updated_options(
    change: ItemChange, before: ItemRow
) -> tuple[str | None, str | None]:
    """Return the columns ``option`` and ``options``.

    ``options`` holds the named options, such as size and colour. ``option`` repeats
    their values as one text, for clients that know only that field. If such a client
    changes ``option``, the named options no longer apply.
    """
    if change.options is None:
        label = _updated(change.option, before.option)
        return label, before.options if label == before.option else None
    label = change.option
    if label is None and (change.options or before.options):
        label = " / ".join(change.options.values())[:LABEL_CHARACTERS_MAX]
    options = _encode(change.options).decode() if change.options else None
    return _updated(label, before.option), options
