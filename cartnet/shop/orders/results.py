"""Results and API responses for orders and the order feed."""

from collections import Counter
from typing import Annotated, Final, Literal, cast

import msgspec

from cartnet.base import versions
from cartnet.base.contact import Contact
from cartnet.base.currencies import Currency
from cartnet.base.stripe_api import PaymentAction
from cartnet.replication.objects.layout import Since
from cartnet.shop.addresses.model import PostalAddress
from cartnet.shop.carts.texts import Texts
from cartnet.shop.checkout.commands import RequestedLine
from cartnet.shop.documents.results import DocumentSummary
from cartnet.shop.orders.stages import Stage, Staged
from cartnet.shop.pricing.results import ShippingOption, Tax
from cartnet.shop.refunds.results import Dispute, Refund
from cartnet.shop.sessions.users import AccountIdentity
from cartnet.shop.settings.entries import PaymentMethod
from cartnet.shop.settings.model import Seller
from cartnet.shop.visits.sources import Source

NOTED: Final = "noted"
"""The kind of change that only adds a staff note. Customers never see it."""

HELD: Final = "held"
RELEASED: Final = "released"

DELAYED: Final = "delayed"
"""The kind of change that tells the customer the new date of a pre-ordered item."""

SWAPPED: Final = "swapped"
"""The kind of change that replaces some of an order's units with other items."""

CONFIRMATION_RESENT: Final = "confirmation_resent"
"""The kind of change that mails the confirmation, or the request to pay, again."""

ADOPTED: Final = "adopted"
"""The kind of change that makes an addition part of its first order's successor."""

FIRST_NEW_SLOT: Final = 500
"""The ``slot`` of the first line that a swap adds. No checkout has that many lines."""

DELETED_META: Final = " null"
"""The stored value of a deleted key of ``Order.meta`` that keeps its place in
``Order.meta_keys``. It is JSON for null, but ``"null"`` would remove the key.
"""


class ShownLine(msgspec.Struct, frozen=True, omit_defaults=True):
    """A line of an order. Name and price are null until stock has been allocated.

    :ivar item: The item's id (SKU).
    :ivar name: The item's name at the checkout, with the values of its ``options``. An
        ``option`` without ``options`` is not added, so give such variants their own
        names.
    :ivar price: The price of one unit, before the order's discount.
    :ivar discount: The line's share of the order's discount.
    :ivar tax_rate: The line's tax rate, as a percentage.
    :ivar total: The amount paid for the line, after the discount and with tax. It is
        null if that is simply the price times the quantity.
    :ivar tax_class: The item's tax class at the checkout. It is null for ``standard``,
        and in orders from before release 0.9.0.
    :ivar texts: Its personal texts. They may cover only some of its units.
    :ivar preorder_date: The date that was promised, if the item was a pre-order.
    :ivar waiting: Whether the order is still on hold for this pre-ordered item.
    :ivar slot: Identifies the line once the order has been swapped. A line from the
        checkout has its index at that time, and new lines count up from 500. No slot is
        used twice.
    :ivar choice_label: The label of the item's ``choices``, such as ``Grind``. The
        chosen values are in ``texts``. It is null if the line was ordered with a text
        that the item did not list.
    """

    item: str
    name: str | None
    quantity: int
    price: int | None
    discount: int = 0
    tax_rate: str | None = None
    total: int | None = None
    tax_class: str | None = None
    texts: Texts = ()
    preorder_date: str | None = None
    waiting: bool = False
    slot: int | None = None
    choice_label: str | None = None


class Swap(msgspec.Struct, frozen=True):
    """Some units of an order that staff have replaced with another item.

    :ivar item: The id of the old item.
    :ivar name: The old item's name in the order.
    :ivar to: The id of the new item.
    :ivar to_name: The new item's name in the order.
    """

    item: str
    name: str
    quantity: int
    to: str
    to_name: str


