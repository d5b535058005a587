"""Compares the ``expected`` values of ``correct_order`` with the stored order."""

from collections.abc import Iterator, Mapping
from typing import Any

import msgspec

from cartnet.base.contact import Contact
from cartnet.shop.carts.texts import decode_texts
from cartnet.shop.machines.preconditions import Expectation
from cartnet.shop.orders import contacts
from cartnet.shop.orders.tables import OrderRow


def is_expectable(key: str) -> bool:
    """Return whether ``expected`` may have a key."""
    kind, _, name = key.partition(".")
    if kind == "contact":
        return name in Contact.__struct_fields__
    return key in ("address", "billing_address", "vat_id") or (
        kind == "texts" and name != ""
    )


def list_expectations(
    expected: Mapping[str, Any], order: OrderRow, corrected: OrderRow
) -> Iterator[Expectation]:
    """Yield each expected value, with the stored one and the corrected one."""
    stored, new = _to_values(order), _to_values(corrected)
    for key, value in expected.items():
        yield Expectation(
            key, value or None, stored.get(key) or None, new.get(key) or None
        )


def _to_values(order: OrderRow) -> dict[str, Any]:
    """Return the details that ``get_order`` shows, under the keys of ``expected``."""
    contact = contacts.decode_stored(order.contact)
    values = {
        "address": contact.postal_address,
        "billing_address": contact.billing_address,
        "vat_id": contact.vat_id,
    }
    values |= {f"contact.{n}": getattr(contact, n) for n in Contact.__struct_fields__}
    texts = {f"texts.{line.item}": decode_texts(line.texts) for line in order.lines}
    return msgspec.json.decode(msgspec.json.encode(values | texts), type=dict[str, Any])
