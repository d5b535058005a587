"""Log commands for dated sales."""

from hashlib import sha256
from typing import Annotated, Any, override

import msgspec

from cartnet.base import versions
from cartnet.replication.objects.commands import Command
from cartnet.replication.objects.layout import Since
from cartnet.shop.catalogue.commands import CHANGES_ANY_ITEM
from cartnet.shop.machines.commands import KeyedCommand, StaffCommand


class PutSale(StaffCommand, frozen=True, tag="put_sale"):
    """Create or change a sale. A running one takes only a new end and exclusions."""

    call = "put_sale"
    key_fields = (
        *("sale", "percent", "starts_at", "ends_at"),
        *("categories", "groups", "items", "exclude_reduced"),
    )
    optional_key_fields = ("excluded_categories", "excluded_groups", "excluded_items")
    locks = CHANGES_ANY_ITEM

    sale: str
    percent: str
    starts_at: int | None = None
    ends_at: int | None = None
    categories: tuple[str, ...] | None = None
    groups: tuple[str, ...] | None = None
    items: tuple[str, ...] | None = None
    exclude_reduced: bool | None = None
    by: str | None = None
    excluded_categories: Annotated[tuple[str, ...] | None, Since(versions.V10)] = None
    excluded_groups: Annotated[tuple[str, ...] | None, Since(versions.V10)] = None
    excluded_items: Annotated[tuple[str, ...] | None, Since(versions.V10)] = None
    if_absent: Annotated[bool | None, Since(versions.V15)] = None
    expected_version: Annotated[int | None, Since(versions.V15)] = None

    @override
    def key_arguments(self) -> list[Any]:
        """Return a hash of the arguments, because they can be as long as a request."""
        return [sha256(msgspec.json.encode(super().key_arguments())).hexdigest()]


class RemoveSale(KeyedCommand, frozen=True, tag="remove_sale"):
    """Delete a scheduled sale, or end a running one."""

    call = "remove_sale"
    key_fields = ("sale",)
    locks = CHANGES_ANY_ITEM

    sale: str
    by: str | None = None


class AdvanceSales(Command, frozen=True, tag="advance_sales"):
    """Make reads show the sales that run at this command's time. It can be repeated."""

    locks = CHANGES_ANY_ITEM


class AdvanceItemSales(Command, frozen=True, tag="advance_item_sales"):
    """Start and end some of the items' own sales, and open some waiting items.

    It changes only what is due, so it can be repeated.
    """

    locks = CHANGES_ANY_ITEM
