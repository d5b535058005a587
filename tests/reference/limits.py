"""Generates ``limits.md`` from the constants and their docstrings.

Every public constant that ends in ``_MAX`` is either in ``LISTED`` or, if users need
not know it, in ``internal_limits.txt``.
"""

import re
from collections import defaultdict
from functools import cache
from importlib import import_module
from pathlib import Path
from typing import Final

from cartnet.base.docstrings import to_markdown
from tests.reference import format_table
from tests.reference.passages import format_page, read_constants
from tests.repository import TOP

SHARED_LIMITS: Final = TOP / "cartnet" / "base" / "limits.py"
INTERNAL: Final = Path(__file__).with_name("internal_limits.txt")

LISTED: Final = {
    "Catalogue": """
        CATALOGUE_ITEMS_MAX SMALL_CATALOGUE_ITEMS_MAX SMALL_CATALOGUE_BYTES_MAX
        ITEM_ID_CHARACTERS_MAX ITEM_NAME_CHARACTERS_MAX DESCRIPTION_CHARACTERS_MAX
        CATEGORY_CHARACTERS_MAX LABEL_CHARACTERS_MAX ITEM_OPTIONS_MAX PRICE_MAX
        LISTED_CLASSES_MAX DELIVERY_ITEMS_MAX
        STOCK_MAX ITEM_IDS_MAX LIST_ITEMS_MAX WATCHED_ITEMS_MAX EXTRA_CATEGORIES_MAX
        EXPECTED_ITEMS_MAX
        EXTRA_CATEGORIES_BYTES_MAX DESCRIPTION_MARKDOWN_CHARACTERS_MAX WEIGHT_GRAMS_MAX
        TAX_CLASS_CHARACTERS_MAX WATCHED_IDS_MAX FILTER_VALUES_MAX
        FILTER_VALUE_CHARACTERS_MAX FILTER_VALUES_BYTES_MAX SEO_TITLE_CHARACTERS_MAX
        SEO_DESCRIPTION_CHARACTERS_MAX
    """,
    "Pictures": """
        ITEM_PICTURES_MAX PICTURE_CHARACTERS_MAX UPLOADED_PICTURE_BYTES_MAX
        PICTURE_PIXELS_MAX PICTURE_SECONDS_MAX PICTURE_DOWNLOADS_MAX
        DOWNLOAD_RESPONSE_SECONDS_MAX DOWNLOAD_SECONDS_MAX DOWNLOAD_REDIRECTS_MAX
        PICTURE_MEMORY_BYTES_MAX
    """,
    "Search": """
        SEARCH_CHARACTERS_MAX SEARCH_WORDS_MAX SEARCHED_DESCRIPTION_CHARACTERS_MAX
        RESULTS_PER_PAGE_MAX RESULTS_COUNTED_MAX CATEGORIES_PER_PAGE_MAX
        FORGIVEN_WORDS_MAX CORRECTED_WORDS_MAX CORRECTED_WORD_CHARACTERS_MAX
        SEARCH_INSTRUCTIONS_MAX SEARCH_SECONDS_MAX VARIANT_IDS_MAX
        OPTION_FILTERS_MAX OPTION_NAMES_MAX OPTION_VALUES_MAX OPTION_VARIANTS_MAX
        SITEMAP_CATEGORIES_MAX
    """,
    "Catalogue imports": """
        IMPORT_FILE_BYTES_MAX IMPORT_UNZIPPED_BYTES_MAX IMPORT_WORKBOOK_CELLS_MAX
        IMPORT_ROWS_MAX IMPORT_COLUMNS_MAX IMPORT_ROW_CHARACTERS_MAX
        IMPORT_HEADER_ROWS_MAX IMPORT_WORKBOOK_BYTES_MAX IMPORT_WORKBOOK_ROWS_MAX
        WORKBOOK_SECONDS_MAX STAGED_ITEMS_MAX STAGED_SECONDS_MAX
        IMPORT_JOB_PART_ITEMS_MAX IMPORT_IDLE_SECONDS_MAX IMPORT_SHEETS_MAX
        IMPORT_HEADER_ROW_MAX IMPORT_CORRECTIONS_MAX WXR_POST_CHARACTERS_MAX
        IMPORT_ROW_RANGES_MAX IMPORT_ERRORS_SHOWN_MAX IMPORT_BAD_ROWS_SHOWN_MAX
        IMPORT_ROW_VARIANTS_MAX IMPORT_SPLIT_VARIANTS_MAX
        WORKBOOK_MEMORY_BYTES_MAX
    """,
    "The shop's own pages": """
        OWN_PAGES_MAX PAGE_CHARACTERS_MAX SHOP_PAGES_MAX SLUG_CHARACTERS_MAX
        PAGE_HTML_BYTES_MAX TABLE_CELLS_MAX MENU_LINKS_MAX SOCIAL_LINKS_MAX
        FILTER_OPTIONS_MAX SWATCHES_MAX OPTION_ALIASES_MAX MERGED_SPELLINGS_MAX
        METHOD_CLASSES_MAX DELIVERY_DAYS_MAX MANUFACTURERS_MAX
        MANUFACTURER_TEXT_CHARACTERS_MAX
        SUGGESTED_ALIASES_MAX
        HOME_CATEGORIES_MAX HOME_OFFERS_MAX
    """,
    "Themes": "THEME_BYTES_MAX",
    "Settings and discount codes": """
        TAX_RATES_MAX SHIPPING_METHODS_MAX METHOD_COUNTRIES_MAX
        SETTING_TEXT_CHARACTERS_MAX METHOD_REGIONS_MAX DISCOUNTS_MAX
        NEXT_ORDER_NUMBER_MAX DISCOUNT_RULES_BYTES_MAX SELECTION_ENTRIES_MAX
        DISCOUNT_FILE_BYTES_MAX DISCOUNT_ROWS_MAX DISCOUNT_CODE_CHARACTERS_MAX
        DECIMALS_MAX PAYMENT_DAYS_MAX ACCOUNT_HOLDER_CHARACTERS_MAX
    """,
    "Sales": "SALES_MAX SALES_BYTES_MAX PRICE_PERIODS_MAX",
    "Tax by postcode": """
        TAX_TABLE_ROWS_MAX TAX_PLACE_CLASSES_MAX TAX_FILE_BYTES_MAX
        TAX_POSTCODE_CHARACTERS_MAX
    """,
    "Uploads of reviews": """
        UPLOADED_REVIEWS_MAX UPLOADED_TEXT_CHARACTERS_MAX REVIEW_FILE_BYTES_MAX
        REVIEW_ROWS_MAX REVIEWS_PER_CALL_MAX SKIPPED_REVIEWS_SHOWN_MAX
        REMOVED_REVIEWS_MAX
    """,
    "Shipping labels": "SHIPMENT_ROWS_MAX SHIPMENT_FILE_BYTES_MAX COMPARED_ORDERS_MAX",
    "Product feed": """
        FEED_SECONDS FEED_EXAMPLES_MAX FEED_DOWNLOADS_MAX FEED_CLIENT_DOWNLOADS_MAX
        FEED_DOWNLOAD_SECONDS_MAX
    """,
    "Redirects": """
        REDIRECTS_MAX REDIRECT_CHARACTERS_MAX REDIRECT_CHAIN_MAX REDIRECTS_PER_CALL_MAX
        REDIRECT_FILE_BYTES_MAX REDIRECT_CATEGORIES_MAX REDIRECTS_PER_PAGE_MAX
        REDIRECT_ROWS_SHOWN_MAX FORMER_CATEGORIES_MAX
    """,
    "Statistics": """
        SOURCES_PER_DAY_MAX NEW_SOURCES_PER_HOUR_MAX NEW_SOURCES_PER_DAY_MAX
        VISIT_DAYS_MAX SOURCE_CHARACTERS_MAX
    """,
    "Carts and orders": """
        CART_LINES_MAX QUANTITY_MAX CONTACT_CHARACTERS_MAX ADDRESS_CHARACTERS_MAX
        NOTE_CHARACTERS_MAX ORDER_CHANGES_MAX ORDERS_PER_PAGE_MAX ORDERS_PAGE_BYTES_MAX
        BUYERS_PER_PAGE_MAX STAFF_NOTES_MAX TEXT_CHARACTERS_MAX CART_TEXT_BYTES_MAX
        CHOICES_MAX CHOICE_CHARACTERS_MAX CHOICES_BYTES_MAX
        ADDRESS_FIELD_CHARACTERS_MAX REFUNDS_MAX APP_CHANGES_MAX PREORDERS_PER_PAGE_MAX
        ORDERS_COUNTED_MAX OVERVIEW_DAYS_MAX ORDER_SWAPS_MAX SWAP_LINES_MAX
        DRAFT_ORDERS_READ_MAX
        ADDITIONS_MAX RESENDS_MAX SOURCES_LISTED_MAX VISITED_SOURCES_MAX
    """,
    "PDF invoices": """
        ZIP_DOCUMENTS_MAX PDFS_WAITING_MAX PDF_SECONDS_MAX PDF_MEMORY_BYTES_MAX
        INVOICES_MAX INVOICE_YEARS_MAX PREFIX_CHARACTERS_MAX FIRST_COUNT_MAX
    """,
    "Product reviews": """
        REVIEW_NAME_CHARACTERS_MAX REVIEW_TEXT_CHARACTERS_MAX RATED_ITEMS_MAX
    """,
    "Withdrawals": """
        WITHDRAWALS_MAILED_PER_HOUR_MAX WITHDRAWALS_PER_HOUR_MAX
        ACKNOWLEDGEMENTS_PER_DAY_MAX ACKNOWLEDGEMENT_DELAY_SECONDS_MAX
        RESOLVED_KEPT_SECONDS NOTICE_CHARACTERS_MAX WITHDRAWALS_PER_PAGE_MAX
    """,
    "Accounts": """
        USERNAME_CHARACTERS_MAX PASSWORD_CHARACTERS_MIN SESSIONS_PER_USER_MAX
        APP_ENTRIES_MAX APP_BODY_BYTES_MAX APP_REFUSALS_MAX DATED_PRICES_MAX
        SESSION_SECONDS_MAX STAFF_MAX TOKENS_MAX TOKEN_DAYS_MAX RESET_SECONDS_MAX
        RESETS_PER_USER_MAX OPEN_ORDER_SECONDS_MAX TOKEN_NAME_CHARACTERS_MAX
    """,
    "Rate limits": """
        REGISTRATIONS_PER_MINUTE_MAX LOGIN_FAILURES_BEFORE_DELAY LOGIN_DELAY_SECONDS_MAX
        LOGIN_FAILURES_PER_MINUTE_MAX LOGIN_FAILURES_SECONDS_MAX
        RESET_REQUESTS_PER_MINUTE_MAX RESET_MAILS_PER_HOUR_MAX RESET_ACCOUNTS_MAX
        LOGIN_ACCOUNTS_MAX JOIN_SECONDS_MAX
        EMAIL_CHANGES_MAILED_MAX
        RESET_MAILS_PER_MAILBOX_MAX UNPAID_MAILS_PER_HOUR_MAX CODE_DELAY_SECONDS_MAX
        CODE_GUESSES_PER_MINUTE_MAX TEST_MAILS_PER_HOUR_MAX CALLS_PER_MINUTE_MAX
    """,
    "Requests": """
        JSON_DEPTH_MAX JSON_DELIMITERS_MAX INTEGER_MAX REQUEST_ID_CHARACTERS_MAX
        KEY_CHARACTERS_MAX KEYS_PER_USER_MAX KEY_SECONDS_MAX
    """,
    "Connections": "CONNECTIONS_MAX CONNECTIONS_PER_ADDRESS_MAX SEND_BUFFER_BYTES_MAX",
    "Line protocol": """
        LINE_BYTES_MAX UNAUTHENTICATED_LINE_BYTES_MAX UNFINISHED_LINE_SECONDS_MAX
        STALL_EXCUSED_SECONDS_MAX
        IDLE_SECONDS_MAX REQUESTS_PER_CONNECTION_MAX WATCHES_PER_CONNECTION_MAX
        REQUESTS_PER_REPLICA_MAX
    """,
    "HTTP": """
        HTTP_BODY_BYTES_MAX HTTP_LINE_BYTES_MAX HTTP_HEAD_BYTES_MAX HTTP_HEADERS_MAX
        HTTP_REQUEST_SECONDS_MAX HTTP_IDLE_SECONDS_MAX HTTP_REQUESTS_MAX
        HTTP_ACTIVE_REQUESTS_MAX HTTP_QUEUE_SECONDS_MAX HTTP_CONNECTIONS_MAX
        HTTP_UPLOADS_MAX HTTP_UPLOADS_PER_ADDRESS_MAX HTTP_UPLOAD_SECONDS_MAX
        DOWNLOAD_PREPARATION_SECONDS_MAX DOWNLOAD_STALL_SECONDS_MAX
        DOWNLOAD_ENDING_SECONDS_MAX
    """,
    "WebSockets": """
        WEBSOCKETS_MAX WEBSOCKETS_PER_ADDRESS_MAX WEBSOCKETS_PER_SESSION_MAX
        WEBSOCKET_FRAME_BYTES_MAX REQUESTS_PER_WEBSOCKET_MAX WATCHES_PER_WEBSOCKET_MAX
        WEBSOCKET_PONG_SECONDS_MAX
    """,
    "Webhooks and mail": """
        DELIVERY_SECONDS_MAX DELIVERY_RETRY_SECONDS_MIN DELIVERY_SUSPEND_SECONDS
        WEBHOOK_BATCH_EVENTS_MAX MAIL_BATCH_EVENTS_MAX WEBHOOKS_MAX
        REQUEST_LATE_SECONDS_MAX
    """,
    "Administration": """
        ADMIN_CONNECTIONS_MAX ADMIN_LINE_BYTES_MAX ADMIN_COMMAND_SECONDS_MAX
        FAULT_SECONDS_MAX LOG_LINES_MAX LOG_FILE_BYTES_MAX AUDIT_FILE_BYTES_MAX
        LOG_FILES_KEPT LOG_WAITING_BYTES_MAX HISTORY_SECONDS_MAX
        AUDIT_OTHERS_PER_MINUTE_MAX CONFIGURATION_BYTES_MAX DOCTOR_SECONDS_MAX
    """,
}
"""The limits that users can reach, by topic. A ``_MIN`` includes its ``_MAX``."""

