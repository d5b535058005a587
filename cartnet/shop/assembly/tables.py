"""The list of each state machine's tables, and the table of idempotency keys.

Each feature defines its own tables in its ``tables.py``. A struct is a table, and its
fields are the columns. Columns added by later format versions come last, marked with
their version and with the default for older rows. Amounts are integers in minor units
(cents), and times are Unix seconds.
"""

from __future__ import annotations

from typing import Final

from cartnet.replication.objects.group import GroupRow
from cartnet.replication.objects.layout import LAYOUTS
from cartnet.shop.accounts.tables import (
    AccountRow,
    ApiTokenRow,
    LookAlikeRow,
    ResetTokenRow,
    ShardAssignmentRow,
    StaffMemberRow,
)
from cartnet.shop.carts.tables import CartRow
from cartnet.shop.catalogue.tables import (
    CatalogueRow,
    DescriptionRow,
    ImportedItemRow,
    ImportJobRow,
    ItemRow,
    ReloadRow,
    StagedItemsRow,
)
from cartnet.shop.checkout.tables import (
    AllocationRow,
    PartialRestockRow,
    RejectedAllocationRow,
    RestockRow,
    ShardProgressRow,
)
from cartnet.shop.customers.tables import EpochRow, ReleasedNameRow
from cartnet.shop.discounts.tables import DiscountRow
from cartnet.shop.machines.tables import IdempotencyKeyRow
from cartnet.shop.notifications.tables import (
    RecentMailRow,
    SubscriberRow,
    UndeliveredMailRow,
)
from cartnet.shop.orders.tables import (
    FeedOffsetsRow,
    HoldRow,
    InventoryCountersRow,
    OrderEventRow,
    OrderRow,
    PaymentRow,
    ShardCountersRow,
)
from cartnet.shop.pages.tables import PageRow
from cartnet.shop.payments.tables import PaymentSessionRow, UnmatchedPaymentRow
from cartnet.shop.pricing.tables import CurrencyRow
from cartnet.shop.refunds.tables import RefundRow
from cartnet.shop.sessions.tables import SessionRow
from cartnet.shop.settings.tables import SettingsRow
from cartnet.shop.shards.tables import ShardRow

DIRECTORY_TABLES: Final = (GroupRow, ShardAssignmentRow, ShardRow)

SHARD_TABLES: Final = (
    GroupRow,
    AccountRow,
    SessionRow,
    IdempotencyKeyRow,
    CartRow,
    OrderRow,
    ShardCountersRow,
    OrderEventRow,
    HoldRow,
    PaymentRow,
    LookAlikeRow,
    ResetTokenRow,
    CurrencyRow,
    RefundRow,
    PaymentSessionRow,
    EpochRow,
    ReleasedNameRow,
)

INVENTORY_TABLES: Final = (
    GroupRow,
    CurrencyRow,
    AccountRow,
    SessionRow,
    IdempotencyKeyRow,
    ItemRow,
    AllocationRow,
    RejectedAllocationRow,
    ShardProgressRow,
    RestockRow,
    InventoryCountersRow,
    FeedOffsetsRow,
    SubscriberRow,
    ApiTokenRow,
    DescriptionRow,
    StagedItemsRow,
    StaffMemberRow,
    UndeliveredMailRow,
    SettingsRow,
    DiscountRow,
    PartialRestockRow,
    UnmatchedPaymentRow,
    CatalogueRow,
    ReloadRow,
    ImportJobRow,
    ImportedItemRow,
    PageRow,
    RecentMailRow,
)

TABLES: Final = {
    table.name: table
    for row_type in (*DIRECTORY_TABLES, *SHARD_TABLES, *INVENTORY_TABLES)
    for table in (LAYOUTS[row_type].table, LAYOUTS[row_type].lines)
    if table is not None
}
"""The SQL tables of all state machines, by name, including the child tables that hold
the lines of carts, orders and allocations.
"""
