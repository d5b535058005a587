"""The row locks that a command can declare for PostgreSQL.

On replicas, the log applies one command at a time, so nothing is locked. On PostgreSQL,
commands run in concurrent transactions. Each command therefore lists the rows that it
may change in its class attribute ``locks``, and :mod:`cartnet.postgres.locks` locks
them before the command is applied.
"""

from enum import IntEnum, auto


class Lock(IntEnum):
    """A set of rows that a command locks in PostgreSQL.

    To prevent deadlocks, a command must list its locks in the order of this
    enumeration. The lock on an account protects all of that user's data, including cart
    and orders.
    """

    BOOKS = auto()
    """Lock the ledger, its number series, and all existing invoices and credit notes.

    It also protects the review of a restore.

    This does not block checkouts. It is first in the lock order, because a command that
    holds it may then wait for the lock of an order.
    """

    FOLLOW_UPS = auto()
    """Make the other commands that link orders or store steps wait, for all orders."""

    FOLLOW_UPS_IF_LINKED = auto()
    """Take ``FOLLOW_UPS`` only if the command's ``order`` is linked to another.

    An order can get its first addition before it is locked. That addition has no
    tracking number yet, so ``MarkOrder`` stores no step for it.
    """

    NAMED_ACCOUNT = auto()
    """Lock the account named in the command's ``username``."""

    GUEST_ACCOUNT = auto()
    """Lock the account of the command's ``guest_session``, if it has one."""

    SESSION_ACCOUNT = auto()
    """Lock the account that the command's ``session`` belongs to."""

    OPERATOR_ACCOUNT = auto()
    """Lock the operator's account, which also protects the staff and API token lists.
    """

    API_TOKEN = auto()
    """Lock the API token in the command's ``session``, with its idempotency keys."""

    ORDER = auto()
    """Lock the customer's account, and then the order in the command's ``order``."""

    FUTURE_OWNER = auto()
    """Lock the account in the command's ``user``, or else the original of its copy."""

    NAMED_ORDERS = auto()
    """Lock all orders of the command's ``username``.

    The lock on the account is not enough to change them. Some guests have no account,
    and a command that waited while its order was transferred holds the former owner's.
    """

    GUEST_ORDERS = auto()
    """Lock all orders of the command's ``guest_session``, for the same reasons."""

    LINKED_ORDERS = auto()
    """Lock the additions, exchanges and successors of ``order``, and theirs in turn."""

    UNPAID_ORDERS = auto()
    """Lock all of a shard's unpaid orders, but not their customers' accounts."""

    LISTED_ORDERS = auto()
    """Lock the orders in the command's ``order_indexes``, but no accounts."""

    SETTINGS = auto()
    """Lock the shop's settings, which also makes checkouts and restocks wait."""

    CATALOGUE = auto()
    """Lock the catalogue's size and import jobs. Other changes by staff then wait."""

    DISCOUNT = auto()
    """Lock the discount code in the command's ``code``."""

    ALL_DISCOUNTS = auto()
    """Lock all codes' counts of uses, to rewrite them. It must follow ``SETTINGS``."""

    UNMATCHED_PAYMENT = auto()
    """Lock the unmatched payment with the command's ``order`` and ``reference``."""

    ITEM = auto()
    """Lock the item named in the command's ``item``."""

    SUBSCRIBER = auto()
    """Lock the order feed subscriber named in the command's ``name``."""

    ALL_SUBSCRIBERS = auto()

    CURRENCY = auto()
    """Lock the row that records the shop's currency."""

    WITHDRAWALS = auto()
    """Lock all customers' statements of withdrawal, and the tasks that process them."""

    REDIRECTS = auto()
    """Lock all redirects."""

    PRODUCT_REVIEWS = auto()
    """Lock all product reviews, the items' totals of ratings, and the unsubscribes."""

    VISITS = auto()
    """Lock the counts of visits, and the records of the web servers that send them."""
