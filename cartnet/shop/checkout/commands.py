"""Log commands for checkouts and restocks, and the inventory group's decisions."""

from hashlib import sha256
from typing import Annotated, Any, ClassVar, override

import msgspec

from cartnet.base import versions
from cartnet.replication.objects.commands import Command
from cartnet.replication.objects.layout import Since
from cartnet.shop.discounts.commands import CodeUse
from cartnet.shop.machines.commands import KeyedCommand
from cartnet.shop.machines.locks import Lock
from cartnet.shop.pricing.declines import Declined
from cartnet.shop.pricing.results import Breakdown, Choice
from cartnet.shop.pricing.vat_area import VatPlace
from cartnet.shop.settings.model import Seller
from cartnet.shop.tax_table.results import PlaceRates


class BeginCheckout(KeyedCommand, frozen=True, tag="begin_checkout"):
    """Copy the cart's lines into a pending order, and freeze the cart.

    :ivar expected_total: The total that the customer agreed to. The checkout fails if
        the actual total differs.
    :ivar cart_version: The version of the cart that the customer saw. The checkout
        fails if the cart has changed. It is not stored with the idempotency key,
        because a client that retries may no longer know it.
    :ivar contact: The recipient's contact details, as JSON. Only a hash of them is
        stored with the idempotency key.
    :ivar found_by: The contact details, normalised for searching. The leader computes
        this, because Unicode normalisation differs between Python versions.
    :ivar access_key: The random secret in the order's private link. This field and
        those after it need format version 7 or later.
    :ivar seller: The seller's details, if the shop has an address. Like the currency,
        they come from the configuration file, and are ignored once the settings have
        been saved.
    :ivar unpaid_max: The most units of one item that the customer may have in unpaid
        orders; since format version 8.
    :ivar client: A hash of the client address, for the limit on mails.
    :ivar source: The ``Source`` from which the customer came, as JSON. It is not stored
        with the idempotency key, because a retry may follow another arrival.
    :ivar expected_delivery: The digest of the delivery details that the customer saw.
        It is not stored with the key either, so a retry may omit it.
    """

    call = "checkout"
    key_fields = ("expected_total",)
    locks: ClassVar[tuple[Lock, ...]] = (Lock.SESSION_ACCOUNT,)

    expected_total: int | None
    cart_version: int | None = None
    contact: str | None = None
    found_by: str | None = None
    access_key: str | None = None
    currency: str | None = None
    decimals: int | None = None
    seller: Seller | None = None
    choice: Choice | None = None
    unpaid_max: int | None = None
    client: Annotated[int | None, Since(versions.V9)] = None
    source: Annotated[str | None, Since(versions.V14)] = None
    expected_delivery: Annotated[str | None, Since(versions.V15)] = None

    @override
    def key_arguments(self) -> list[Any]:
        arguments = super().key_arguments()
        if self.contact is not None:
            arguments.append(sha256(self.contact.encode()).hexdigest())
        choice = self.choice and self.choice.without_trial()
        return arguments if choice is None else [*arguments, choice]


class AllocatedLine(
    msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True
):
    """An order line with the item's name and price at the time of allocation."""

    item: str
    name: str
    quantity: int
    price: int
    preorder_date: Annotated[str | None, Since(versions.V11)] = None
    choice_label: Annotated[str | None, Since(versions.V15)] = None


