"""Gives an account's new email address to its open orders.

Each order has a command of its own, because it needs its own event and private link.
The account changes after them, so a retry still finds the orders with the old address.
"""

from functools import partial

from msgspec.structs import replace

from cartnet.base.errors import ApiError
from cartnet.replication.objects import group
from cartnet.replication.objects.tables import Tables
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.checkout.private_links import new_access_key
from cartnet.shop.customers.commands import ChangeOrderEmail
from cartnet.shop.customers.deletion import open_orders
from cartnet.shop.customers.email_rules import list_correctors
from cartnet.shop.orders import contacts
from cartnet.shop.orders.corrections import OUTDATED_CONTACT
from cartnet.shop.orders.owners import BY_LINK
from cartnet.shop.orders.tables import OrderRow


async def correct_open_orders(
    dispatcher: Dispatcher,
    context: RequestContext,
    username: str,
    old: str | None,
    new: str,
    by: str | None,
) -> None:
    """Replace the address ``old`` with ``new`` in a user's open orders.

    :param by: The staff member who changes the address; None if the customer does.
    :raises ApiError: ``unavailable`` while one of these orders is busy.
    """
    now, after = dispatcher.store.now(), 0

    def find_next(tables: Tables, after: int) -> OrderRow | None:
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
            if not OUTDATED_CONTACT.caused(error):
                raise
        else:
            after = order.log_index


def _follows_account(
    tables: Tables, order: OrderRow, old: str | None, new: str
) -> bool:
    """Return whether an order has the account's old address, or an abandoned one.

    A change that failed halfway leaves an address that the account never had. Such an
    order is recognised by its latest correction, which its customer has made.

    An order that release 0.14.0 gave away for its private link never follows, or that
    link would be enough to take the mails from the buyer.
    """
    email = contacts.buyer_email(order.contact)
    if order.assigned_by == BY_LINK or email in (None, contacts.fold_email(new)):
        return False
    if old is not None and email == contacts.fold_email(old):
        return True
    return list_correctors(tables, order)[-1:] == [order.username]
