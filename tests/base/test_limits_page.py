"""Checks that ``docs/limits.md`` matches the constants and their docstrings.

Run with ``CARTNET_REWRITE=1`` to regenerate its table.
"""

from __future__ import annotations

import ast
import os
from importlib import import_module
from pathlib import Path
from typing import Final

import pytest

pytestmark = pytest.mark.standard

ROOT: Final = Path(__file__).resolve().parents[2]
PAGE: Final = ROOT / "docs" / "limits.md"
SHARED_LIMITS: Final = ROOT / "cartnet" / "base" / "limits.py"
HEADER: Final = "| value | meaning | constant |\n|---|---|---|\n"

LISTED: Final = {
    "Catalogue": """
        CATALOGUE_ITEMS_MAX SMALL_CATALOGUE_ITEMS_MAX SMALL_CATALOGUE_BYTES_MAX
        ITEM_ID_CHARACTERS_MAX ITEM_NAME_CHARACTERS_MAX DESCRIPTION_CHARACTERS_MAX
        CATEGORY_CHARACTERS_MAX LABEL_CHARACTERS_MAX ITEM_OPTIONS_MAX PRICE_MAX
        STOCK_MAX ITEM_IDS_MAX LIST_ITEMS_MAX WATCHED_ITEMS_MAX EXTRA_CATEGORIES_MAX
        EXTRA_CATEGORIES_BYTES_MAX
    """,
    "Pictures": """
        ITEM_PICTURES_MAX PICTURE_CHARACTERS_MAX UPLOADED_PICTURE_BYTES_MAX
        PICTURE_PIXELS_MAX PICTURE_SECONDS_MAX PICTURE_DOWNLOADS_MAX
        DOWNLOAD_RESPONSE_SECONDS_MAX DOWNLOAD_SECONDS_MAX DOWNLOAD_REDIRECTS_MAX
    """,
    "Search": """
        SEARCH_CHARACTERS_MAX SEARCH_WORDS_MAX SEARCHED_DESCRIPTION_CHARACTERS_MAX
        RESULTS_PER_PAGE_MAX RESULTS_COUNTED_MAX CATEGORIES_PER_PAGE_MAX
        FORGIVEN_WORDS_MAX CORRECTED_WORDS_MAX CORRECTED_WORD_CHARACTERS_MAX
        SEARCH_INSTRUCTIONS_MAX SEARCH_SECONDS_MAX
    """,
    "Catalogue imports": """
        IMPORT_FILE_BYTES_MAX IMPORT_UNZIPPED_BYTES_MAX IMPORT_WORKBOOK_CELLS_MAX
        IMPORT_ROWS_MAX IMPORT_COLUMNS_MAX IMPORT_ROW_CHARACTERS_MAX
        IMPORT_HEADER_ROWS_MAX IMPORT_WORKBOOK_BYTES_MAX IMPORT_WORKBOOK_ROWS_MAX
        WORKBOOK_SECONDS_MAX STAGED_ITEMS_MAX STAGED_SECONDS_MAX
        IMPORT_JOB_PART_ITEMS_MAX IMPORT_IDLE_SECONDS_MAX IMPORT_SHEETS_MAX
        IMPORT_HEADER_ROW_MAX IMPORT_CORRECTIONS_MAX WXR_POST_CHARACTERS_MAX
    """,
    "The shop's own pages": "OWN_PAGES_MAX PAGE_CHARACTERS_MAX SHOP_PAGES_MAX",
    "Themes": "THEME_BYTES_MAX",
    "Settings and discount codes": """
        TAX_RATES_MAX SHIPPING_METHODS_MAX METHOD_COUNTRIES_MAX
        SETTING_TEXT_CHARACTERS_MAX METHOD_REGIONS_MAX DISCOUNTS_MAX
        NEXT_ORDER_NUMBER_MAX
        DISCOUNT_RULES_BYTES_MAX SELECTION_ENTRIES_MAX
        DISCOUNT_FILE_BYTES_MAX DISCOUNT_ROWS_MAX
    """,
    "Sales": "SALES_MAX SALES_BYTES_MAX",
    "Tax by postcode": "TAX_TABLE_ROWS_MAX TAX_PLACE_CLASSES_MAX TAX_FILE_BYTES_MAX",
    "Shipping labels": "SHIPMENT_ROWS_MAX SHIPMENT_FILE_BYTES_MAX COMPARED_ORDERS_MAX",
    "Product feed": """
        FEED_SECONDS FEED_EXAMPLES_MAX FEED_DOWNLOADS_MAX FEED_CLIENT_DOWNLOADS_MAX
        FEED_DOWNLOAD_SECONDS_MAX
    """,
    "Redirects": """
        REDIRECTS_MAX REDIRECT_CHARACTERS_MAX REDIRECT_CHAIN_MAX REDIRECTS_PER_CALL_MAX
        REDIRECT_FILE_BYTES_MAX REDIRECT_CATEGORIES_MAX
    """,
    "Carts and orders": """
        CART_LINES_MAX QUANTITY_MAX CONTACT_CHARACTERS_MAX ADDRESS_CHARACTERS_MAX
        NOTE_CHARACTERS_MAX ORDER_CHANGES_MAX ORDERS_PER_PAGE_MAX ORDERS_PAGE_BYTES_MAX
        BUYERS_PER_PAGE_MAX
        STAFF_NOTES_MAX
    """,
    "PDF invoices": "ZIP_DOCUMENTS_MAX PDFS_WAITING_MAX PDF_SECONDS_MAX",
    "Withdrawals": """
        WITHDRAWALS_MAILED_PER_HOUR_MAX WITHDRAWALS_PER_HOUR_MAX
        ACKNOWLEDGEMENTS_PER_DAY_MAX ACKNOWLEDGEMENT_DELAY_SECONDS_MAX
        RESOLVED_KEPT_SECONDS NOTICE_CHARACTERS_MAX
    """,
    "Accounts": """
        USERNAME_CHARACTERS_MAX PASSWORD_CHARACTERS_MIN SESSIONS_PER_USER_MAX
        APP_ENTRIES_MAX APP_BODY_BYTES_MAX APP_REFUSALS_MAX DATED_PRICES_MAX
        SESSION_SECONDS_MAX STAFF_MAX TOKENS_MAX TOKEN_DAYS_MAX RESET_SECONDS_MAX
        RESETS_PER_USER_MAX OPEN_ORDER_SECONDS_MAX
    """,
    "Rate limits": """
        REGISTRATIONS_PER_MINUTE_MAX LOGIN_FAILURES_BEFORE_DELAY LOGIN_DELAY_SECONDS_MAX
        LOGIN_FAILURES_PER_MINUTE_MAX LOGIN_FAILURES_SECONDS_MAX
        RESET_REQUESTS_PER_MINUTE_MAX RESET_MAILS_PER_HOUR_MAX
        RESET_MAILS_PER_MAILBOX_MAX UNPAID_MAILS_PER_HOUR_MAX
    """,
    "Requests": """
        JSON_DEPTH_MAX JSON_DELIMITERS_MAX INTEGER_MAX REQUEST_ID_CHARACTERS_MAX
        KEY_CHARACTERS_MAX KEYS_PER_USER_MAX KEY_SECONDS_MAX
    """,
    "Connections": """
        CONNECTIONS_MAX CONNECTIONS_PER_ADDRESS_MAX SEND_BUFFER_BYTES_MAX
    """,
    "Line protocol": """
        LINE_BYTES_MAX UNAUTHENTICATED_LINE_BYTES_MAX UNFINISHED_LINE_SECONDS_MAX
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
    """,
    "Administration": """
        ADMIN_CONNECTIONS_MAX ADMIN_LINE_BYTES_MAX ADMIN_COMMAND_SECONDS_MAX
        FAULT_SECONDS_MAX LOG_LINES_MAX LOG_FILE_BYTES_MAX AUDIT_FILE_BYTES_MAX
        LOG_FILES_KEPT LOG_WAITING_BYTES_MAX HISTORY_SECONDS_MAX
    """,
}
"""The limits that users can reach, by topic. A ``_MIN`` includes its ``_MAX``."""

