"""The gates of the rules: the format versions at which a command's result has changed.

Replica files and buckets hold commands that are not applied yet. Each must give the
result that it gave in the release that wrote it, or replicas would diverge and history
would change. A rule therefore keeps its old branch behind a gate, for ever::

    if old_rules.ERASED_MESSAGES.is_available(group.version(tables)):

Only rules and their helpers may ask a gate. Other code never sees a format version
below :data:`cartnet.base.versions.OLDEST_SERVED`.
"""

from typing import Final

from cartnet.base import versions
from cartnet.base.versions import Capability

FULFILMENT: Final = Capability(versions.V4)
"""Orders can be paid, packed and cancelled, and a feed reports their changes."""

ITEM_DETAILS: Final = Capability(versions.V5)
"""Items have descriptions, pictures and variants, and imports are atomic."""

SHARD_MAP: Final = Capability(versions.V7)
"""The directory lists the shards, and the inventory knows their names."""

SAVED_SETTINGS: Final = Capability(versions.V7)
"""The inventory stores the settings, and staff can have the right to change them."""

CARD_PAYMENTS: Final = Capability(versions.V7)
"""Orders can be paid through Stripe, and unmatched payments are recorded."""

LARGE_CATALOGUES: Final = Capability(versions.V7)
"""Catalogues can be large, and are imported by jobs."""

REVOKED_RESETS: Final = Capability(versions.V7)
"""Changes to an account revoke its password reset links."""

TRACKED_DELIVERIES: Final = Capability(versions.V7)
"""Webhook and mail subscribers are registered before the first order is placed, and get
events in batches. Mails that were not delivered are stored.
"""

RELEASED_NAMES: Final = Capability(versions.V8)
"""The usernames of a lost shard can be registered again."""

REFUND_FAILURES: Final = Capability(versions.V8)
"""A refund records why Stripe refused it, and whether the payment is disputed."""

REFUND_SPLITS: Final = Capability(versions.V8)
"""When a refund is split in two, earlier order events still show the whole amount."""

REFUND_CANCELS: Final = Capability(versions.V8)
"""A full refund in Stripe's dashboard cancels the order."""

ANONYMISED_COUNTRY: Final = Capability(versions.V8)
"""An anonymised order keeps its country and region."""

SHIPPING_TAXED_LIKE_ITEMS: Final = Capability(versions.V8)
"""Shipping is taxed even if tax rates are set only on the items."""

PICKUP_WITH_ADDRESS: Final = Capability(versions.V8)
"""A checkout may include an address even if the shop offers only pickup."""

STANDARD_TIME_ZONES: Final = Capability(versions.V8)
"""A saved time zone is read under its standard name."""

BOOKS: Final = Capability(versions.V8)
"""Invoices and credit notes are stored, and numbered in a ledger."""

CORRECTIONS: Final = Capability(versions.V8)
"""An order's contact can be corrected, and can have a billing address and a VAT ID."""

DELAYED_PAYMENTS: Final = Capability(versions.V8)
"""An order can wait for a payment that takes days to clear."""

SHIPPING_HOLDS: Final = Capability(versions.V9)
"""An order cannot be shipped while a full refund from Stripe's dashboard is pending."""

RESTORE_REVIEWS: Final = Capability(versions.V9)
"""A restore begins a review, which postpones the deadlines of unpaid orders."""

TAX_TABLE: Final = Capability(versions.V9)
"""The shop can have a table of tax rates by postcode."""

PRICE_HISTORY: Final = Capability(versions.V9)
"""An edit of an item records its earlier prices."""

SECOND_FACTORS: Final = Capability(versions.V9)
"""An account can need a TOTP code to log in."""

APP_KEYS: Final = Capability(versions.V9)
"""Apps can have keys for WooCommerce's API."""

HASHED_KEY_ARGUMENTS: Final = Capability(versions.V9)
"""Anonymising an order replaces the arguments in its idempotency keys with a hash."""

CLIENT_MAIL_LIMIT: Final = Capability(versions.V9)
"""Mails about unpaid orders are also counted for each client address."""

EXEMPT_NOTES: Final = Capability(versions.V9)
"""An invoice for a place where the shop charges tax never gets the note for exports."""

DUTCH_POSTCODES: Final = Capability(versions.V9)
"""An invoice stores the parts of a Dutch seller's address, even without the fields."""

OWNER_NOTICES: Final = Capability(versions.V9)
"""A group queues notices for the owner."""

RENAMED_TAX_CLASSES: Final = Capability(versions.V10)
"""The tax table's class ``reduced-rate`` also covers items of the class ``reduced``."""

UNUSED_CODES: Final = Capability(versions.V10)
"""An order uses a code for free shipping only if the code covers its method."""

FACTOR_GUARDS: Final = Capability(versions.V10)
"""Wrong codes are reported to the owner, a changed password ends their wait, turning a
factor off ends other sessions, and recovery codes are longer.
"""

PRODUCT_MEMORY: Final = Capability(versions.V10)
"""The product index records items' earlier prices, and why variations are hidden."""

APP_HOLDS: Final = Capability(versions.V10)
"""Apps and other programs can keep an order from being packed and shipped."""

WEBHOOK_SUCCESSORS: Final = Capability(versions.V10)
"""A new webhook gets the events that waited for an earlier one with its address."""

CALLER_KINDS: Final = Capability(versions.V10)
"""A staff member and an API token with the same name are different callers."""

LINE_TAX_CLASSES: Final = Capability(versions.V10)
"""An order records the tax class of each line."""

ONCE_PER_CUSTOMER: Final = Capability(versions.V10)
"""A discount code can be limited to one use for each email address."""

CATEGORY_RENAMES: Final = Capability(versions.V10)
"""An import job can rename a category."""

