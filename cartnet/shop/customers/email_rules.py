"""Applies the command that gives one order its account's new email address."""

from typing import Final

from msgspec.structs import replace

from cartnet.base.limits import ORDER_CHANGES_MAX
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.customers.commands import ChangeOrderEmail
from cartnet.shop.orders import events, owners
from cartnet.shop.orders.contacts import digest
from cartnet.shop.orders.corrections import OUTDATED_CONTACT
from cartnet.shop.orders.fulfilment import APP_CHANGES_MAX, PENDING, check_not_busy
from cartnet.shop.orders.rules import by_id
from cartnet.shop.orders.tables import OrderRow

EMAIL_CHANGES_MAILED_MAX: Final = 3
"""The most mails about one order that its customer causes by changing the account's
email address. Anyone can type a stranger's address, so further changes have no mail.
"""


def list_correctors(tables: Tables, order: OrderRow) -> list[str | None]:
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
    if digest(order.contact) != command.replaces:
        return OUTDATED_CONTACT
    if order.placed_at is None:
        return PENDING
    if busy := check_not_busy(tables, order):
        return busy
    own_changes = list_correctors(tables, order).count(order.username)
    is_excessive = command.by is None and own_changes >= EMAIL_CHANGES_MAILED_MAX
    # Staff need the order's last changes to ship and refund it.
    if order.counted_changes >= (
        APP_CHANGES_MAX if is_excessive else ORDER_CHANGES_MAX
    ):
        return None
    corrected = replace(
        order,
        contact=command.contact,
        found_by=command.found_by,
        access_key=command.access_key,
    )
    owners.record_new_access(tables, now, order)
    events.record(
        tables,
        now,
        corrected,
        "corrected",
        command.by or order.username,
        unmailed=is_excessive,
    )
    return None