class AtCheckout(msgspec.Struct, frozen=True):
    """The shape that a swapped order had at its checkout.

    :ivar lines: The number of its lines.
    :ivar preorder: Whether any of them was a pre-order.
    :ivar tax_rates: Their distinct tax rates, in the order of the lines.
    """

    lines: int
    preorder: bool
    tax_rates: tuple[str, ...]


class Change(msgspec.Struct, frozen=True, omit_defaults=True):
    """An entry in an order's history. The kinds of change that concern refunds are
    ``refund_due``, ``refund_pending`` and ``refund_done`` for a refund's new status,
    ``refunded``, ``refund_not_owed``, and ``refund_moved`` for ``move_payment``. Stripe
    causes ``clearing``, ``payment_failed``, ``dispute_open``, ``dispute_won``,
    ``dispute_lost``, ``refunding`` and ``refunding_ended``.

    Format version 7 added ``extended`` and a refund's statuses, and version 8
    ``corrected`` and ``noted``. Version 9 added ``refunding``, ``refunding_ended``,
    ``refund_not_owed`` and ``tracked``. Version 10 added ``held``, ``released`` and
    ``refund_moved``, version 12 ``text_corrected`` and ``delayed``, version 14
    ``swapped`` and ``confirmation_resent``, and version 15 ``adopted``.

    :ivar by: The user who made the change. It is null if the order expired, or if the
        shop itself held or released it. Customers see ``staff`` for all staff and API
        tokens.
    :ivar what: The kind of change. Besides those about refunds and Stripe, it is the
        order's new ``status`` or ``delivery``, ``paid``, ``settled`` (an order that was
        already placed has been paid), ``extended`` (a later payment deadline),
        ``corrected`` (new contact details), ``text_corrected`` (only new personal
        texts), ``tracked`` (only a new tracking number), ``delayed`` (a pre-order's new
        date), ``swapped`` (new ``lines``), ``adopted`` (an addition's first order was
        replaced) or ``confirmation_resent``. Only staff see ``noted``
        (an internal note), ``held`` and ``released``.
    :ivar note: Text that the customer sees. For ``refund_moved``, it is the number of
        the order that got the payment. If the shop itself held or released the order,
        it is the kind of hold: ``exchange`` or ``withdrawal``. If such a hold begins
        after the order's 80th change, neither its beginning nor its end is recorded.
    :ivar internal_note: Text that only staff see.
    :ivar refund: The id of the refund that the change created or completed.
    :ivar another_parcel: Whether this entry is for an additional parcel.
    :ivar item: For ``delayed``, the item that has the new ``preorder_date``.
    :ivar ships_on: For ``delayed``, the day on which the whole order is expected to
        ship. Changes from before release 0.12.0 lack it.
    :ivar agree_by: For ``delayed`` in a shop in the US, the last day on which the
        customer can agree to wait. Without that consent, staff must then cancel the
        order. It is absent if silence counts as consent.
    :ivar unmailed: Whether ``delayed`` caused no mail, because the customer already
        knew ``ships_on``, or had yet to finish a card payment. A ``corrected`` that
        only removed marketing consent or the order's source causes none either. Nor
        does a change that only follows a linked order's, unless the email address is
        new.
    :ivar swaps: For ``swapped``, the units that were replaced.
    :ivar source_removed: Whether ``corrected`` did nothing but remove the source.
    :ivar followed: Whether the change only follows that of a linked order, such as an
        addition's first order.
    """

    at: int
    by: str | None
    what: str
    note: str | None
    internal_note: str | None = None
    refund: str | None = None
    another_parcel: bool = False
    item: str | None = None
    preorder_date: str | None = None
    ships_on: str | None = None
    agree_by: str | None = None
    unmailed: bool = False
    swaps: tuple[Swap, ...] = ()
    source_removed: bool = False
    followed: bool = False