UNITS: Final = {
    "BYTES": (("GiB", 1024**3), ("MiB", 1024**2), ("KiB", 1024), ("bytes", 1)),
    "SECONDS": (("d", 86_400), ("h", 3_600), ("min", 60), ("s", 1)),
    "DAYS": (("d", 1),),
    "CHARACTERS": (("characters", 1),),
}


def find_constants() -> dict[str, list[tuple[Path, str]]]:
    """Return the file and docstring of each definition of a documented constant.

    Consecutive constants, such as a minimum and a maximum, share one docstring.
    """
    found: dict[str, list[tuple[Path, str]]] = {}
    for path in sorted((ROOT / "cartnet").rglob("*.py")):
        names: list[str] = []
        for node in ast.parse(path.read_text("utf-8")).body:
            match node:
                case ast.AnnAssign(target=ast.Name(id=name)):
                    names.append(name)
                    continue
                case ast.Expr(value=ast.Constant(value=str(docstring))):
                    for name in names:
                        found.setdefault(name, []).append((path, docstring))
            names = []
    return found


def format_value(path: Path, name: str) -> str:
    """Format a constant in the largest unit that divides it."""
    module = ".".join(path.relative_to(ROOT).with_suffix("").parts)
    value = getattr(import_module(module), name)
    units = next((UNITS[word] for word in name.split("_") if word in UNITS), ())
    for unit, size in units:
        if value % size == 0:
            return f"{int(value // size):,} {unit}"
    return f"{value:,}"


def generate_table() -> str:
    constants = find_constants()
    table = HEADER
    for topic, names in LISTED.items():
        table += f"| | **{topic}** | |\n"
        for name in names.split():
            # A shared limit takes precedence over a local one of the same name.
            shared = [each for each in constants[name] if each[0] == SHARED_LIMITS]
            ((path, docstring),) = shared or constants[name]
            value = format_value(path, name)
            if name.endswith("_MIN"):
                value += f" to {format_value(path, name.removesuffix('MIN') + 'MAX')}"
            meaning = " ".join(docstring.split()).replace("``", "`")
            link = f"[`{name}`](../{path.relative_to(ROOT).as_posix()})"
            table += f"| {value} | {meaning} | {link} |\n"
    return table


def test_table_matches_the_constants() -> None:
    text = PAGE.read_text("utf-8")
    expected = text.partition(HEADER)[0] + generate_table()
    if os.environ.get("CARTNET_REWRITE") == "1":
        PAGE.write_text(expected, "utf-8")
    else:
        assert text == expected, "CARTNET_REWRITE=1 regenerates the table"