MAIL_WARNINGS: Final = Capability(versions.V10)
"""The owner is told of held-back mail, and a mail queue records its backlog's age."""

OFFER_HISTORY: Final = Capability(versions.V10)
"""The price history follows what customers saw: hidden items have no price, and every
change of the offer begins a reduction.
"""

LISTED_COPIES: Final = Capability(versions.V11)
"""An order lists its copies, which can replace it or exchange some of its units."""

COMPARE_AT_GRACE: Final = Capability(versions.V11)
"""A compare-at price within a day of a new price belongs to the same reduction."""

TAX_CLASS_ORIGINS: Final = Capability(versions.V11)
"""An item records the app that has set its tax class."""

PREORDERS: Final = Capability(versions.V11)
"""An order can wait for an item that has not arrived yet."""

ERASED_CART_TEXTS: Final = Capability(versions.V12)
"""Erasing a guest's order also erases the personal texts in the guest's cart."""

ADVANCE_INVOICES: Final = Capability(versions.V12)
"""A pre-order is invoiced at payment, and its invoice says that it is in advance."""

MATCHED_PAYMENTS: Final = Capability(versions.V12)
"""A replaced order's late payment is compared with the payments of its successors."""

OPEN_EXCHANGES: Final = Capability(versions.V12)
"""The free order of an unsettled exchange cannot be erased, or shipped by apps."""

OVERDUE_INVOICES: Final = Capability(versions.V13)
"""An invoice for an advance payment prints no expected date that has already passed."""

EXCHANGE_INVOICES: Final = Capability(versions.V13)
"""The invoice of an exchange names its original, and lists no refunded free goods."""

HOLD_LISTS: Final = Capability(versions.V13)
"""Orders list their holds, and programs cannot ship refunded or withdrawn goods."""

SETTLED_ORDERS: Final = Capability(versions.V13)
"""An order's own row records its payment on delivery, so an index can omit it."""

EMPTIED_GROUPS: Final = Capability(versions.V13)
"""The inventory records where the items of an emptied group have gone."""

LOGIN_CHANGES: Final = Capability(versions.V14)
"""A shard queues changes of logins, so that the owner hears of those of staff."""

ORDER_CHANGES: Final = Capability(versions.V14)
"""Staff can swap an order's items, add to it, and send its confirmation again."""

ERASED_MESSAGES: Final = Capability(versions.V14)
"""Erasing a customer also erases the messages that staff wrote to that customer."""

DELIVERY_TIMES: Final = Capability(versions.V14)
"""An order keeps the delivery time of its shipping method."""

SHIPPING_CLASS_ORIGINS: Final = Capability(versions.V15)
"""An item records the app that has set its shipping class."""

TOKEN_LIMITS: Final = Capability(versions.V15)
"""A token's ``mark_order`` obeys the holds that ``ship_order`` does, and by default a
token releases only its own hold.
"""

WITHDRAWAL_HOLDS: Final = Capability(versions.V15)
"""The setting ``withdrawal_holds`` is on until staff turn it off."""

SINGLE_REFUNDS: Final = Capability(versions.V15)
"""Staff cannot refund an order while Stripe's dashboard is refunding all of it."""

MATCHES_NEVER_DUE: Final = Capability(versions.V15)
"""A late payment that a successor already has is never shown as due for a refund."""

TRIAL_ORDERS: Final = Capability(versions.V15)
"""An order that is placed through a trial link is a test order."""

PREPAID_CREDIT_NOTES: Final = Capability(versions.V15)
"""The credit note for a replaced invoice records that its order has been paid."""

STAFF_PAYMENT_TIME: Final = Capability(versions.V15)
"""The buyer has at least a day to pay for any order that staff enter."""

RECORDED_REVOCATIONS: Final = Capability(versions.V15)
"""Revocations, changed logins and erasures are recorded for a later restore."""

ORDER_OWNERS: Final = Capability(versions.V15)
"""An order that staff enter can belong to an account, or to its original's owner."""

ORDER_STEPS: Final = Capability(versions.V15)
"""An order and its additions follow each other's changes, and their successors."""

ERASED_REFERENCES: Final = Capability(versions.V15)
"""Erasing a customer also erases the payment references that may name them."""

COUNTED_UNITS: Final = Capability(versions.V15)
"""Only an exchange restocks its returned units, and a refund can name that exchange."""

REFUND_RESTOCKS: Final = Capability(versions.V15)
"""A full refund in Stripe's dashboard restocks the goods of an unpacked order."""

OPEN_DEBTS: Final = Capability(versions.V15)
"""A recent debt on delivery or on invoice keeps its order from being erased."""

SUCCESSION: Final = Capability(versions.V15)
"""A product keeps its values, sales and codes when it loses variants or its group."""

RECORDED_PERCENTAGES: Final = Capability(versions.V16)
"""An order records the percentage that staff took off, so that its copies know it."""

ERASED_UNMATCHED_REFERENCES: Final = Capability(versions.V16)
"""Resolving an unmatched payment erases its reference, which may name the payer."""

REPEATED_ERASURE: Final = Capability(versions.V16)
"""An order that is anonymised a second time keeps its country and region."""

INTERRUPTION_REVIEWS: Final = Capability(versions.V16)
"""A long interruption begins a review, and skips numbers by the shop's busiest day."""

PROVEN_OWNERS: Final = Capability(versions.V16)
"""An account gains a guest's order only with the guest's session and email address. An
order's new owner or private link is recorded for a later restore.
"""

LATE_WRITE_BACKS_IGNORED: Final = Capability(versions.V16)
"""A write of a sale price is ignored for a day after that sale has ended."""

INHERITED_DROPS: Final = Capability(versions.V16)
"""A new variant of a product that waits for a drop waits too."""