class Shortage(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """An order line with too little stock. An unknown item has a ``stock`` of 0."""

    item: str
    wanted: int
    stock: int


class Allocated(
    msgspec.Struct,
    frozen=True,
    forbid_unknown_fields=True,
    omit_defaults=True,
    tag="taken",
):
    """The inventory's decision that stock was allocated for all lines of an order.

    :ivar taken_at: The time of the allocation, in Unix seconds.
    :ivar number: The order number shown to customers and staff.
    :ivar shipping: The shipping cost, which is included in ``total``.
    :ivar tax: The amount of tax included in ``total``.
    :ivar breakdown: The parts of the total; since format version 7. It is null if the
        order has no tax, discount or saved settings to record.
    """

    lines: tuple[AllocatedLine, ...]
    total: int
    taken_at: int
    number: int | None = None
    shipping: int | None = None
    tax: int | None = None
    breakdown: Breakdown | None = None


class OutOfStock(
    msgspec.Struct, frozen=True, forbid_unknown_fields=True, tag="out_of_stock"
):
    """The inventory's decision to allocate nothing, because some lines lack stock."""

    shortages: tuple[Shortage, ...]


class PriceChanged(
    msgspec.Struct, frozen=True, forbid_unknown_fields=True, tag="price_changed"
):
    """The inventory's decision to allocate nothing, because the total has changed."""

    total: int
    lines: tuple[AllocatedLine, ...]


class AlreadyFinished(
    msgspec.Struct, frozen=True, forbid_unknown_fields=True, tag="lapsed"
):
    """The reply to a late stock request for a checkout that the shard has finished."""


Refusal = OutOfStock | PriceChanged | Declined
Decision = Allocated | Refusal | AlreadyFinished


class FinishCheckout(Command, frozen=True, tag="finish_checkout"):
    """Apply the inventory group's decision to a pending order.

    Either the order is placed and the cart emptied, or the order is dropped and the
    cart unfrozen. The command does nothing if the order is no longer pending.

    :ivar payment_seconds: The time for which stock is held for an unpaid order; 0 if
        the order is placed without waiting for payment. Once the shop's settings have
        been saved, the payment period in the inventory's decision applies instead.
    """

    # On PostgreSQL, this runs inside another command, which holds the locks.
    locks = None

    order: str
    decision: Decision
    payment_seconds: int = 0


class FinishRestock(Command, frozen=True, tag="finish_return"):
    """Record that the inventory group has restocked a cancelled order or a refund."""

    # On PostgreSQL, this runs inside another command, which holds the locks.
    locks = None

    order: str
    refund: int | None = None


class RequestedLine(
    msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True
):
    """An item and the quantity that an order needs.

    :ivar text_length: In a checkout, the length of the line's longest personal text.
    :ivar text_units: In a checkout, the number of units that have a text.
    """

    item: str
    quantity: int
    text_length: Annotated[int, Since(versions.V11)] = 0
    text_units: Annotated[int, Since(versions.V11)] = 0


class ChoiceCheck(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The outcome of comparing a line's texts with its item's ``choices``.

    :ivar digest: Identifies the list with which they were compared.
    :ivar is_listed: Whether that list has all of the texts.
    """

    digest: str
    is_listed: bool


class AllocateStock(Command, frozen=True, tag="take"):
    """Decide a checkout: allocate stock for all of its lines, or for none.

    :ivar group_id: The shard's random id. Together with ``index`` it forms the order
        id.
    :ivar index: The log index of the shard's ``begin_checkout``.
    :ivar finished: A log index up to which all of this shard's checkouts are finished,
        so that the inventory group can delete the rejections it has stored for them.
    :ivar numbered: Whether to assign an order number. It is false only in old logs.
    :ivar shipping: The shipping cost, or null.
    :ivar shipping_free_from: The subtotal from which shipping is free, or null.
    :ivar tax: The tax rate included in prices, in hundredths of a per cent, or null.
        Once the shop's settings have been saved, they override ``shipping``,
        ``shipping_free_from`` and ``tax``.
    :ivar itemised: Whether the shard can decode a ``breakdown``.
    :ivar place: The tax table's rates for the address, if the shop has a table. The
        leader looks them up, so that the customer's postcode stays out of the log.
    :ivar code_use: Stands for the email address, if the code works once per customer.
    :ivar vat_place: Whether the address is in the EU's VAT area. Without it, a place
        that has no tax rates is not taxed, and an item's own rate overrides a 0.
    :ivar choice_checks: By item, for the lines that have texts and offer choices.
    :ivar expected_delivery: The digest of the delivery details that the customer saw.
    """

    # On PostgreSQL, this runs inside another command, which holds the locks.
    locks = None

    group_id: str
    index: int
    lines: tuple[RequestedLine, ...]
    expected_total: int | None
    finished: int
    numbered: bool = False
    shipping: int | None = None
    shipping_free_from: int | None = None
    tax: int | None = None
    itemised: bool = False
    choice: Choice | None = None
    place: Annotated[PlaceRates | None, Since(versions.V9)] = None
    code_use: Annotated[CodeUse | None, Since(versions.V10)] = None
    vat_place: Annotated[VatPlace | None, Since(versions.V15)] = None
    choice_checks: Annotated[dict[str, ChoiceCheck] | None, Since(versions.V15)] = None
    expected_delivery: Annotated[str | None, Since(versions.V15)] = None


class AllocateBatch(Command, frozen=True, tag="take_batch"):
    """Allocate stock to several checkouts in turn, as if each had its own log entry."""

    locks = None  # On PostgreSQL, each checkout has a transaction of its own.

    takes: tuple[AllocateStock, ...]


class Restock(Command, frozen=True, tag="take_back"):
    """Put an order's lines back into stock. Repeating the command has no effect.

    :ivar refund: The id of a refund, if only the refunded ``lines`` are restocked
        instead of the whole order; since format version 7.
    :ivar returns_code: Whether the order's use of its discount code stops counting,
        although some units are not restocked. ``lines`` may then be empty.
    """

    # On PostgreSQL, this runs inside another command, which holds the locks.
    locks = None

    group_id: str
    index: int
    refund: int | None = None
    lines: tuple[RequestedLine, ...] | None = None
    returns_code: Annotated[bool, Since(versions.V15)] = False