UNITS: Final = {
    "BYTES": (("GiB", 1024**3), ("MiB", 1024**2), ("KiB", 1024), ("bytes", 1)),
    "SECONDS": (("d", 86_400), ("h", 3_600), ("min", 60), ("s", 1)),
    "DAYS": (("d", 1),),
    "CHARACTERS": (("characters", 1),),
}

_INTRODUCTION: Final = """\
These limits are fixed. [Configuration](configuration.md) has those that you can set.
Words such as `too_large` are [error codes](../integrator/http.md#errors)."""


def generate() -> str:
    blocks = [_INTRODUCTION]
    for topic, names in LISTED.items():
        rows = map(_format_row, names.split())
        blocks += [f"## {topic}", format_table(("value", "meaning", "constant"), rows)]
    return format_page("Limits", *blocks)


def find_unlisted() -> set[str]:
    """Return the names of the public maximums that the page does not show."""
    listed = re.sub(r"_MIN\b", "_MAX", " ".join(LISTED.values())).split()
    return {name for name in _find_constants() if name.endswith("_MAX")} - set(listed)


@cache
def _find_constants() -> dict[str, list[Path]]:
    """Return the files that define each public constant, outside the simulator."""
    found = defaultdict(list)
    for path in sorted((TOP / "cartnet").rglob("*.py")):
        if not path.is_relative_to(TOP / "cartnet" / "verification" / "simulator"):
            source = path.read_text("utf-8")
            for name in re.findall(r"(?m)^([A-Z][A-Z0-9_]+)(?::| =)", source):
                found[name].append(path)
    return dict(found)


@cache
def _read_docstrings(path: Path) -> dict[str, str]:
    return dict(read_constants(path.read_text("utf-8")))


def _format_row(name: str) -> tuple[str, str, str]:
    paths = [path for path in _find_constants()[name] if name in _read_docstrings(path)]
    # A shared limit takes precedence over a local one of the same name.
    [path] = [SHARED_LIMITS] if SHARED_LIMITS in paths else paths
    value = _format_value(path, name)
    if name.endswith("_MIN"):
        value += f" to {_format_value(path, name.removesuffix('MIN') + 'MAX')}"
    return value, to_markdown(_read_docstrings(path)[name]), f"`{name}`"


def _format_value(path: Path, name: str) -> str:
    """Format a constant in the largest unit that divides it."""
    module = ".".join(path.relative_to(TOP).with_suffix("").parts)
    value = getattr(import_module(module), name)
    units = next((UNITS[word] for word in name.split("_") if word in UNITS), ())
    for unit, size in units:
        if value % size == 0:
            return f"{int(value // size):,} {unit}"
    return f"{value:,}"
