"""The orders that accounts list by their private links, without owning them.

Such an account may read the order, as anyone with its link may. No rule that changes,
mails or erases an order looks at this table.
"""

from typing import Final

import msgspec

from cartnet.replication.objects import group
from cartnet.replication.objects.layout import stored
from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts.other_shards import ALIAS_PREFIX, alias_of
from cartnet.shop.accounts.tables import AccountRow
from cartnet.shop.machines import old_rules
from cartnet.shop.orders.tables import OrderRow
from cartnet.shop.sessions.users import is_guest

_IS_KEPT: Final = (
    "log_index IN (SELECT k.order_index FROM kept_orders k JOIN orders o"
    " ON o.log_index = k.order_index AND o.access_key = k.access_key"
    " WHERE k.alias = ? AND o.username <> ?)"
)


@stored("kept_orders", "alias", "order_index")
class KeptOrderRow(msgspec.Struct, frozen=True, gc=False):
    """An account's copy of a private link. It counts until the order gets a new key.

    :ivar alias: The account's alias, even on its own shard. A later account with the
        same username therefore inherits nothing.
    """

    alias: str
    order_index: int
    access_key: str


def find_alias(tables: Tables, user: str) -> str | None:
    """Return the alias under which a user keeps orders, or None if it can keep none.

    :param user: A username, or an alias.
    """
    if not old_rules.PROVEN_OWNERS.is_available(group.version(tables)):
        return None
    if is_guest(user):
        return user if user.startswith(ALIAS_PREFIX) else None
    account = tables.get(AccountRow, user)
    return None if account is None else alias_of(account)


def select(
    tables: Tables, user: str, condition: str, *parameters: object
) -> list[OrderRow]:
    """Return the orders that meet a condition, and that a user only keeps."""
    if (alias := find_alias(tables, user)) is None:
        return []
    where = f"{_IS_KEPT} AND {condition}"
    return tables.select(OrderRow, where, alias, user, *parameters)


def is_kept(tables: Tables, user: str, order: OrderRow) -> bool:
    """Return whether a user keeps an order's current link."""
    if (alias := find_alias(tables, user)) is None:
        return False
    row = tables.get(KeptOrderRow, (alias, order.log_index))
    return row is not None and row.access_key == order.access_key


def drop_all(tables: Tables, user: str) -> None:
    """Remove the links that a user keeps. Call this before the account is erased."""
    if (alias := find_alias(tables, user)) is not None:
        for row in tables.select(KeptOrderRow, "alias = ?", alias):
            tables.remove(row)
