"""Log commands for orders and the order feed."""

from hashlib import sha256
from typing import Annotated, Any, override

import msgspec

from cartnet.base import versions
from cartnet.replication.objects.commands import Command
from cartnet.replication.objects.layout import Since
from cartnet.shop.carts.texts import Texts
from cartnet.shop.machines.commands import KeyedCommand
from cartnet.shop.machines.locks import Lock


class CommandWithNotes(KeyedCommand, frozen=True):
    """A change to an order that can carry an ``internal_note``.

    That field needs format version 7. The customer sees ``note``, and only staff see
    ``internal_note``.
    """

    @override
    def key_arguments(self) -> list[Any]:
        # Idempotency keys from before format version 7 lack this argument.
        internal_note = getattr(self, "internal_note", None)
        arguments = super().key_arguments()
        return arguments if internal_note is None else [*arguments, internal_note]


class MarkOrder(CommandWithNotes, frozen=True, tag="mark_order"):
    """Set an order's delivery status. A null ``tracking`` leaves tracking as it is.

    :ivar another_parcel: Whether ``tracking`` is added to the earlier tracking numbers;
        since format version 8.
    """

    call = "mark_order"
    key_fields = ("order", "delivery", "tracking", "note")
    locks = (Lock.FOLLOW_UPS_IF_LINKED, Lock.ORDER)

    order: str
    delivery: str
    tracking: str | None = None
    note: str | None = None
    by: str | None = None
    internal_note: str | None = None
    another_parcel: bool | None = None
    as_packer: Annotated[bool | None, Since(versions.V15)] = None

    @override
    def key_arguments(self) -> list[Any]:
        arguments = super().key_arguments()
        return [*arguments, True] if self.another_parcel else arguments


class ShipOrder(KeyedCommand, frozen=True, tag="ship_order"):
    """Add a parcel to an order and, with ``complete``, mark the order as shipped."""

    call = "ship_order"
    key_fields = ("order", "tracking", "complete")
    locks = (Lock.ORDER,)

    order: str
    tracking: str | None = None
    complete: bool = True
    by: str | None = None
    as_packer: Annotated[bool | None, Since(versions.V15)] = None


class HoldOrder(KeyedCommand, frozen=True, tag="hold_order"):
    """Keep an order from being packed and shipped, in the name of ``by``."""

    call = "hold_order"
    key_fields = ("order",)
    locks = (Lock.ORDER,)

    order: str
    by: str | None = None


class ReleaseOrder(KeyedCommand, frozen=True, tag="release_order"):
    """End the hold of ``holder``. Without one, end a token's own hold, or else all."""

    call = "release_order"
    key_fields = ("order", "holder")
    locks = (Lock.ORDER,)

    order: str
    holder: str | None = None
    by: str | None = None


class AnnotateOrder(KeyedCommand, frozen=True, tag="annotate_order"):
    """Store another program's note and metadata, unless the order has them already."""

    call = "annotate_order"
    locks = (Lock.ORDER,)

    order: str
    internal_note: str | None = None
    meta: tuple[tuple[str, str], ...] = ()
    by: str | None = None

    @override
    def key_arguments(self) -> list[Any]:
        texts = msgspec.json.encode([self.internal_note, self.meta])
        return [self.order, sha256(texts).hexdigest()]  # They may name the customer.


class CorrectedLine(msgspec.Struct, frozen=True):
    """The new personal texts of an order's line."""

    item: str
    texts: Texts


class CorrectOrder(KeyedCommand, frozen=True, tag="correct_order"):
    """Replace an order's contact details with a corrected version, and some texts.

    The Raft leader builds that version by applying the caller's changes to the stored
    contact.

    :ivar arguments: A hash of the call's arguments, which keeps personal data out of
        the idempotency keys.
    :ivar replaces: The digest of the contact that the leader read.
    :ivar access_key: A new secret for the private link, used only if the e-mail address
        changes.
    :ivar removes_source: Whether to delete the order's source.
    """

    call = "correct_order"
    key_fields = ("order", "arguments")
    locks = (Lock.FOLLOW_UPS, Lock.ORDER)

    order: str
    arguments: str
    replaces: str
    contact: str
    found_by: str
    access_key: str
    by: str | None = None
    lines: Annotated[tuple[CorrectedLine, ...], Since(versions.V12)] = ()
    removes_source: Annotated[bool, Since(versions.V14)] = False
    expected: Annotated[dict[str, Any] | None, Since(versions.V16)] = None


