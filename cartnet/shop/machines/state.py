"""The tables that several state machines share.

Each feature defines its own tables in its ``tables.py``. A struct is a table, and its
fields are the columns. Columns added by later format versions come last, marked with
their version and with the default for older rows. Amounts are integers in minor units
(cents), and times are Unix seconds.
"""

from __future__ import annotations

import msgspec

import cartnet.replication.objects.group
import cartnet.shop.accounts.tables
import cartnet.shop.carts.tables
import cartnet.shop.catalogue.tables
import cartnet.shop.checkout.tables
import cartnet.shop.notifications.tables
import cartnet.shop.orders.tables
import cartnet.shop.pricing.tables  # noqa: F401
from cartnet.replication.objects.layout import TABLES, stored

__all__ = ["TABLES"]


# Rows are looked up by user and key. The primary key is the log index, so the oldest
# rows are found without an index on time. Rows are also numbered per user, so a user's
# surplus key is found without counting.
@stored(
    "remembered_keys",
    "username",
    "key",
    primary="log_index",
    unique=("username, key", "username, number"),
)
class IdempotencyKeyRow(msgspec.Struct, frozen=True, gc=False):
    """The stored outcome of a call that had an idempotency key.

    :ivar arguments: Canonical JSON, so that equal arguments compare equal as strings.
    :ivar order_index: For a checkout, the log index of its ``begin_checkout``.
    :ivar refusal: The rejection as JSON, including its message, or null.
    """

    log_index: int
    username: str
    key: str
    number: int
    call: str
    arguments: str
    remembered_at: int
    order_index: int | None
    refusal: str | None
