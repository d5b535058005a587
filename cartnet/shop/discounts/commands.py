"""Log commands for discount codes."""

from __future__ import annotations

from cartnet.base import versions
from cartnet.shop.machines.commands import KeyedCommand
from cartnet.shop.machines.locks import Lock


class PutDiscount(KeyedCommand, frozen=True, tag="put_discount"):
    """Create a discount code, or replace its terms. Its past uses still count."""

    since = versions.V7
    call = "put_discount"
    key_fields = (
        "code",
        "percent",
        "amount",
        "free_shipping",
        "minimum",
        "starts_at",
        "ends_at",
        "uses",
    )
    locks = (Lock.DISCOUNT,)

    code: str
    percent: str | None = None
    amount: int | None = None
    free_shipping: bool = False
    minimum: int | None = None
    starts_at: int | None = None
    ends_at: int | None = None
    uses: int | None = None
    by: str | None = None


class RemoveDiscount(KeyedCommand, frozen=True, tag="remove_discount"):
    """Remove a discount code. Orders that used it keep their discount."""

    since = versions.V7
    call = "remove_discount"
    key_fields = ("code",)
    locks = (Lock.DISCOUNT,)

    code: str
    by: str | None = None