class Paid(msgspec.Struct, frozen=True, omit_defaults=True):
    """The payment received for an order.

    :ivar reference: The provider's id of the payment, or the reference that staff
        entered.
    :ivar refund: For a cancelled order, ``due`` while staff owe the whole amount, and
        ``done`` once all of it is refunded. It is never ``due`` for a partial refund,
        because older clients would refund the whole payment. The order's ``refunds``
        cover all cases.
    :ivar provider: ``stripe`` if refunds go through Stripe.
    :ivar test: Whether it was made in Stripe's test mode, so that no money has moved.
    :ivar matched_order: If this payment arrived after the order was cancelled and
        replaced, the number of the new order that had already been paid the same
        amount. Only staff see it.
    :ivar matched_by: ``reference`` if ``matched_order`` has this very payment, which is
        therefore moved, so that ``refund`` is ``done``. ``amount`` if only the amounts
        match, so that staff have to decide. Only staff see it.
    :ivar under_review: Whether staff have yet to decide if the order that replaced this
        one has the same payment. The refund may then not be owed. Only the customer
        sees it.
    """

    reference: str
    amount: int
    refund: str | None = None
    provider: str | None = None
    test: bool = False
    matched_order: int | None = None
    matched_by: str | None = None
    under_review: bool = False


class StaffEntry(msgspec.Struct, frozen=True, omit_defaults=True):
    """The record of an order that staff entered. Customers see only ``paid_by`` and
    ``handed_over``.

    :ivar by: The staff member or API token. Customers see ``staff``.
    :ivar paid_by: ``cash``, ``card``, ``transfer`` or ``other``, if paid at once.
    :ivar handed_over: Whether the buyer got the goods at once.
    :ivar notify: False if the buyer got no mail about the order's creation.
    :ivar prices: The unit prices that staff changed, by item.
    :ivar shipping_price: The shipping cost, if staff changed it.
    :ivar copied_from: The id of the order that it was copied from.
    :ivar reference: The payment's reference, only while the order is pending.
    :ivar replaces: Whether it succeeds the cancelled order in ``copied_from``.
    :ivar returned: The units of that order for which it is an exchange.
    :ivar ships_with: Whether it is an addition, to be shipped with that order.
    :ivar restock_returned: Whether placing it restocked the ``returned`` units.
    :ivar returned_sold: If the original had earlier exchanges, the ``returned`` units
        that were sold, and not owed. Only these are restocked.
    :ivar account: The account that is to own it, only while the order is pending.
    :ivar invoice_days: The order's ``invoice_days``, only while it is pending.
    :ivar discount_percent: The percentage that staff took off all lines. Orders from
        before release 0.15.0 lack it.
    """

    by: str
    paid_by: str | None = None
    handed_over: bool = False
    notify: bool = True
    prices: dict[str, int] | None = None
    shipping_price: int | None = None
    copied_from: str | None = None
    reference: str | None = None
    replaces: Annotated[bool, Since(versions.V11)] = False
    returned: Annotated[tuple[RequestedLine, ...], Since(versions.V11)] = ()
    ships_with: Annotated[bool, Since(versions.V14)] = False
    restock_returned: Annotated[bool, Since(versions.V14)] = False
    account: Annotated[AccountIdentity | None, Since(versions.V15)] = None
    returned_sold: Annotated[tuple[RequestedLine, ...] | None, Since(versions.V15)] = (
        None
    )
    invoice_days: Annotated[int | None, Since(versions.V15)] = None
    discount_percent: Annotated[str | None, Since(versions.V16)] = None

    @property
    def sold_units(self) -> tuple[RequestedLine, ...]:
        """The returned units that no earlier exchange had taken back."""
        return self.returned if self.returned_sold is None else self.returned_sold

    @property
    def restocked_units(self) -> tuple[RequestedLine, ...]:
        """The returned units that placing the order puts back into stock."""
        return self.sold_units if self.restock_returned else ()


decode_entry: Final = msgspec.json.Decoder(StaffEntry).decode


