"""An order's ``meta_data``: the shop's own entries, and those that apps write."""

from html import escape
from itertools import count
from typing import Any, Final

import msgspec

from cartnet.shop.orders.holds.kinds import holds_of
from cartnet.shop.orders.results import DELETED_META, Order
from cartnet.shop.visits.hosts import SEARCH_ENGINES, SITE_NAMES
from cartnet.shop.visits.sources import DIRECT, Source
from cartnet.web.woocommerce.amounts import LAST_POSITION, part_id
from cartnet.web.woocommerce.wire import AppRequest, invalid

_HOLDS_KEY: Final = "shipping_holds"
"""Its entry comes last and has the last id, so that it shifts no other entry."""

_PREORDER_KEY: Final = "preorder_date"
"""If a swap adds its entry, that has the last id but one, for the same reason."""

_SOURCE_KEYS: Final = (
    "_wc_order_attribution_source_type",
    "_wc_order_attribution_utm_source",
    "_wc_order_attribution_utm_medium",
    "_wc_order_attribution_utm_campaign",
)
"""The keys of an order's source. Their ids count down from the last but two."""

_TEST_KEY: Final = "test_order"
"""Its entry ends if the order becomes real, so it has the id below the source's."""

_TEST_POSITION: Final = LAST_POSITION - 2 - len(_SOURCE_KEYS)


class _Entry(msgspec.Struct):
    id: Any = None
    key: str | None = None
    value: Any = None


def meta_data(order: Order) -> list[dict[str, Any]]:
    """Describe an order's entries. An entry's id follows from its position."""
    values, stored = _own_values(order), order.meta or {}
    date_from_swap = None
    if order.at_checkout is not None and not order.at_checkout.preorder:
        date_from_swap = values.pop(_PREORDER_KEY, None)
    for key in order.meta_keys or stored:
        values[key] = values.get(key) or msgspec.json.decode(stored.get(key, "null"))
    entries = list(enumerate(values.items()))
    # An app may have stored entries with these keys before the shop used them.
    for offset, (key, value) in enumerate(_source_values(order).items(), 2):
        if values.get(key) is None:
            entries.append((LAST_POSITION - offset, (key, value)))
    if values.get(_TEST_KEY) is None:
        entries.append((_TEST_POSITION, (_TEST_KEY, _test_mark(order))))
    if values.get(_PREORDER_KEY) is None:
        entries.append((LAST_POSITION - 1, (_PREORDER_KEY, date_from_swap)))
    if values.get(_HOLDS_KEY) is None:
        entries.append((LAST_POSITION, (_HOLDS_KEY, _list_holds(order))))
    return [
        {"id": part_id(order.number or 0, at), "key": key, "value": value}
        for at, (key, value) in entries
        if value is not None
    ]


def _source_values(order: Order) -> dict[str, str | None]:
    if (source := order.source) is None:
        return {}
    return dict(zip(_SOURCE_KEYS, (*_attribute(source), source.campaign), strict=True))


def _attribute(source: Source) -> tuple[str, str, str | None]:
    """Return a source's type, name and medium in WooCommerce's words."""
    if source == DIRECT:
        return "typein", "(direct)", None
    is_site = source.name in SITE_NAMES or "." in source.name
    if source.medium or source.campaign or not is_site:
        return "utm", source.name, source.medium
    kind = "organic" if source.name in SEARCH_ENGINES else "referral"
    return kind, source.name, kind


def _test_mark(order: Order) -> str | None:
    return "yes" if order.test else None


def _list_holds(order: Order) -> str | None:
    return ", ".join(dict.fromkeys(hold.kind for hold in holds_of(order))) or None


def text_entries(order: Order) -> dict[str, list[dict[str, Any]]]:
    """Describe each item's texts or choices, as the ``meta_data`` of its line."""
    entries: dict[str, list[dict[str, Any]]] = {line.item: [] for line in order.lines}
    ids = count(part_id(order.number or 0, 0))
    for line in order.lines:
        for number, each in enumerate(line.texts, 1):
            key = line.choice_label or "Text"
            if each.quantity < line.quantity:
                key += f" {number} ({each.quantity} of {line.quantity})"
            entry = {"id": next(ids), "key": key, "value": each.text}
            html = escape(each.text, quote=False)
            entry.update(display_key=escape(key, quote=False), display_value=html)
            entries[line.item].append(entry)
    return entries


def _own_values(order: Order) -> dict[str, Any]:
    invoices = [d.number for d in order.documents or () if d.kind == "invoice"]
    dates = [line.preorder_date for line in order.lines if line.preorder_date]
    has_key = dates or (order.at_checkout and order.at_checkout.preorder)
    return {
        "tracking_numbers": ", ".join(order.tracking_numbers) or order.tracking,
        "vat_id": order.vat_id,
        "invoice_number": invoices[-1] if invoices else None,
        # Other orders lack even the key, which would shift the ids of apps' entries.
        **({_PREORDER_KEY: max(dates, default=None)} if has_key else {}),
    }


def changed_meta(request: AppRequest, order: Order) -> tuple[tuple[str, str], ...]:
    """Return the pairs of key and JSON text that a request would change."""
    own, stored = _own_values(order), order.meta or {}
    if stored.get(_HOLDS_KEY, DELETED_META) == DELETED_META:
        own[_HOLDS_KEY] = _list_holds(order)
    if stored.get(_TEST_KEY, DELETED_META) == DELETED_META:
        own[_TEST_KEY] = _test_mark(order)
    source = _source_values(order)
    changes = {}
    for key, value in _written_values(request, order).items():
        text = msgspec.json.encode(value).decode()
        if key in own:
            if value != own[key]:
                request.ignore(f"The shop sets {key} in meta_data, so it was ignored.")
        elif value is not None and value == source.get(key):
            # A stored copy would outlive the removal of the order's source.
            if stored.get(key, DELETED_META) not in (DELETED_META, text):
                changes[key] = DELETED_META
        elif text != stored.get(key, "null"):
            changes[key] = DELETED_META if value is None else text
    return tuple(changes.items())


def _written_values(request: AppRequest, order: Order) -> dict[str, Any]:
    """Return the values by key. An entry is named by its key, its id, or both."""
    try:
        entries = msgspec.convert(request.body.get("meta_data") or [], list[_Entry])
    except msgspec.ValidationError:
        raise invalid("meta_data must list objects with a key and a value.") from None
    keys = {str(each["id"]): each["key"] for each in meta_data(order)}
    values: dict[str, Any] = {}
    for entry in entries:
        known = keys.get(str(entry.id))
        if (key := entry.key or known) is None:
            raise invalid("An entry of meta_data needs a key, or an existing id.")
        if known is not None and key not in keys.values():
            values[known] = None  # The entry is renamed.
        values[key] = entry.value
    return values
