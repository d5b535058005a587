"""Counts the units of each item that an allocation holds."""

from collections import Counter
from collections.abc import Iterable, Mapping
from typing import Final

import msgspec

from cartnet.shop.checkout.tables import AllocationRow, UnitsRow

_decode: Final = msgspec.json.Decoder(dict[str, int]).decode


def units_of(allocation: AllocationRow) -> Counter[str]:
    """Return the units of an order after its swaps, including restocked units."""
    ordered = Counter({line.item: line.quantity for line in allocation.lines})
    return ordered + decode_units(allocation.swapped)


def add_units(encoded: str | None, units: Mapping[str, int]) -> str | None:
    """Add units, which may be negative, to the JSON in an allocation's column."""
    total = decode_units(encoded)
    total.update(units)
    return encode_units(total)


def encode_units(units: Mapping[str, int]) -> str | None:
    """Encode units for an allocation's column. The result is None if there are none."""
    present = {item: count for item, count in sorted(units.items()) if count}
    return msgspec.json.encode(present).decode() if present else None


def decode_units(encoded: str | None) -> Counter[str]:
    return Counter(None if encoded is None else _decode(encoded))


def to_rows(units: Mapping[str, int]) -> tuple[UnitsRow, ...]:
    """Convert units to rows that are sorted by item, leaving out counts of zero."""
    return tuple([UnitsRow(*each) for each in sorted(units.items()) if each[1]])


def sum_rows(rows: Iterable[UnitsRow]) -> Counter[str]:
    """Add up the quantities of each item. Sums of zero or less are kept."""
    units: Counter[str] = Counter()
    for row in rows:
        units[row.item] += row.quantity
    return units
