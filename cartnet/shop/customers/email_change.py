"""Gives an account's new email address to its open orders.

Each order has a command of its own, because it needs its own event and private link.
The account changes after them, so a retry still finds the orders with the old address.
"""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from cartnet.base.errors import ApiError
from cartnet.replication.objects import group
from cartnet.shop.checkout.private_links import new_access_key
from cartnet.shop.customers.commands import ChangeOrderEmail
from cartnet.shop.customers.deletion import open_orders
from cartnet.shop.orders import contacts, events
from cartnet.shop.orders.corrections import CHANGED_MEANWHILE
from cartnet.shop.orders.fulfilment import APP_CHANGES_MAX, PENDING, SWAPPING
from cartnet.shop.orders.rules import by_id

if TYPE_CHECKING:
    from cartnet.replication.objects.commands import CommandRejected
    from cartnet.replication.objects.tables import Tables
    from cartnet.shop.api.dispatcher import Dispatcher
    from cartnet.shop.api.request_context import RequestContext
    from cartnet.shop.orders.tables import OrderRow

EMAIL_CHANGES_MAILED_MAX: Final = 3
"""The most mails about one order that its customer causes by changing the account's
email address. Anyone can type a stranger's address, so further changes have no mail.
"""


async def correct_open_orders(
    dispatcher: Dispatcher,
    context: RequestContext,
    username: str,
    old: str | None,
    new: str,
    by: str | None,
) -> None:
    """Replace the address ``old`` with ``new`` in a user's open orders on this shard.

    :param by: The staff member who changes the address; None if the customer does.
    :raises ApiError: ``unavailable`` while one of these orders is busy.
    """
    now, after = dispatcher.store.now(), 0

    def find_next(tables: Tables, after: int) -> OrderRow | None:
        if group.writers_version(tables) < ChangeOrderEmail.since:
            return None
        time = group.time_at(tables, now)
        while page := open_orders(tables, time, "username", username, after):
            for order in page:
                if _follows_account(tables, order, old, new):
                    return order
            after = page[-1].log_index
        return None

    while order := await dispatcher.read_linearizable(
        context, partial(find_next, after=after)
    ):
        # Marketing consent was given for the old address.
        stored = contacts.decode_stored(order.contact)
        contact = replace(stored, email=new, marketing_consent=None)
        command = ChangeOrderEmail(
            order=order.order_id,
            user=username,
            replaces=contacts.digest(order.contact),
            contact=contacts.encode(contact),
            found_by=contacts.search_text(contact),
            access_key=new_access_key(dispatcher.environment),
            by=by,
        )
        try:
            await dispatcher.propose(command, context.deadline)
        except ApiError as error:
            if not CHANGED_MEANWHILE.caused(error):
                raise
        else:
            after = order.log_index


def _follows_account(
    tables: Tables, order: OrderRow, old: str | None, new: str
) -> bool:
    """Return whether an order has the account's old address, or an abandoned one.

    A change that failed halfway leaves an address that the account never had. Such an
    order is recognised by its latest correction, which its customer has made.
    """
    email = contacts.buyer_email(order.contact)
    if email in (None, contacts.fold_email(new)):
        return False
    if old is not None and email == contacts.fold_email(old):
        return True
    return _correctors(tables, order)[-1:] == [order.username]


def _correctors(tables: Tables, order: OrderRow) -> list[str | None]:
    """Return the author of each correction of an order, oldest first."""
    history = events.history(tables, order)
    return [event.by for event in history if event.what == "corrected"]


def change_email(
    tables: Tables, now: int, command: ChangeOrderEmail
) -> CommandRejected | None:
    """Replace an order's contact and its private link, which the old mailbox has."""
    order = by_id(tables, command.order)
    if order is None or order.username != command.user:
        return None
    if contacts.digest(order.contact) != command.replaces:
        return CHANGED_MEANWHILE
    if order.placed_at is None:
        return PENDING
    if order.pending_swap is not None:
        return SWAPPING
    if order.counted_changes >= APP_CHANGES_MAX:
        return None  # Staff need the remaining changes to ship and refund the order.
    own_changes = _correctors(tables, order).count(order.username)
    corrected = replace(
        order,
        contact=command.contact,
        found_by=command.found_by,
        access_key=command.access_key,
    )
    events.record(
        tables,
        now,
        corrected,
        "corrected",
        command.by or order.username,
        unmailed=command.by is None and own_changes >= EMAIL_CHANGES_MAILED_MAX,
    )
    return None
