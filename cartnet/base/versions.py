"""Format versions: one number for database files, tables and network messages.

A release supports every version from :data:`FIRST` to :data:`NEWEST`. A Raft group
moves to a newer version through a log entry, once all its members support that version.

Declarations, such as a command's ``since``, name a version. Code that behaves
differently during an upgrade asks whether a :class:`Capability` is available.
"""

from __future__ import annotations

from typing import Final, NamedTuple

FIRST: Final = 2
"""The format version of release 0.1.0, which sends no version number to its peers."""

V3: Final = 3
"""Adds the cart's version to a checkout, and changes of single fields of an item."""

V4: Final = 4
"""Adds order fulfilment: orders can be paid, packed and cancelled."""

V5: Final = 5
"""Adds item descriptions, pictures and variants, atomic catalogue imports, account
addresses, and staff accounts.
"""

V6_BATCHED_LOG: Final = 6
"""Allows several log entries in one row of the log table."""

V6_MEMBERSHIP: Final = 6
"""Adds membership changes: the log records the group's members."""

V6: Final = 6
"""Adds the columns, tables and commands of release 0.5.0."""

V7: Final = 7
"""Adds the columns, tables and commands of release 0.6.0."""

V8: Final = 8
"""Adds the columns, tables and commands of release 0.7.0."""

V9: Final = 9
"""Adds the columns, tables and commands of release 0.8.0."""

V10: Final = 10
"""Adds the columns, tables and commands of release 0.9.0."""

V11: Final = 11
"""Adds the columns, tables and commands of release 0.10.0."""

V12: Final = 12
"""Adds the columns, tables and commands of release 0.11.0."""

V13: Final = 13
"""Adds the columns, tables and commands of release 0.12.0."""

V14: Final = 14
"""Adds the columns, tables and commands of release 0.13.0."""

V15: Final = 15
"""Adds the columns, tables and commands of release 0.14.0."""

RELEASES: Final = {
    V7: "0.6.0",
    V8: "0.7.0",
    V9: "0.8.0",
    V10: "0.9.0",
    V11: "0.10.0",
    V12: "0.11.0",
    V13: "0.12.0",
    V14: "0.13.0",
    V15: "0.14.0",
}
"""The release that introduced each format version. Only the versions that a shop can
require all its processes to support are listed.
"""

NEWEST: Final = max(RELEASES)
"""The newest format version that this release supports. Every database file that a
replica opens is marked with this version.
"""

OLDEST_SERVED: Final = V14
"""The format version of the previous release.

A group below it replays its log and upgrades itself before it serves anything, and a
process below it is refused.
"""


class Capability(NamedTuple):
    """A feature that needs at least the format version ``since``."""

    since: int

    def is_available(self, version: int) -> bool:
        """Return whether a group or process at a format version has the capability."""
        return version >= self.since


FULFILMENT: Final = Capability(V4)
"""Orders can be paid, packed and cancelled, and a feed reports their changes."""

ITEM_DETAILS: Final = Capability(V5)
"""Items have descriptions, pictures and variants, and imports are atomic."""

ACCOUNT_DETAILS: Final = Capability(V5)
"""Accounts have e-mail addresses, Unicode names and password hashes that can be
recomputed.
"""

IDLE_SESSIONS: Final = Capability(V6)
"""Sessions can have an idle timeout."""

RELEASE_GATE: Final = Capability(V7)
"""A group can refuse to work with processes that run an older release."""

SHARD_MAP: Final = Capability(V7)
"""The directory lists the shards, and the inventory knows their names."""

SAVED_SETTINGS: Final = Capability(V7)
"""The inventory stores the settings, and staff can have the right to change them."""

CHECKOUT_CHOICES: Final = Capability(V7)
"""A checkout has an address, a discount code, and methods of shipping and payment."""

PRIVATE_LINKS: Final = Capability(V7)
"""An order has a private link, and records its currency and seller."""

CARD_PAYMENTS: Final = Capability(V7)
"""Orders can be paid through Stripe, and unmatched payments are recorded."""

PARTIAL_REFUNDS: Final = Capability(V7)
"""A part of an order can be refunded and restocked."""

LARGE_CATALOGUES: Final = Capability(V7)
"""Catalogues can be large, and are imported by jobs."""

SALES_FIELDS: Final = Capability(V7)
"""Items have sale prices, weights, tax classes, options and several pictures."""

GUEST_ORDERS_MOVE: Final = Capability(V7)
"""A guest's orders can move to a new account."""

REVOKED_RESETS: Final = Capability(V7)
"""Changes to an account revoke its password reset links."""

TRACKED_DELIVERIES: Final = Capability(V7)
"""Webhook and mail subscribers are registered before the first order is placed, and get
events in batches. Mails that were not delivered are stored.
"""

CURRENCIES: Final = Capability(V7)
"""Groups record their currency, and amounts have its ISO 4217 number of decimals."""

RELEASED_NAMES: Final = Capability(V8)
"""The usernames of a lost shard can be registered again."""

TEST_PAYMENTS: Final = Capability(V8)
"""A payment records whether it was made in Stripe's test mode."""

