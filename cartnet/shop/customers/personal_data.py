"""Says of every stored text column whether it holds personal data, and what removes it.

Personal data is data about a customer or a buyer, including any free text that they or
staff have typed about an order. The names of staff and of programs are not covered.

Only tests read the marks. They do not drive erasure, because old logs must replay with
the rules of their time. To add a personal column or key, mark it here, remove its value
in a rule, and fill it in ``tests/shop/customers/marked_shop.py``.
"""

from collections.abc import Mapping
from enum import Enum
from typing import Final


class PERSONAL(Enum):
    """The marks of personal data. Each says what removes the value."""

    ERASURE = "erasing the customer, or the job that follows an erasure"
    COMPLETION = "the end of the checkout, swap or other step that needs the value"
    SESSION = "deleting the account, or the end of a guest's session"
    KEY_EXPIRY = "the expiry of the idempotency key, after a day"
    MAILING = "mailing the notice to the owner, or dropping it if nobody gets mail"
    MAIL_EXPIRY = "the expiry of the record of a mail, after at most 30 days"
    RESOLUTION = "staff marking the unmatched payment as refunded"
    STAFF_REMOVAL = "removing the account from the staff"
    CODE_REMOVAL = "removing the discount code, or restocking the whole order"
    WITHDRAWAL_EXPIRY = "the expiry of the withdrawal, three years after it is resolved"
    INVOICE_EXPIRY = "the end of invoice_years, because the law requires the invoice"
    NOTHING = "nothing, because the directory never releases a username"


class Kept(Enum):
    """The type of :data:`KEPT`."""

    KEPT = "kept"


KEPT: Final = Kept.KEPT
"""The mark of a value that erasure leaves on purpose.

It is either not about a customer, or part of the shop's record of a sale, such as a
tracking number or a payment's id.
"""

type Mark = PERSONAL | Kept
type ColumnMark = Mark | Mapping[str, Mark]
"""A column's mark or, for a JSON object, the mark of each key that can hold text."""


def _names[M](kept: str, **others: M) -> dict[str, M | Kept]:
    """Mark the space-separated names in ``kept`` as kept, and add the others."""
    return {**dict.fromkeys(kept.split(), KEPT), **others}


def _table(name: str, kept: str = "", /, **others: ColumnMark) -> dict[str, ColumnMark]:
    columns = _names(kept, **others)
    return {f"{name}.{column}": mark for column, mark in columns.items()}


def _personal(table: str, columns: str, mark: PERSONAL) -> dict[str, ColumnMark]:
    return {f"{table}.{column}": mark for column in columns.split()}


_ERASED: Final = PERSONAL.ERASURE
_PENDING: Final = PERSONAL.COMPLETION

# These JSON objects hold nothing personal. Their keys are listed so that a new one is
# noticed. `country`, `region` and `tax_place` explain the tax.
_BREAKDOWN: Final[Mapping[str, Mark]] = _names(
    "lines shipping taxes discount_code shipping_method payment_method seller currency"
    " invoice_at country region tax_place tax_classes"
)
_CHOICE: Final[Mapping[str, Mark]] = _names(
    "country region shipping_method discount_code payment_method staff staff_discount"
    " trial restock"
)

_CUSTOMERS: Final = {
    **_table("homes", "shard", username=PERSONAL.NOTHING),
    **_table("accounts", "other_shards"),
    **_personal("accounts", "password_hash creation_key email alias", _ERASED),
    **_personal("accounts", "username", PERSONAL.SESSION),
    **_personal("look_alikes", "skeleton username", _ERASED),
    **_personal("resets", "token username", _ERASED),
    **_personal("totp_factors", "username secret attempt", _ERASED),
    **_personal("one_time_codes", "code_hash username", _ERASED),
    **_table("login_changes", "change", username=_ERASED),
    **_personal("released_names", "guest username", _ERASED),
    **_personal("sessions", "session username", PERSONAL.SESSION),
    **_table("carts", "pending", username=PERSONAL.SESSION),
    **_table("cart_lines", "item", username=PERSONAL.SESSION, texts=_ERASED),
    **_table("remembered_keys", "call", arguments=_ERASED),
    **_personal("remembered_keys", "username key refusal", PERSONAL.KEY_EXPIRY),
    # These hashes make an erasure last, through a restore or a late call.
    **_table("revocations", "subject"),
    **_table("alias_fences", "alias"),
    **_personal("kept_orders", "alias access_key", PERSONAL.SESSION),
    # Deleting an account leaves this record. Erasing the address removes it.
    **_table("unsubscribes", "by", email=_ERASED),
    **_table("product_reviews", "digest review status item option reason decided_by"),
    **_personal("product_reviews", "name text order_id reply", _ERASED),
    **_table("withdrawals", "withdrawal order_id resolved_by", access_key=_PENDING),
    **_personal(
        "withdrawals",
        "name email contract text mailbox mail_problem internal_note",
        PERSONAL.WITHDRAWAL_EXPIRY,
    ),
    **_table("withdrawal_tasks", "withdrawal task"),
    **_table("code_uses", "code group_id", digest=PERSONAL.CODE_REMOVAL),
}

