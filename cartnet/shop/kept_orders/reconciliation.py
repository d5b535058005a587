"""Links the accounts of a restored or copied shop to their orders on other shards.

An account's shard may have been copied before the account added an order, and the
order's shard afterwards. The account would then not list that order, and its deletion
would leave the order's personal data behind.
"""

from collections import defaultdict
from collections.abc import Mapping

from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts import other_shards
from cartnet.shop.accounts.tables import AccountRow
from cartnet.shop.orders.kept import KeptOrderRow
from cartnet.shop.orders.tables import OrderRow


def link_accounts(shards: Mapping[str, Tables]) -> None:
    """Record in each account every shard on which its alias has orders.

    :param shards: the tables of all shards, by the shard's name.
    """
    shards_of_alias = defaultdict[str, set[str]](set)
    pattern = f"{other_shards.ALIAS_PREFIX}%"
    for name, tables in shards.items():
        for order in tables.select(OrderRow, "username LIKE ?", pattern):
            shards_of_alias[order.username].add(name)
        for link in tables.select(KeptOrderRow, "TRUE"):
            shards_of_alias[link.alias].add(name)
    if not shards_of_alias:
        return
    for home, tables in shards.items():
        for account in tables.select(AccountRow, "TRUE"):
            names = shards_of_alias[other_shards.alias_of(account)] - {home}
            _link(tables, account, names)


def _link(tables: Tables, account: AccountRow, shards: set[str]) -> None:
    for name in shards.difference(other_shards.names_of(account)):
        account = other_shards.with_shard(account, name)
        tables.put(account)