class ExchangeProblem(msgspec.Struct, frozen=True):
    """A disagreement between the two orders of an exchange.

    :ivar reason: ``original_refunded`` if the customer gets both the free order and a
        refund, or ``refund_missing`` if the customer gets neither.
    :ivar units: The original's units that this concerns.
    """

    reason: str
    units: tuple[RequestedLine, ...]


class ExchangedUnits(msgspec.Struct, frozen=True):
    """The units of an item that have come back for one free order.

    :ivar order: The id of the free order.
    :ivar number: Its number, or null while it is pending.
    :ivar goods: Its ``lines``. The next two fields are also the free order's.
    """

    order: str
    number: int | None
    quantity: int
    goods: tuple[ShownLine, ...]
    delivery: str | None
    total: int | None


class UnitCount(msgspec.Struct, frozen=True):
    """The unrefunded units of one item of an order that has exchanges.

    :ivar sold: The units that the customer has. Only these are ever restocked.
    :ivar owed: The units that came back in an exchange that has been undone. They can
        be refunded, or exchanged again.
    :ivar exchanged: The units that came back in the other exchanges.
    :ivar uncertain: How many units the customer may have beyond ``sold``. A refund from
        before 0.14.0 did not record whether it was for exchanged units. They are never
        restocked, so check the stock if they come back.
    """

    item: str
    sold: int
    owed: int
    exchanged: tuple[ExchangedUnits, ...]
    uncertain: int


HoldLevel = Literal["blocked", "manual", "warning"]
"""The severity of a hold, from the highest to the lowest."""


class ShippingHold(msgspec.Struct, frozen=True, omit_defaults=True):
    """A reason not to ship an order. Treat an unknown kind according to its level.

    :ivar kind: ``pending``, ``unpaid``, ``cancelled``, ``holder``, ``preorder``,
        ``refunding``, ``returned``, ``disputed``, ``test_payment``, ``refunded``,
        ``exchange``, ``withdrawal``, ``restored``, ``ships_with`` or
        ``original_disputed``.
    :ivar level: With ``blocked``, nobody may ship the order, except that its only
        holder may call ``ship_order``. With ``manual``, only a staff member's
        ``mark_order`` ships it.
        A ``warning`` stops no call.
    :ivar by: The name of a ``holder``, or the id of the item of a ``preorder``.
    :ivar order: The id of the order that a ``withdrawal`` names. It may be an order
        that this one replaces, or is an exchange for. For ``ships_with``, it is the
        order to pack with this one. For ``original_disputed``, it is the order whose
        payment is disputed.
    :ivar number: The number of ``order``, for ``ships_with`` and ``original_disputed``.
    :ivar verified: Whether a ``withdrawal`` came with that order's email address or
        private link.
    """

    kind: str
    level: HoldLevel
    by: str | None = None
    order: str | None = None
    verified: bool = False
    number: int | None = None


class ListedAddition(msgspec.Struct, frozen=True, omit_defaults=True):
    """An order that is shipped with an earlier one.

    :ivar access_key: The secret in its private link. Only the customer gets it, and
        only if both orders have the same email address.
    """

    id: str
    number: int | None
    access_key: str | None = None


class ListedCopy(msgspec.Struct, frozen=True, omit_defaults=True):
    """An order that staff have copied from another.

    :ivar replaces: Whether it succeeds the original, which is cancelled.
    :ivar returned: The units of the original for which it is an exchange.
    :ivar ships_with: Whether it is an addition, to be shipped with the original.
    :ivar restock_returned: Whether placing it restocked the ``returned`` units.
    """

    id: str
    number: int | None
    status: str
    replaces: bool
    returned: tuple[RequestedLine, ...] = ()
    exchange_problem: ExchangeProblem | None = None
    ships_with: bool = False
    restock_returned: bool = False


PaymentStatus = Literal[
    "paid", "clearing", "awaited", "on_delivery", "on_invoice", "none"
]


