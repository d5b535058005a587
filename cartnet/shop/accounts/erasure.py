"""Erases the data of deleted accounts, and of guests whose session has ended.

Their orders are kept.
"""

from msgspec.structs import replace

from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts import login_changes
from cartnet.shop.accounts.tables import AccountRow, LookAlikeRow, ResetTokenRow
from cartnet.shop.accounts.totp import rules as totp
from cartnet.shop.carts import rules as carts
from cartnet.shop.carts.tables import CartRow
from cartnet.shop.machines import idempotency
from cartnet.shop.sessions.tables import SessionRow
from cartnet.shop.sessions.users import is_guest


def on_session_ended(tables: Tables, username: str) -> None:
    """Erase a guest whose session has ended. Do nothing for a registered user."""
    if not is_guest(username):
        return
    cart = carts.find(tables, username)
    if cart.pending is None:
        erase_user(tables, username)
    else:
        tables.put(replace(cart, version=carts.ABANDONED_VERSION))


def erase_user(tables: Tables, username: str) -> None:
    """Remove all of a user's data except their orders."""
    idempotency.delete_for_user(tables, username)
    totp.erase(tables, username)
    login_changes.erase(tables, username)
    rows = [
        tables.get(AccountRow, username),
        tables.get(CartRow, username),
        *tables.select(SessionRow, "username = ?", username),
        *tables.select(ResetTokenRow, "username = ?", username),
        *tables.select(LookAlikeRow, "username = ?", username),
    ]
    for each in rows:
        if each is not None:
            tables.remove(each)
