"""A digest of an order's delivery details, by which a checkout notices a change.

A quote and the inventory's state machine both calculate it. Replicas on different
releases must agree, so its input may change only behind a gate.
"""

from __future__ import annotations

from hashlib import sha256
from typing import TYPE_CHECKING

import msgspec

if TYPE_CHECKING:
    from collections.abc import Iterable

    from cartnet.shop.catalogue.tables import ItemRow
    from cartnet.shop.pricing.results import ShippingOption


def digest_delivery(
    method: ShippingOption | None, lines: Iterable[tuple[ItemRow, int]]
) -> str:
    """Hash the pre-order dates, and what customers see of a method but its price."""
    dates = sorted([(it.item, it.preorder_date) for it, _ in lines if it.preorder_date])
    shown = method and (
        method.name,
        method.pickup,
        method.instructions,
        method.min_days,
        method.max_days,
    )
    return sha256(msgspec.json.encode((shown, dates))).hexdigest()[:16]
