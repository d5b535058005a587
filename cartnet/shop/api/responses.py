"""What calls answer, where that is not just what a machine has answered."""

from __future__ import annotations

import msgspec

from cartnet.shop.machines import results
from cartnet.shop.machines.results import DescribedItem, Inventory, Order, Orders


class PricedLine(msgspec.Struct):
    """A line; name and price are null where the catalogue has no such item."""

    item: str
    name: str | None
    quantity: int
    price: int | None


class PricedCart(msgspec.Struct, omit_defaults=True):
    """What a balancer answers; lines without a price are not in the total.

    :ivar shipping: its part of the total, where the shop says what it costs to send.
    """

    version: int
    items: list[PricedLine]
    total: int
    pending: str | None
    stale: bool = False
    checkout_takes: tuple[str, ...] = ()
    shipping: int | None = None


class ShopPage(msgspec.Struct, frozen=True):
    """A page that the shop's own pages lead to: its imprint, say."""

    name: str
    url: str


class ShopInfo(msgspec.Struct, frozen=True):
    """What pages and programs need to know of the shop.

    :ivar currency: the code of that of all prices, such as CHF, or null.
    :ivar decimals: of a price: with 2 it is in cents.
    :ivar address: the seller's, for receipts and slips.
    :ivar ask: what a checkout's ``contact`` has to have; a ``note`` may be left out.
    :ivar guests: whether people may buy without an account.
    :ivar pages: imprint, terms and the like.
    :ivar accept: the one of these that a shopper has to accept, or null.
    :ivar payment_url: where to pay an ``unpaid`` order: its id goes behind.
    :ivar payment_text: how else to pay it, in the owner's words.
    :ivar shipping: what it costs to send an order, which a cart's total includes.
    :ivar shipping_free_from: what the lines have to come to for none.
    :ivar tax: the per cent that prices include.
    :ivar mail: whether the shop mails links to new passwords.
    :ivar payment_minutes: how long an order may stay ``unpaid``; null if orders are
        placed without waiting for a payment.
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
    """A program's token, which nobody is told again."""

    name: str
    token: str
    rights: tuple[str, ...]


class ReceiverState(msgspec.Struct):
    """A webhook, or who gets mail.

    :ivar waiting: how many events it has not had yet.
    :ivar failing_since: when the next of them, or else the oldest deferred mail, was
        first tried; null if there is neither.
    :ivar why: what came of the last try.
    :ivar stopped: whether it has to be resumed.
    :ivar blocked: whether it accepts nothing at the moment, so that all events wait.
    :ivar deferred: the number of its mails that will be tried again.
    :ivar failed: the number of its mails that have failed in the last 30 days.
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
    """All who get the feed of orders."""

    receivers: tuple[ReceiverState, ...]


class UndeliveredMail(msgspec.Struct):
    """A mail about an order that the mail server has not accepted.

    :ivar receiver: ``mail to customers`` or ``mail to the owner``.
    :ivar number: the order's number.
    :ivar event: what happened to the order, such as ``placed`` or ``shipped``.
    :ivar why: the outcome of the last attempt.
    :ivar retry_at: when it is tried again; null if it has failed.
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
    """The account that was made, and the shard it lives on."""

    user: str
    shard: str


class Session(msgspec.Struct):
    """A session's token, for ``Authorization: Bearer``; browsers have a cookie."""

    session: str
    user: str


class Whoami(msgspec.Struct, omit_defaults=True):
    """Whose session it is; ``user`` is null without one, ``shard`` for staff, who has
    ``rights`` instead."""

    user: str | None
    shard: str | None = None
    stale: bool = False
    rights: tuple[str, ...] = ()


class OwnAccount(results.Account, omit_defaults=True, frozen=True):
    """What is known of an account, but its orders."""


class GuestSession(Session):
    """The session of a shopper without an account."""


class MyRights(msgspec.Struct):
    """What whoever asks may do besides shopping."""

    rights: tuple[str, ...]


class ResetLink(msgspec.Struct):
    """What sets an account's password anew, once.

    :ivar url: null where the shop's own address is not configured.
    """

    user: str
    token: str
    url: str | None


class Done(msgspec.Struct):
    """What was done to the cluster, in words."""

    done: str


class Items(Inventory, omit_defaults=True, frozen=True):
    """All items, by id; ``revision`` grows with every change."""

    stale: bool = False


class ShownItem(DescribedItem, omit_defaults=True, frozen=True):
    """An item, with what its page says of it."""

    stale: bool = False


class PlacedOrder(Order, omit_defaults=True, frozen=True):
    """An order, with the names and prices of the instant its stock was taken."""

    stale: bool = False


class OrdersPage(Orders, omit_defaults=True, frozen=True):
    """Orders, newest first; ``next`` is the next page's ``before``, null at the end."""

    stale: bool = False


class OwnState(msgspec.Struct):
    """What a replica says of itself: :mod:`cartnet.replication.replica.status` has the
    fields."""


class LastLines(msgspec.Struct):
    """The end of a replica's log file."""

    lines: tuple[str, ...]
