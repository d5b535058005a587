"""A digest of the delivery and payment details, by which a checkout notices a change.

A quote and the inventory's state machine both calculate it. Replicas on different
releases must agree, so its input may change only behind a gate.
"""

from collections.abc import Sequence
from hashlib import sha256

import msgspec

from cartnet.shop.catalogue.tables import ItemRow
from cartnet.shop.pricing.results import Breakdown, ShippingOption
from cartnet.shop.settings.entries import PaymentMethod


def digest_quote(
    shipping: ShippingOption | None,
    payments: Sequence[PaymentMethod],
    lines: Sequence[tuple[ItemRow, int]],
) -> str:
    """Return a quote's digest, with a part for each way to pay.

    The customer chooses one afterwards, and a change to another must not refuse them.
    """
    parts = [_hash_terms(shipping, each, lines) for each in payments]
    return ".".join(dict.fromkeys(parts)) or _hash_terms(shipping, None, lines)


def matches_digest(
    digest: str, order: Breakdown, lines: Sequence[tuple[ItemRow, int]]
) -> bool:
    """Return whether the quote with this digest has offered an order's terms."""
    terms = _hash_terms(order.shipping_method, order.payment_method, lines)
    return terms in digest.split(".")


def _hash_terms(
    shipping: ShippingOption | None,
    payment: PaymentMethod | None,
    lines: Sequence[tuple[ItemRow, int]],
) -> str:
    """Hash the pre-order dates, and the texts and times that a checkout shows."""
    dates = sorted([(it.item, it.preorder_date) for it, _ in lines if it.preorder_date])
    delivered = shipping and (
        shipping.name,
        shipping.pickup,
        shipping.instructions,
        shipping.min_days,
        shipping.max_days,
    )
    paid = payment and (
        payment.name,
        payment.days,
        payment.instructions if payment.id == "on_delivery" else None,
    )
    return sha256(msgspec.json.encode((delivered, paid, dates))).hexdigest()[:10]
