"""The command that resends a confirmation, and its rule in a shard's state machine.

The command only records an order event. The mail is sent like that of any other event.
"""

from typing import Final

from cartnet.base.limits import ORDER_CHANGES_MAX, RESENDS_MAX
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines.commands import KeyedCommand
from cartnet.shop.machines.locks import Lock
from cartnet.shop.machines.machine import Part
from cartnet.shop.machines.stored_rejections import stored_rejection
from cartnet.shop.orders import contacts, events, fulfilment
from cartnet.shop.orders.order_rule import SWAP_AND_STEP, order_rule
from cartnet.shop.orders.results import CONFIRMATION_RESENT
from cartnet.shop.orders.tables import OrderRow
from cartnet.shop.sessions.users import GUEST_PREFIX

CANCELLED: Final = stored_rejection(
    "conflict",
    "This order is cancelled, so it cannot be confirmed.",
    {"reason": "cancelled"},
)
ERASED: Final = stored_rejection(
    "conflict",
    "This order's customer has been erased, so nobody can be emailed.",
    {"reason": "erased"},
)
NO_EMAIL: Final = stored_rejection(
    "conflict",
    "This order has no email address. Add one to its details first.",
    {"reason": "no_email"},
)
RESENT_TOO_OFTEN: Final = stored_rejection(
    "too_large",
    f"An order's confirmation can be sent again at most {RESENDS_MAX} times.",
)


class ResendConfirmation(KeyedCommand, frozen=True, tag="resend_confirmation"):
    """Record the order event that causes another confirmation mail."""

    call = "resend_confirmation"
    key_fields = ("order",)
    locks = (Lock.ORDER,)

    order: str
    by: str | None = None


@order_rule(
    waits_for=SWAP_AND_STEP,
    keyed=True,
    writes_documents=False,
    if_missing=fulfilment.UNKNOWN,
)
def _resend(
    tables: Tables, index: int, now: int, order: OrderRow, command: ResendConfirmation
) -> CommandRejected | None:
    if order.placed_at is None:
        return fulfilment.PENDING
    if order.stage == "cancelled":
        return CANCELLED
    if order.username == GUEST_PREFIX:
        return ERASED
    if not contacts.decode_stored(order.contact).email:
        return NO_EMAIL
    kinds = [event.what for event in events.history(tables, order)]
    if kinds.count(CONFIRMATION_RESENT) >= RESENDS_MAX:
        return RESENT_TOO_OFTEN
    if order.counted_changes >= ORDER_CHANGES_MAX:
        return fulfilment.CHANGED_TOO_OFTEN
    events.record(tables, now, order, CONFIRMATION_RESENT, command.by)
    return None


SHARD: Final = Part((), (_resend,))