UNPAID_LIMIT: Final = Capability(V8)
"""The state machine enforces the limit on units that unpaid orders may hold."""

REGION_LABELS: Final = Capability(V8)
"""Address labels print the name or postal abbreviation of a region."""

BOOKS: Final = Capability(V8)
"""Invoices and credit notes are stored, and numbered in a ledger."""

CORRECTIONS: Final = Capability(V8)
"""An order's contact can be corrected, and can have a billing address and a VAT ID."""

DISPUTES: Final = Capability(V8)
"""An order records the disputes of its payment."""

INQUIRIES: Final = Capability(V9)
"""A dispute records whether it is only an inquiry, which a full refund ends."""

WAITING_REFUNDS: Final = Capability(V10)
"""A refund records that it waits at Stripe for funds or for an action."""

PAYMENT_ACTIONS: Final = Capability(V9)
"""An order records the voucher, or other step, that its payment waits for."""

SHIPPING_HOLDS: Final = Capability(V9)
"""An order cannot be shipped while a full refund from Stripe's dashboard is pending."""

RESTORE_REVIEWS: Final = Capability(V9)
"""A restore begins a review, which postpones the deadlines of unpaid orders."""

PRODUCT_FIELDS: Final = Capability(V8)
"""Items can have a title, a brand, a GTIN, a net content, a handle (a name for URLs)
and a description in Markdown.
"""

TAX_TABLE: Final = Capability(V9)
"""The shop can have a table of tax rates by postcode."""

EXTRA_CATEGORIES: Final = Capability(V9)
"""An item can be listed in several categories."""

EXPECTED_PRICES: Final = Capability(V10)
"""A change of an item can depend on the item's stored price."""

SECOND_FACTORS: Final = Capability(V9)
"""An account can need a TOTP code to log in."""

FACTOR_GUARDS: Final = Capability(V10)
"""Wrong codes are reported to the owner, a changed password ends their wait, turning a
factor off ends other sessions, and recovery codes are longer.
"""

PRODUCT_MEMORY: Final = Capability(V10)
"""The product index records items' earlier prices, and why variations are hidden."""

APP_HOLDS: Final = Capability(V10)
"""Apps and other programs can keep an order from being packed and shipped."""

CALLER_KINDS: Final = Capability(V10)
"""A staff member and an API token with the same name are different callers."""

STAFF_ORDERS: Final = Capability(V10)
"""Staff can enter an order, at prices of their own, as paid and as handed over."""

ORDER_LOOKUPS: Final = Capability(V10)
"""A shard has a table in which an exact value finds its orders."""

POSITIONS: Final = Capability(V10)
"""An item can have a position in the shop's lists."""

CLIENT_MAIL_LIMIT: Final = Capability(V9)
"""Mails about unpaid orders are also counted for each client address."""

MAIL_WARNINGS: Final = Capability(V10)
"""The owner is told of held-back mail, and a mail queue records its backlog's age."""

PROTECTED_WITHDRAWALS: Final = Capability(V9)
"""The first withdrawal with an order's access key is exempt from the mail limits."""
EXEMPT_NOTES: Final = Capability(V9)
"""An invoice for a place where the shop charges tax never gets the note for exports."""

FRESH_GUESTS: Final = Capability(V11)
"""A shard creates a guest without checking that the name and the session are unused."""

LISTED_COPIES: Final = Capability(V11)
"""An order lists its copies, which can replace it or exchange some of its units."""

STAFF_DISCOUNTS: Final = Capability(V11)
"""Staff can give a discount without a code."""

SALE_NOTICE: Final = Capability(V11)
"""A shop created at this version limits by default how early sales are announced."""

PREORDERS: Final = Capability(V11)
"""An order can wait for an item that has not arrived yet."""

PERSONAL_TEXTS: Final = Capability(V11)
"""The lines of carts and orders can have texts, such as engravings."""

ERASED_CART_TEXTS: Final = Capability(V12)
"""Erasing a guest's order also erases the personal texts in the guest's cart."""

SHIPPING_DAYS: Final = Capability(V13)
"""A delay records the whole order's shipping day, and is mailed only if that is new."""

HOLD_LISTS: Final = Capability(V13)
"""Orders list their holds, and programs cannot ship refunded or withdrawn goods."""

CLOSING: Final = Capability(V13)
"""A shop can be closed, and a checkout can bring the secret of a trial link."""

SETTLED_ORDERS: Final = Capability(V13)
"""An order's own row records its payment on delivery, so an index can omit it."""

LOGIN_CHANGES: Final = Capability(V14)
"""A shard queues changes of logins, so that the owner hears of those of staff."""

START_INDEXES: Final = Capability(V14)
"""Every uploader compares the bucket with the log indexes that the inventory keeps."""

ORDER_CHANGES: Final = Capability(V14)
"""Staff can swap an order's items, add to it, and send its confirmation again."""

ERASED_MESSAGES: Final = Capability(V14)
"""Erasing a customer also erases the messages that staff wrote to that customer."""

STATISTICS: Final = Capability(V14)
"""The shop can count visits, and an order can record where its buyer came from."""
