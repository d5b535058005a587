"""State machine rules for a shard that returns after it was declared lost.

While the shard was lost, some of its usernames may have been registered again on other
shards. The old accounts with those names are erased. Their orders are the shop's
business records and may still have to be shipped, so they are transferred to guest
accounts. Staff can still find these orders, and their private links still work.
"""

from typing import Final

from msgspec.structs import replace

from cartnet.replication.objects import group
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts import rules as accounts
from cartnet.shop.accounts.erasure import erase_user
from cartnet.shop.accounts.results import AccountDeleted
from cartnet.shop.carts import rules as carts
from cartnet.shop.customers import guest_orders
from cartnet.shop.customers.commands import ReleaseName
from cartnet.shop.customers.tables import EpochRow, ReleasedNameRow
from cartnet.shop.machines import old_rules
from cartnet.shop.orders import kept
from cartnet.shop.orders.owners import transfer
from cartnet.shop.orders.tables import OrderRow
from cartnet.shop.sessions.users import GUEST_PREFIX

OUTDATED_ASSIGNMENT: Final = CommandRejected(
    "unavailable", "The username may have moved to another shard. Please try again."
)


def epoch(tables: Tables) -> int:
    """Return the epoch in which this shard last returned after being lost, or 0."""
    row = (
        tables.get(EpochRow, 1)
        if old_rules.RELEASED_NAMES.is_available(group.version(tables))
        else None
    )
    return 0 if row is None else row.epoch


def raise_epoch(tables: Tables, new_epoch: int) -> None:
    """Record the shard's new epoch, a number that rises when it is declared lost.

    From then on, the shard refuses to create an account whose username was assigned to
    it in an earlier epoch.
    """
    if new_epoch > epoch(tables):
        tables.put(EpochRow(1, new_epoch))


def release(tables: Tables, command: ReleaseName) -> AccountDeleted:
    """Take one step of erasing an account whose username has moved to another shard.

    The caller repeats the command until the result's ``done`` field is true.
    """
    username = command.username
    account = accounts.find(tables, username)
    if account is not None and account.created_at == command.created_at:
        guest = guest_name(username, epoch(tables))
        if not hand_over(tables, username, guest):
            return AccountDeleted(done=False)
        tables.put(ReleasedNameRow(guest, username, epoch(tables)))
    return AccountDeleted(done=True)


def guest_name(username: str, return_epoch: int) -> str:
    """Return the name of the guest that takes over an erased account's orders.

    The name is chosen so that staff can recognise the orders.
    """
    return f"{GUEST_PREFIX}{username}~{return_epoch}"


def hand_over(tables: Tables, username: str, guest: str) -> bool:
    """Move one batch of an account's orders to a guest.

    After the last batch, the account is erased.

    :return: Whether the account is gone.
    """
    oldest = "username = ? ORDER BY log_index LIMIT ?"
    orders = tables.select(OrderRow, oldest, username, guest_orders.ORDERS_MAX + 1)
    for order in orders[: guest_orders.ORDERS_MAX]:
        transfer(tables, order, guest)
    if len(orders) > guest_orders.ORDERS_MAX:
        return False
    # A pending order is the user's newest, so it has moved with this last batch. Move
    # the frozen cart too, because finishing the checkout needs it.
    cart = carts.find(tables, username)
    if cart.pending is not None:
        tables.put(replace(cart, username=guest, version=carts.ABANDONED_VERSION))
    kept.drop_all(tables, username)
    erase_user(tables, username)
    return True


def forget(tables: Tables, guest: str) -> None:
    """Delete the record of which erased account's orders a guest took over.

    Call this when the guest's data is deleted, because the record holds a username.
    """
    if epoch(tables) and (row := tables.get(ReleasedNameRow, guest)):
        tables.remove(row)