_ORDERS: Final = {
    **_table(
        "orders",
        "order_id status delivery tracking currency seller country region invoice_at"
        " held_by additions assigned_by return_plan expected_delivery",
        choice=_CHOICE,
        breakdown=_BREAKDOWN,
        staff_entry=_names(
            "by paid_by prices copied_from returned returned_sold discount_percent",
            reference=_PENDING,
            account=_PENDING,
        ),
    ),
    **_personal(
        "orders",
        "username key contact found_by access_key meta buyer_email source",
        _ERASED,
    ),
    **_table("order_lines", "item name preorder_date choice_label", texts=_ERASED),
    **_table(
        "order_events",
        "what status delivery tracking held_by item preorder_date ships_on agree_by",
    ),
    **_personal("order_events", "by note internal_note", _ERASED),
    **_table(
        "order_swaps",
        "state by swaps earlier_lines slots refusal",
        earlier_breakdown=_BREAKDOWN,
    ),
    **_personal("order_swaps", "note texts old_texts", _PENDING),
    **_table("order_marks", "withdrawal announced"),
    **_table("order_steps", "action by"),
    # The ids that Stripe and outside providers give stay in these two, and in notes.
    **_table("order_lookups", term=_ERASED),
    **_table("payments", "provider matched_by", reference=_ERASED),
    **_table("payment_sessions", "session_id url", action=_PENDING),
    **_table(
        "unmatched_payments",
        "order_id currency provider reason status",
        reference=PERSONAL.RESOLUTION,
    ),
    **_table(
        "refunds",
        "credit status history restock reference failure earlier_credits"
        " waiting_reason return_plan",
    ),
    **_table("disputes", "dispute status reason"),
    **_table(
        "documents",
        buyer=PERSONAL.INVOICE_EXPIRY,
        content=_names(
            "id order currency taxes lines discount_code shipping_method payment_method"
            " country region invoice replaces seller series number date language"
            " timezone note untaxed_note tax_place expected_on",
            buyer=PERSONAL.INVOICE_EXPIRY,
        ),
    ),
    **_table("books", "series"),
    **_table(
        "ledger",
        "group_id series number kind order_id currency country region taxes tax_place",
    ),
    **_table("invoice_series", "series chosen_prefix"),
    **_table("places", "group_id"),
}

_STOCK: Final = {
    **_table(
        "takings", "group_id discount_code swapped exchanged", breakdown=_BREAKDOWN
    ),
    **_table("taking_lines", "group_id item name preorder_date choice_label"),
    **_table("returns", "group_id"),
    **_table("partial_returns", "group_id"),
    **_table("partial_return_lines", "group_id item"),
    **_table("stock_swaps", "group_id request decision"),
    **_table("swap_lines", "group_id item"),
    **_table("exchange_restocks", "group_id"),
    **_table("exchange_restock_lines", "group_id item"),
    **_table("refused_takes", "group_id decision"),
    **_table("finished_orders", "group_id shard"),
}

# Each `why` can quote a mail server. Addresses are taken out, but a name could remain.
_NOTIFICATIONS: Final = {
    **_table("owner_notices", "kind"),
    **_personal("owner_notices", "key details", PERSONAL.MAILING),
    **_table("daily_notices", "kind", key=PERSONAL.MAILING),
    **_table("daily_mails", "kind"),
    **_table("receivers", "name why"),
    **_table("undelivered_mails", "name order_id event", why=PERSONAL.MAIL_EXPIRY),
    **_table("document_mails", "order_id document kind", why=PERSONAL.MAIL_EXPIRY),
    **_table("recent_mails", "mailbox"),  # The hash is too short to name an address.
    **_table("review_requests", "order_id shard"),
    **_table("review_request_cursors", "shard"),
    **_table("reached_urls", "url"),
    **_table("alarms", "name shop state"),
    **_table("alerts", "kind subject text reporter"),
    **_table("webhooks", "owner token url secret name topic"),
    **_table("webhook_list", "ids bookmarks"),
}

_CATALOGUE: Final = {
    **_table(
        "items",
        "item name category picture tax item_group option tax_class options pictures"
        " title brand gtin net_content handle extra_categories price_history"
        " tax_class_origin preorder_date text_field shipping_class filter_values"
        " shipping_class_origin",
    ),
    **_table("orphaned_items", "item successor"),
    **_table("shrunk_groups", "item_group successor"),
    **_table("descriptions", "item text markdown seo_title seo_description"),
    **_table("staged_items", "batch items"),
    **_table("catalogue", "batch merged_until renames"),
    **_table("sales", "sales"),
    **_table("import_jobs", "batch state reason renames scanned_until"),
    **_table("import_rows", "item change handle item_group"),
    **_table("renamed_categories", "category new_path"),
    **_table("picture_copies", "url picture"),
    **_table("delivered_items", "item history"),
    **_table("last_imports", "item reduction"),
    **_table("item_ratings", "item"),
    **_table(
        "product_ids", "kind name folded_sku folded_title category_ids checksum prices"
    ),
    **_table("product_scan", "scanned_until"),
}

_SHOP: Final = {
    **_table("machine", "group_id rehearsal predecessor"),
    **_table("shards", "name addresses state group_id"),
    **_table("staff", "rights", username=PERSONAL.STAFF_REMOVAL),
    **_table("tokens", "session name rights app_key salt scope refusals ignored title"),
    **_table("settings", "settings"),
    **_table("pages", "slug title text"),
    **_table("redirects", "digest source target"),
    **_table("discounts", "code percent selection shipping_methods salt"),
    **_table("tax_table", "batch countries regional_countries taxed_countries"),
    **_table("tax_batches", "batch countries regional_countries taxed_countries"),
    **_table("tax_places", "place_key rates"),
    **_table("recorded_currency", "code first_code"),
    **_table("trial_link", "digest"),
    **_table("unsubscribe_key", "secret"),
    **_table("visit_counts", "day name medium campaign"),
    **_table("visit_writers", "writer day"),
}

MARKS: Final[dict[str, ColumnMark]] = (
    _CUSTOMERS | _ORDERS | _STOCK | _NOTIFICATIONS | _CATALOGUE | _SHOP
)
"""The mark of each text column, by ``table.column``."""