class OrderState(msgspec.Struct, frozen=True, omit_defaults=True):
    """A summary of where an order stands. Empty fields are omitted.

    :ivar stage: ``cancelled`` for any cancelled order, even if its goods have come
        back. Otherwise it is the ``status`` until the order is placed, and then the
        ``delivery``.
    :ivar has_left: Whether the goods were shipped or handed over, even if they have
        come back since.
    :ivar payment: ``paid`` once a payment is recorded, even if it has been refunded.
        An ``unpaid`` order's is ``awaited``, or ``clearing`` while Stripe has yet to
        decide. A placed order can be owed ``on_delivery`` or ``on_invoice``. It is
        ``none`` if nothing is paid and nothing is expected, as for a cancelled order.
        A packer gets only ``on_delivery``.
    :ivar to_pay: The amount that the customer owes, if ``payment`` is ``awaited``,
        ``on_delivery`` or ``on_invoice``.
    :ivar to_refund: The sum of the ``refunds`` that are ``due``. Look at each before
        you pay it, because it may be disputed, or be for a test payment.
    :ivar to_ship: The unrefunded units by item, until the order leaves or is cancelled.
        Only staff see it.
    :ivar link: ``copy``, ``replacement``, ``exchange`` or ``addition``, if staff copied
        the order from another. Only staff see it.
    :ivar actions: The actions that the order's state allows, whatever the caller's
        rights. A customer's are ``pay`` and ``cancel``. Staff's are
        ``confirm_payment``, ``extend_payment``, ``pack``, ``unpack``, ``ship``,
        ``edit_tracking``, ``edit``, ``refund``, ``exchange`` and ``cancel``. Check
        ``shipping_holds`` before you ship. Ignore an action that you do not know.
    """

    stage: Stage
    has_left: bool = False
    payment: PaymentStatus | None = None
    to_pay: int = 0
    to_refund: int = 0
    to_ship: dict[str, int] = {}
    link: str | None = None
    actions: tuple[str, ...] = ()