class NoteOrder(KeyedCommand, frozen=True, tag="note_order"):
    """Add a staff-only note to an order."""

    call = "note_order"
    locks = (Lock.ORDER,)

    order: str
    internal_note: str
    by: str | None = None

    @override
    def key_arguments(self) -> list[Any]:
        # Store only a hash of the note. It may name the customer, and erasing a
        # customer does not erase the staff's idempotency keys.
        return [self.order, sha256(self.internal_note.encode()).hexdigest()]


class CancelOrder(KeyedCommand, frozen=True, tag="cancel_order"):
    """Cancel an order. If it was shipped, it is marked as returned.

    :ivar restock: Whether its lines go back into stock.
    :ivar to_cart: Whether they also go back into the customer's cart; since format
        version 8.
    :ivar unless: The states in which to refuse: ``shipped``, ``paid`` and, since format
        version 15, ``unreturned``.
    :ivar alias: The customer, if her account and her session are on another shard.
    """

    call = "cancel_order"
    locks = (Lock.ORDER,)

    order: str
    restock: bool = True
    reason: str | None = None
    by: str | None = None
    to_cart: bool | None = None
    unless: Annotated[tuple[str, ...] | None, Since(versions.V9)] = None
    alias: Annotated[str | None, Since(versions.V16)] = None


class ConfirmPayment(KeyedCommand, frozen=True, tag="confirm_payment"):
    """Record that an order has been paid.

    An order that was waiting for payment gets the status ``placed``. If the order
    is already cancelled, a refund becomes due, unless this was a test payment.

    :ivar provider: ``stripe`` if Stripe took the payment; since format version 7.
    :ivar livemode: False if Stripe took it in test mode; since format version 8.
    :ivar another_payment: Whether staff confirm that this is not the payment for the
        order's successor.
    """

    call = "confirm_payment"
    locks = (Lock.ORDER,)

    order: str
    amount: int
    reference: str
    by: str | None = None
    provider: str | None = None
    livemode: bool | None = None
    another_payment: Annotated[bool | None, Since(versions.V11)] = None


class ExtendPayment(KeyedCommand, frozen=True, tag="extend_payment"):
    """Move an unpaid order's payment deadline to the later time ``pay_by``."""

    call = "extend_payment"
    key_fields = ("order", "pay_by")
    locks = (Lock.ORDER,)

    order: str
    pay_by: int
    by: str | None = None


class ConfirmRefund(CommandWithNotes, frozen=True, tag="confirm_refund"):
    """Record that staff have paid a refund.

    :ivar refund: The refund's id (since format version 7); null for the whole payment
        of a cancelled order.
    :ivar not_owed: Whether staff have instead decided that the money is not owed.
    """

    call = "confirm_refund"
    key_fields = ("order", "note")
    locks = (Lock.ORDER,)

    order: str
    note: str | None = None
    by: str | None = None
    internal_note: str | None = None
    refund: str | None = None
    not_owed: Annotated[bool | None, Since(versions.V9)] = None

    @override
    def key_arguments(self) -> list[Any]:
        arguments = super().key_arguments()
        if self.not_owed:
            return [*arguments, {"not_owed": self.refund}]
        return [*arguments, {"refund": self.refund}] if self.refund else arguments


class IssueInvoice(KeyedCommand, frozen=True, tag="issue_invoice"):
    """Write an order's invoice now.

    :ivar replace: Whether to cancel an existing invoice with a credit note, and write a
        new invoice.
    """

    call = "issue_invoice"
    key_fields = ("order", "replace")
    locks = (Lock.ORDER,)

    order: str
    replace: bool = False
    by: str | None = None


class StoreLegacyDocuments(Command, frozen=True, tag="store_legacy_documents"):
    """Store the invoice and credit notes of an order that predates stored documents.

    They match the documents that browsers used to generate from the order.

    :ivar country: Together with ``region``, the shop's location. Orders that customers
        collect are taxed there.
    :ivar taxed_by_region: The countries that have regional tax rates.
    """

    locks = (Lock.ORDER,)

    order: str
    country: str | None = None
    region: str | None = None
    taxed_by_region: tuple[str, ...] = ()


class ExpireOrder(Command, frozen=True, tag="expire_order"):
    """Cancel an unpaid order if its payment deadline has passed."""

    locks = (Lock.ORDER,)

    order: str


class AssignOffsets(Command, frozen=True, tag="place_events"):
    """Give a shard's new order events their offsets (positions) in the order feed.

    :ivar events: The number of the shard's latest event.
    :ivar shard: The shard's name; since format version 7.
    """

    # On PostgreSQL, the command that records an event also assigns its offset.
    locks = None

    group_id: str
    events: int
    shard: str | None = None
