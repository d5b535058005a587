"""API responses that belong to no single feature."""

from __future__ import annotations

import msgspec

from cartnet.shop.machines import results
from cartnet.shop.machines.results import DescribedItem, Inventory, Order, Orders


class PricedLine(msgspec.Struct):
    """A cart line. Name and price are null if the item has left the catalogue."""

    item: str
    name: str | None
    quantity: int
    price: int | None


class PricedCart(msgspec.Struct, omit_defaults=True):
    """A cart with current prices. Lines without a price are not part of the total.

    :ivar shipping: The shipping cost included in ``total``, if the shop configures one.
    """

    version: int
    items: list[PricedLine]
    total: int
    pending: str | None
    stale: bool = False
    checkout_takes: tuple[str, ...] = ()
    shipping: int | None = None


class ShopPage(msgspec.Struct, frozen=True):
    """A link to one of the shop's information pages, such as its terms or imprint."""

    name: str
    url: str


class ShopInfo(msgspec.Struct, frozen=True):
    """The shop's public settings.

    :ivar currency: The ISO 4217 code of all prices, such as CHF, or null.
    :ivar decimals: The number of decimals of a price. With 2, prices are in cents.
    :ivar address: The seller's address, for receipts and packing slips.
    :ivar ask: The ``contact`` fields that a checkout must have; ``note`` stays
        optional.
    :ivar guests: Whether customers may buy without an account.
    :ivar pages: Links to the imprint, the terms and similar pages.
    :ivar accept: The name of the page that a customer must accept, or null.
    :ivar payment_url: The URL for paying an ``unpaid`` order; append the order id.
    :ivar payment_text: The owner's payment instructions.
    :ivar shipping: The shipping cost of an order, which a cart's total includes.
    :ivar shipping_free_from: The subtotal from which shipping is free.
    :ivar tax: The tax percentage included in prices.
    :ivar mail: Whether the shop mails password reset links.
    :ivar payment_minutes: The time for which an order may stay ``unpaid``; null if
        orders are placed without waiting for a payment.
    """

    name: str
    currency: str | None
    decimals: int
    timezone: str
    address: str | None
    ask: tuple[str, ...]
    guests: bool
    pages: tuple[ShopPage, ...]
    accept: str | None
    payment_url: str | None
    payment_text: str | None
    shipping: int | None
    shipping_free_from: int | None
    tax: str | None
    mail: bool
    payment_minutes: int | None


class NewToken(msgspec.Struct):
    """A new API token. The secret cannot be retrieved later."""

    name: str
    token: str
    rights: tuple[str, ...]


class ReceiverState(msgspec.Struct):
    """The delivery status of a subscriber to the order feed: a webhook or a mail queue.

    :ivar waiting: The number of events that it has not received yet.
    :ivar failing_since: The time of the first attempt at the next event, or else at the
        oldest deferred mail; null if nothing is failing.
    :ivar why: The error of the last attempt.
    :ivar stopped: Whether delivery is suspended until ``resume_receiver`` is called.
    :ivar blocked: Whether it currently accepts nothing, so that all events wait.
    :ivar deferred: The number of its mails that will be retried.
    :ivar failed: The number of its mails that have failed in the last 30 days.
    """

    name: str
    waiting: int
    failing_since: int | None
    why: str | None
    stopped: bool
    blocked: bool = False
    deferred: int = 0
    failed: int = 0


class Receivers(msgspec.Struct):
    """All subscribers to the order feed."""

    receivers: tuple[ReceiverState, ...]


class UndeliveredMail(msgspec.Struct):
    """A mail about an order that the mail server has not accepted.

    :ivar receiver: ``mail to customers`` or ``mail to the owner``.
    :ivar number: The order number.
    :ivar event: The kind of event, such as ``placed`` or ``shipped``.
    :ivar why: The outcome of the last attempt.
    :ivar retry_at: The time of the next attempt; null if the mail has failed.
    """

    receiver: str
    order: str
    number: int | None
    event: str
    first_tried_at: int
    why: str
    retry_at: int | None


class UndeliveredMails(msgspec.Struct):
    """The newest 100 undelivered mails, newest first."""

    mails: tuple[UndeliveredMail, ...]


class Account(msgspec.Struct):
    """The new account and the shard that holds it."""

    user: str
    shard: str


class Session(msgspec.Struct):
    """A session token for ``Authorization: Bearer``. Browsers use the cookie."""

    session: str
    user: str


class Whoami(msgspec.Struct, omit_defaults=True):
    """The user of the current session; ``user`` is null without a session. Customers
    have a ``shard``, and the operator and API tokens have ``rights``.
    """

    user: str | None
    shard: str | None = None
    stale: bool = False
    rights: tuple[str, ...] = ()


class OwnAccount(results.AccountDetails, omit_defaults=True, frozen=True):
    """An account's details, without its orders."""


class GuestSession(Session):
    """The session of a customer without an account."""


class MyRights(msgspec.Struct):
    """The caller's staff rights."""

    rights: tuple[str, ...]


class ResetLink(msgspec.Struct):
    """A single-use password reset link.

    :ivar url: Null if the shop's URL is not configured.
    """

    user: str
    token: str
    url: str | None


class Done(msgspec.Struct):
    """A human-readable description of what an admin command did."""

    done: str


class Items(Inventory, omit_defaults=True, frozen=True):
    """All items, sorted by id. ``revision`` increases with every change."""

    stale: bool = False


class ShownItem(DescribedItem, omit_defaults=True, frozen=True):
    """A catalogue item with its description."""

    stale: bool = False


class PlacedOrder(Order, omit_defaults=True, frozen=True):
    """An order, with the names and prices from the time of its checkout."""

    stale: bool = False


class OrdersPage(Orders, omit_defaults=True, frozen=True):
    """A page of orders, newest first. Pass ``next`` as ``before`` to get the next page;
    it is null on the last page.
    """

    stale: bool = False


class OwnStatus(msgspec.Struct):
    """A replica's status, as :mod:`cartnet.replication.replica.status` defines it."""


class LogTail(msgspec.Struct):
    """The last lines of a replica's log file."""

    lines: tuple[str, ...]