class Order(msgspec.Struct, Staged, frozen=True, omit_defaults=True):
    """An order, with its lines, amounts, payment and history.

    :ivar id: The identifier that calls take as ``order``. People use ``number``
        instead.
    :ivar status: ``pending`` while the checkout waits for stock, normally for a moment.
        ``unpaid`` while the order awaits a payment; its stock is reserved until
        ``pay_by``. ``placed`` once it is confirmed and can be packed, which does not
        always mean that it is paid. ``cancelled`` if staff cancelled it, the customer
        cancelled it before paying, or it was not paid in time. Shipping changes
        ``delivery``, not the status.
    :ivar lines: The ordered items, with their names and prices at the checkout. Refunds
        do not change them, but the change ``swapped`` does.
    :ivar total: The amount to pay, after the discount and with shipping and tax.
        Refunds do not reduce it. It is null while the order is ``pending``.
    :ivar placed_at: The time of the checkout, not of the payment. It is null while the
        order is ``pending``.
    :ivar cart_version: The version of the ordered cart, if the checkout specified it.
    :ivar number: The order number shown to customers and staff. Orders from before
        release 0.3.0 have none.
    :ivar user: The customer's username. A guest's starts with ``~``.
    :ivar contact: The name, email address and other details that the customer gave. A
        caller with the right ``payments`` but not ``orders`` gets no personal details.
    :ivar delivery: The progress of shipping: ``open``, ``packed``, ``shipped`` or
        ``returned``.
    :ivar changes: The order's history, oldest first: each change, who made it and when.
    :ivar tracking: The tracking number of the newest parcel.
    :ivar shipping: The shipping cost, which is included in ``total``. It is without tax
        if ``prices_include_tax`` is false.
    :ivar tax: The amount of tax included in ``total``.
    :ivar pay_by: For an ``unpaid`` order, the time at which its stock is released. The
        review of a restore may postpone that.
    :ivar payment: The payment that the shop has received. It is absent until one is
        recorded.
    :ivar currency: The ISO 4217 code of its amounts, if the shop had one.
    :ivar decimals: The number of decimals of its amounts. It is null in orders from
        before release 0.6.0; the shop's currency and decimals apply then.
    :ivar access_key: The secret in its private link, for ``view_order``. Only the
        customer receives it.
    :ivar address: The delivery address in fields, if the checkout had one.
        ``contact.address`` has it as text.
    :ivar discount: The amount taken off the lines.
    :ivar discount_code: The discount code that the order used.
    :ivar shipping_method: The shipping method that the customer chose, if the shop has
        any.
    :ivar payment_method: The payment method that the customer chose, if the shop has
        any.
    :ivar prices_include_tax: False if ``tax`` was added to the prices and the shipping.
    :ivar taxes: The net amount and the tax for each rate. Orders from before release
        0.6.0 have only ``tax``.
    :ivar seller: The shop's details at the time of the order, if it had any.
    :ivar refunds: The order's refunds, including those that have not been paid out yet.
    :ivar clearing: Whether the customer has started a payment that takes days, such as
        a direct debit, and its result is not known yet. The order stays ``unpaid``
        meanwhile.
    :ivar disputes: The disputes of its payment, oldest first. Only staff see them.
    :ivar country: The country of an ``address`` that was erased with the customer's
        account. Only this field and ``region`` remain of that address.
    :ivar region: The region of an ``address`` that was erased with the customer's
        account.
    :ivar documents: Its invoices and credit notes, oldest first. It is null if the
        order predates an upgrade of the shop, and has not been entered in the books
        yet.
    :ivar billing_address: The address for the invoice, if that is not ``address``.
    :ivar billing_label: The billing address as text, without the name.
    :ivar vat_id: The customer's VAT ID.
    :ivar tracking_numbers: The tracking numbers of all parcels, oldest first, if there
        are several. The field ``tracking`` holds the newest.
    :ivar payment_action: The step that a clearing payment waits for, such as paying a
        voucher.
    :ivar refunding: True while a full refund from Stripe's dashboard is pending: from
        the event ``refunding`` until ``refunding_ended`` or ``cancelled``. Packing or
        shipping the order meanwhile fails with ``conflict``.
    :ivar tax_place: The name of the place whose rates the tax table supplied, if any,
        or of a territory with its own VAT rules, such as ``Canary Islands``.
    :ivar meta: The metadata that programs have stored with ``annotate_order``, each
        value as JSON text. Only staff see it.
    :ivar meta_keys: If an app has deleted any metadata, all keys in the order of their
        creation. WooCommerce's ids follow from that order.
    :ivar held_by: The apps, API tokens and staff that have put the order on hold. It
        cannot be packed or shipped until all holds are released. A pre-ordered item
        holds it as ``preorder:ITEM``. A token and a staff member with the same name are
        listed once. Only staff see this field.
    :ivar staff_entry: Present if staff entered the order. A payment or handover at that
        moment is recorded here, and not in ``changes``.
    :ivar copies: The orders that were copied from it, oldest first. Only ``get_order``
        lists them, and only for staff.
    :ivar replaced_by: The number of the order that succeeds this cancelled one. Only
        its customer gets it, from ``get_order`` and ``view_order``.
    :ivar exchange_for: The number of the order for whose items this one is an exchange.
        Only its customer gets it, from ``get_order`` and ``view_order``.
    :ivar exchanged_in: The numbers of the uncancelled exchanges for this order's items.
        Only its customer gets them, from ``get_order`` and ``view_order``.
    :ivar addition_to: The number of the order to which staff have added this one. Only
        ``get_order``, ``view_order`` and ``find_orders`` have it.
    :ivar added_to: The id of that order.
    :ivar additions: Its uncancelled additions, oldest first. The same calls list them.
    :ivar exchange_problem: Set on the free order of an exchange that staff must settle.
        Only ``get_order`` and ``find_orders`` have it, and only for staff.
    :ivar shipping_holds: The reasons not to ship it, the most severe first. An
        unshipped order is ready if the list is empty. Only ``get_order``,
        ``find_orders`` and order events have it, and only for staff. In an event, the
        kinds ``exchange``, ``withdrawal`` and ``restored`` are as they are now.
    :ivar marketing_consent: The wording with which the customer agreed to marketing
        emails at the checkout. Its absence does not withdraw an earlier order's
        consent.
    :ivar at_checkout: Present once staff have swapped any of its items.
    :ivar source: Where the customer came from, if the checkout had an ``arrival`` while
        the setting ``statistics`` was ``all``. The customer gets it only from
        ``list_orders``.
    :ivar test: Whether it is a test order, which stays out of the books and the sales
        figures. It came through a trial link, or it replaces, exchanges or adds to a
        test order. It becomes a real order if Stripe or an outside provider takes real
        money for it. See also ``payment.test``.
    :ivar unit_counts: Divides the unrefunded units of an uncancelled order that has
        exchanges. Only ``get_order`` has it, and only for staff.
    :ivar invoice_days: Present if the order is shipped first, and paid on invoice: the
        number of days that the buyer has to pay. Such an order is ``placed`` at once
        and never expires, although its ``payment_method`` is ``bank_transfer``. The
        field stays after the payment or a cancellation.
    :ivar due_at: The time at which the payment on invoice is due. It is set by the
        first shipment, handover or invoice of the unpaid order, and never changes. An
        order that is still unpaid 24 hours later is overdue.
    :ivar by_link: Whether the caller's account only lists the order, from
        ``keep_order``. It then has the rights of the private link, and no others.
    :ivar state: The order's stage, what is still owed, and what the caller can do next.
        It is derived from the other fields, and can be absent while the shop is being
        upgraded from release 0.14.0.
    """

    id: str
    status: str
    lines: tuple[ShownLine, ...]
    total: int | None
    placed_at: int | None
    cart_version: int | None = None
    number: int | None = None
    user: str | None = None
    contact: Contact | None = None
    delivery: str | None = None
    changes: tuple[Change, ...] | None = None
    tracking: str | None = None
    shipping: int | None = None
    tax: int | None = None
    pay_by: int | None = None
    payment: Paid | None = None
    currency: str | None = None
    decimals: int | None = None
    access_key: str | None = None
    address: PostalAddress | None = None
    discount: int = 0
    discount_code: str | None = None
    shipping_method: ShippingOption | None = None
    payment_method: PaymentMethod | None = None
    prices_include_tax: bool = True
    taxes: tuple[Tax, ...] = ()
    seller: Seller | None = None
    refunds: tuple[Refund, ...] = ()
    clearing: bool = False
    disputes: tuple[Dispute, ...] = ()
    country: str | None = None
    region: str | None = None
    documents: tuple[DocumentSummary, ...] | None = None
    billing_address: PostalAddress | None = None
    billing_label: str | None = None
    vat_id: str | None = None
    tracking_numbers: tuple[str, ...] = ()
    payment_action: PaymentAction | None = None
    refunding: bool = False
    tax_place: str | None = None
    meta: dict[str, str] | None = None
    meta_keys: tuple[str, ...] = ()
    held_by: tuple[str, ...] = ()
    staff_entry: StaffEntry | None = None
    copies: tuple[ListedCopy, ...] = ()
    replaced_by: int | None = None
    exchange_problem: ExchangeProblem | None = None
    shipping_holds: tuple[ShippingHold, ...] | None = None
    marketing_consent: str | None = None
    exchange_for: int | None = None
    exchanged_in: tuple[int, ...] = ()
    at_checkout: AtCheckout | None = None
    source: Source | None = None
    addition_to: int | None = None
    added_to: str | None = None
    additions: tuple[ListedAddition, ...] = ()
    test: bool = False
    unit_counts: tuple[UnitCount, ...] = ()
    invoice_days: int | None = None
    due_at: int | None = None
    state: OrderState | None = None
    by_link: bool = False

    def counts_as_test(self) -> bool:
        """Return whether it is a test order, or was paid in Stripe's test mode."""
        return self.test or (self.payment is not None and self.payment.test)

    def paid_at(self) -> int | None:
        """Return the time at which its payment was recorded, if it has been."""
        if self.staff_entry and self.staff_entry.paid_by:
            return self.placed_at
        return self._first_time("paid", "settled")

    def first_shipped_at(self) -> int | None:
        """Return the time at which it was first shipped or handed over, if it was."""
        if self.staff_entry and self.staff_entry.handed_over:
            return self.placed_at
        return self._first_time("shipped")

    def _first_time(self, *kinds: str) -> int | None:
        return next(
            (each.at for each in self.changes or () if each.what in kinds), None
        )

    def expected_dates(self) -> list[str]:
        """Return the latest known date of each pre-ordered item that it waits for."""
        announced: dict[str | None, str | None] = {}
        for change in self.changes or ():
            announced[change.item] = change.preorder_date
            announced |= {swap.to: None for swap in change.swaps}  # It has a new date.
        waiting = [line for line in self.lines if line.waiting]
        dates = [announced.get(line.item) or line.preorder_date for line in waiting]
        return [each for each in dates if each]

    def currency_or(self, default: Currency) -> Currency:
        """Return the order's currency, or ``default`` if it has none recorded."""
        if self.decimals is None:
            return default
        return Currency(self.currency, self.decimals)

    def unrefunded_units(self) -> list[tuple[ShownLine, int]]:
        """Return each line that is not wholly refunded, with its remaining units."""
        if not self.refunds:
            return [(line, line.quantity) for line in self.lines]
        left = Counter({line.item: line.quantity for line in self.lines})
        for refund in self.refunds:
            left.subtract({line.item: line.quantity for line in refund.lines})
        return [(line, left[line.item]) for line in self.lines if left[line.item] > 0]


