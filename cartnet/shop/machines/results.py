"""The results that all state machines share, and the union of all results.

Each feature defines its own results in its ``results.py``. Many are sent to clients
unchanged, so their field names are part of the API. Amounts are integers in minor units
(cents), and times are Unix seconds.
"""

from __future__ import annotations

import msgspec

from cartnet.replication.objects.commands import CommandRejected
from cartnet.shop.accounts.results import (
    AccountCreated,
    AccountDeleted,
    AccountDetails,
    AccountExists,
    SessionClosed,
    SessionOpened,
    ShardAssigned,
    Staff,
    Tokens,
)
from cartnet.shop.carts.results import CartFrozen
from cartnet.shop.carts.tables import CartRow
from cartnet.shop.catalogue.results import (
    Imported,
    InventoryChanged,
    Staged,
)
from cartnet.shop.checkout.commands import (
    Allocated,
    AlreadyFinished,
    OutOfStock,
    PriceChanged,
)
from cartnet.shop.checkout.results import CheckoutBegun, RestockBegun
from cartnet.shop.orders.results import (
    Order,
)


class NoResult(msgspec.Struct, frozen=True):
    """The result of a command that has nothing to return."""


CommandResult = (
    NoResult
    | CommandRejected
    | ShardAssigned
    | AccountCreated
    | AccountExists
    | SessionOpened
    | SessionClosed
    | AccountDetails
    | AccountDeleted
    | CartRow
    | CartFrozen
    | CheckoutBegun
    | RestockBegun
    | Order
    | InventoryChanged
    | Staged
    | Imported
    | Tokens
    | Staff
    | Allocated
    | OutOfStock
    | PriceChanged
    | AlreadyFinished
)
"""Any result that a state machine can return for a command."""
