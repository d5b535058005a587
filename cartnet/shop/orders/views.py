"""The parts of an order that each audience may see.

Every response passes through one of these functions, which also give it the ``state``
for its audience. Only the mail sender reads whole orders.
"""

from typing import Final

from msgspec.structs import replace

from cartnet.base.contact import Contact
from cartnet.shop.orders.results import (
    HELD,
    NOTED,
    RELEASED,
    Change,
    ListedAddition,
    Order,
    ShownLine,
    StaffEntry,
)
from cartnet.shop.orders.state import customer_state_of, packer_state_of, state_of
from cartnet.shop.pricing.results import ShippingOption
from cartnet.shop.refunds.disputes import remove_disputes
from cartnet.shop.refunds.results import Refund, RefundedLine
from cartnet.shop.refunds.rules import STRIPE
from cartnet.shop.sessions.users import GUEST_PREFIX, OPERATOR
from cartnet.shop.settings.entries import PaymentMethod

STAFF: Final = "staff"
"""The word that customers see in place of a staff member's or an API token's name."""


def for_customer(order: Order) -> Order:
    """Remove the parts of an order that are meant for staff, and its source."""
    return for_download(order if order.source is None else replace(order, source=None))


def for_link_holder(order: Order) -> Order:
    """Return what an account sees of an order that it keeps by its private link."""
    shown = for_customer(order)
    assert shown.state is not None, "every view has a state"
    actions = tuple([each for each in shown.state.actions if each != "cancel"])
    return replace(shown, by_link=True, state=replace(shown.state, actions=actions))


def for_download(order: Order) -> Order:
    """Remove staff's names, notes and holds, disputes, and why refunds failed.

    The source stays, because it belongs in a copy of the customer's personal data.
    """
    order = replace(order, state=customer_state_of(order))
    if entry := order.staff_entry:
        masked = StaffEntry(STAFF, entry.paid_by, entry.handed_over)
        order = replace(order, staff_entry=masked)
    if order.copies or order.held_by:
        order = replace(order, copies=(), held_by=())
    if (paid := order.payment) and paid.matched_by:
        is_open = paid.matched_by == "amount" and paid.refund == "due"
        paid = replace(paid, matched_by=None, matched_order=None, under_review=is_open)
        order = replace(order, payment=paid)
    if not order.changes:
        return order
    order = remove_disputes(order)
    changes = [
        replace(change, by=_hide_staff(change.by, order.user), internal_note=None)
        for change in order.changes or ()
        if change.what not in (NOTED, HELD, RELEASED)
    ]
    refunds = [
        replace(refund, failure=None, disputed=False, waiting_reason=None)
        for refund in order.refunds
    ]
    return replace(
        order,
        changes=tuple(changes),
        refunds=tuple(refunds),
        meta=None,
        meta_keys=(),
    )


def _hide_staff(by: str | None, customer: str | None) -> str | None:
    if by in (None, customer, STRIPE):
        return by
    # A customer may be called "staff", and must still recognise their own changes.
    return OPERATOR if customer == STAFF else STAFF


def for_staff(order: Order) -> Order:
    """Remove the secrets of the private links to an order and its additions.

    A staff member could otherwise keep using the link after losing their rights.
    """
    additions = tuple([replace(each, access_key=None) for each in order.additions])
    return replace(order, access_key=None, additions=additions, state=state_of(order))


def for_payments(order: Order) -> Order:
    """Return the parts of an order that a caller who only handles payments may see.

    Free text and the customer's identity are removed. Payment references stay, because
    the payment provider chose them.
    """
    changes = [
        replace(
            change,
            by=GUEST_PREFIX if change.by == order.user else change.by,
            note=change.note if change.what in ("paid", "settled") else None,
            internal_note=None,
        )
        for change in order.changes or ()
        if change.what != NOTED
    ]
    return replace(
        order,
        lines=tuple([replace(line, texts=()) for line in order.lines]),
        user=None,
        contact=None,
        address=None,
        billing_address=None,
        billing_label=None,
        vat_id=None,
        marketing_consent=None,
        source=None,
        payment_action=None,  # A voucher can show the customer's name and address.
        meta=None,
        meta_keys=(),
        tracking=None,
        tracking_numbers=(),
        changes=tuple(changes),
        state=replace(state_of(order), to_ship={}, link=None, actions=()),
    )


def for_packing(order: Order) -> Order:
    """Return the parts of an order that are needed to pack it, and to label its parcel.

    The order is built anew, so that a new field stays hidden until it is listed here.
    The only amounts are the one to collect on delivery and, until the order is shipped,
    the value of its goods, which a customs form needs.
    """
    state = packer_state_of(order)
    due, has_prices = state.to_pay, order.stage != "shipped"
    contact, method = order.contact, order.shipping_method
    return Order(
        order.id,
        order.status,
        tuple([_to_packed_line(line, has_prices) for line in order.lines]),
        total=due or None,
        payment_method=PaymentMethod("on_delivery") if due else None,
        placed_at=order.placed_at,
        number=order.number,
        test=order.test,
        currency=order.currency,
        decimals=order.decimals,
        contact=contact
        and Contact(
            contact.name, contact.email, contact.address, contact.phone, contact.note
        ),
        address=order.address,
        shipping_method=method
        and ShippingOption(method.id, method.name, 0, method.pickup),
        delivery=order.delivery,
        tracking=order.tracking,
        tracking_numbers=order.tracking_numbers,
        changes=tuple(
            Change(each.at, None, each.what, None, another_parcel=each.another_parcel)
            for each in order.changes or ()
            if each.what in ("open", "packed", "shipped", "tracked")
        ),
        refunds=tuple([_to_units(each) for each in order.refunds if each.lines]),
        held_by=order.held_by,
        shipping_holds=order.shipping_holds,
        added_to=order.added_to,
        addition_to=order.addition_to,
        additions=tuple([ListedAddition(a.id, a.number) for a in order.additions]),
        state=state,
    )


def _to_packed_line(line: ShownLine, has_prices: bool) -> ShownLine:
    return ShownLine(
        line.item,
        line.name,
        line.quantity,
        price=line.price if has_prices else None,
        total=line.total if has_prices else None,
        texts=line.texts,
        choice_label=line.choice_label,
        preorder_date=line.preorder_date,
        waiting=line.waiting,
    )


def _to_units(refund: Refund) -> Refund:
    """Reduce a refund to the units that are no longer to be packed."""
    lines = tuple([RefundedLine(each.item, each.quantity, 0) for each in refund.lines])
    return Refund(0, lines, 0, None, (), id=refund.id, status="done", at=refund.at)