class Orders(msgspec.Struct, frozen=True):
    """A page of orders, newest first.

    :ivar next: The value of ``before`` for the next page, or null on the last page.
    """

    orders: tuple[Order, ...]
    next: str | None


class OrderEvent(msgspec.Struct, frozen=True):
    """An event in the order feed, with the order as it was just after the event.

    :ivar cursor: The event's position in the feed. Pass it as ``after`` to resume
        without missing an event.
    """

    cursor: str
    order: Order


class OrderEvents(msgspec.Struct, frozen=True):
    """A page of the order feed, oldest event first."""

    events: tuple[OrderEvent, ...]


class EventOrders(msgspec.Struct, frozen=True):
    """The orders of some of a shard's events, each as it was just after its event."""

    orders: list[Order]


class OffsetRange(msgspec.Struct, frozen=True):
    """A range of consecutive order feed offsets whose events belong to one shard.

    The range starts at offset ``place + 1``, and holds the shard's events numbered
    ``after + 1`` to ``through``.

    :ivar group_id: The shard's random id.
    """

    group_id: str
    place: int
    after: int
    through: int


class OffsetRanges(msgspec.Struct, frozen=True):
    """The next offsets of the order feed, grouped into ranges by shard.

    :ivar feed: The feed's id, which is the prefix of its cursors.
    """

    feed: str
    parts: tuple[OffsetRange, ...]


class PlacedOrder(Order, omit_defaults=True, frozen=True):
    """An order, with the names and prices from the time of its checkout."""

    stale: bool = False


def as_placed(order: Order) -> PlacedOrder:
    """Give an order the type of a response. Both encode alike, so no copy is made."""
    return cast("PlacedOrder", order)


class OrdersPage(Orders, omit_defaults=True, frozen=True):
    """A page of orders, newest first. Pass ``next`` as ``before`` to get the next page;
    it is null on the last page.

    :ivar missing_shards: The shards whose orders of this account are left out, because
        they do not respond, or because the call was sent straight to one shard.
    """

    stale: bool = False
    missing_shards: tuple[str, ...] = ()
