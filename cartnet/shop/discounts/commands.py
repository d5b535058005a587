"""Log commands for discount codes."""

from typing import Annotated

import msgspec

from cartnet.base import versions
from cartnet.replication.objects.commands import Command
from cartnet.replication.objects.layout import Since
from cartnet.shop.machines.commands import KeyedCommand, StaffCommand
from cartnet.shop.machines.locks import Lock


class PutDiscount(StaffCommand, frozen=True, tag="put_discount"):
    """Create a discount code, or replace its terms. Its past uses still count.

    Each of ``optional_key_fields`` keeps its stored value if it is null.

    :ivar salt: A random value, which is stored unless the code has a salt already.
    :ivar if_absent: Whether to reject the command if the code exists.
    """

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
    optional_key_fields = (
        "categories",
        "groups",
        "items",
        "exclude_reduced",
        "shipping_methods",
        "once_per_customer",
        "if_absent",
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
    categories: Annotated[tuple[str, ...] | None, Since(versions.V9)] = None
    groups: Annotated[tuple[str, ...] | None, Since(versions.V9)] = None
    items: Annotated[tuple[str, ...] | None, Since(versions.V9)] = None
    exclude_reduced: Annotated[bool | None, Since(versions.V9)] = None
    shipping_methods: Annotated[tuple[str, ...] | None, Since(versions.V9)] = None
    once_per_customer: Annotated[bool | None, Since(versions.V10)] = None
    salt: Annotated[str | None, Since(versions.V10)] = None
    if_absent: Annotated[bool | None, Since(versions.V11)] = None
    expected_version: Annotated[int | None, Since(versions.V15)] = None


class RemoveDiscount(KeyedCommand, frozen=True, tag="remove_discount"):
    """Remove a discount code. Orders that used it keep their discount."""

    call = "remove_discount"
    key_fields = ("code",)
    locks = (Lock.DISCOUNT,)

    code: str
    by: str | None = None


class ForgetCodeUses(Command, frozen=True, tag="forget_code_uses"):
    """Delete a batch of a removed code's digests, unless it has a salt again."""

    locks = (Lock.DISCOUNT,)

    code: str


class CodeUse(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The salted digest of an order's email address; null if the order has none."""

    salt: str
    digest: str | None
