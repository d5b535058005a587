"""The limits and lists that the scripts in ``web_console/js`` share with the server.

The server generates a JavaScript module from them. It has no file in the repository::

    import { STOCK_MAX } from "../../generated/constants.js";

The Jinja2 templates can use the same constants, as global variables.

Browsers cache the module like any other asset, and anyone can read it. A value must
therefore be public, and the same in every process of a release.
"""

from typing import Final

import msgspec

from cartnet.base import limits
from cartnet.base.categories import CATEGORY_SEPARATOR
from cartnet.base.contact import CONTACT_FIELDS
from cartnet.base.currencies import DECIMALS_MAX, ISO_DECIMALS
from cartnet.config.shop import PAYMENT_MINUTES_MAX
from cartnet.shop.accounts.calls import TOKEN_DAYS_DEFAULT
from cartnet.shop.accounts.other_shards import ALIAS_PREFIX
from cartnet.shop.addresses.calls import ADDRESS_FIELD_CHARACTERS_MAX
from cartnet.shop.addresses.mail_addresses import ADDRESS_BYTES_MAX
from cartnet.shop.addresses.model import EU_COUNTRIES
from cartnet.shop.api import field_types
from cartnet.shop.books.calls import FIRST_COUNT_MAX, PREFIX_CHARACTERS_MAX
from cartnet.shop.catalogue.details import (
    CHOICE_CHARACTERS_MAX,
    CHOICES_BYTES_MAX,
    CHOICES_MAX,
    EXTRA_CATEGORIES_MAX,
    FILTER_VALUE_CHARACTERS_MAX,
    FILTER_VALUES_BYTES_MAX,
    FILTER_VALUES_MAX,
    SEO_DESCRIPTION_CHARACTERS_MAX,
    SEO_TITLE_CHARACTERS_MAX,
    TEXT_CHARACTERS_MAX,
)
from cartnet.shop.catalogue.rules import INITIAL_ITEMS
from cartnet.shop.catalogue.view import LOW_STOCK_MAX
from cartnet.shop.checkout.closing import TRIAL_SECONDS
from cartnet.shop.discounts.calls import DISCOUNT_CODE_CHARACTERS_MAX
from cartnet.shop.notifications.backlog import MAIL_BACKLOG_SECONDS
from cartnet.shop.notifications.handlers import MAILS_LISTED_MAX
from cartnet.shop.orders.move_to_cart import MOVED_TO_CART_NOTE
from cartnet.shop.overview.queries import ORDERS_COUNTED_MAX
from cartnet.shop.pages.calls import PAGE_CHARACTERS_MAX, SLUG, SLUG_CHARACTERS_MAX
from cartnet.shop.payments.stripe.objects import EVENTS as STRIPE_EVENTS
from cartnet.shop.payments.stripe.objects import STRIPE_WEBHOOK
from cartnet.shop.pictures.names import THUMBNAIL_WIDTHS
from cartnet.shop.pricing.vat_area import TERRITORIES, VAT_COUNTRIES
from cartnet.shop.product_reviews.calls import (
    REVIEW_NAME_CHARACTERS_MAX,
    REVIEW_TEXT_CHARACTERS_MAX,
)
from cartnet.shop.redirects.rules import REDIRECTS_MAX
from cartnet.shop.refunds.failures import KEY_SECONDS
from cartnet.shop.search.calls import SEARCH_CHARACTERS_MAX
from cartnet.shop.search.updates import SEARCHED_DESCRIPTION_CHARACTERS_MAX
from cartnet.shop.sessions.users import GUEST_PREFIX, OPERATOR
from cartnet.shop.settings.accent import DEFAULT_ACCENT
from cartnet.shop.settings.entries import OTHER_COUNTRIES, STANDARD_CLASS
from cartnet.shop.settings.field_types import (
    DELIVERY_DAYS_MAX,
    FILTER_OPTIONS_MAX,
    INVOICE_YEARS_MAX,
    MANUFACTURER_TEXT_CHARACTERS_MAX,
    MANUFACTURERS_MAX,
    MENU_LINKS_MAX,
    METHOD_CLASSES_MAX,
    NOTICE_CHARACTERS_MAX,
    OPTION_ALIASES_MAX,
    PAYMENT_DAYS_MAX,
    REVIEW_REQUEST_DAYS_MAX,
    SALE_NOTICE_DAYS_MAX,
    SETTING_TEXT_CHARACTERS_MAX,
    SOCIAL_LINKS_MAX,
    SWATCHES_MAX,
)
from cartnet.shop.settings.sample import SAMPLE_BRAND, SAMPLE_CURRENCY, SAMPLE_SETTINGS
from cartnet.shop.settings.validation import BANK_TRANSFER_DAYS_DEFAULT
from cartnet.shop.visits.sources import SOURCE_PARAMETERS
from cartnet.web.definitions import HISTORY_SECONDS_MAX
from cartnet.web.files.upload_limits import (
    DISCOUNT_FILE_BYTES_MAX,
    REDIRECT_FILE_BYTES_MAX,
    REVIEW_FILE_BYTES_MAX,
    SHIPMENT_FILE_BYTES_MAX,
    TAX_FILE_BYTES_MAX,
)
from cartnet.web.monitoring.history import HISTORY_EVENTS_MAX
from cartnet.web.pages import placeholders, unit_prices
from cartnet.web.websocket.server import WEBSOCKETS_PER_SESSION_MAX

CONSTANTS: Final[dict[str, object]] = {
    # Connections
    "HTTP_BODY_BYTES_MAX": limits.HTTP_BODY_BYTES_MAX,
    "KEY_SECONDS_MAX": limits.KEY_SECONDS_MAX,
    "WEBSOCKETS_PER_SESSION_MAX": WEBSOCKETS_PER_SESSION_MAX,
    # Accounts
    "ALIAS_PREFIX": ALIAS_PREFIX,
    "GUEST_PREFIX": GUEST_PREFIX,
    "MAIL_ADDRESS_BYTES_MAX": ADDRESS_BYTES_MAX,
    "OPERATOR": OPERATOR,
    "PASSWORD_CHARACTERS_MAX": limits.PASSWORD_CHARACTERS_MAX,
    "PASSWORD_CHARACTERS_MIN": limits.PASSWORD_CHARACTERS_MIN,
    "TOKEN_DAYS_DEFAULT": TOKEN_DAYS_DEFAULT,
    "TOKEN_DAYS_MAX": field_types.TOKEN_DAYS_MAX,
    "TOKEN_NAME_CHARACTERS_MAX": field_types.TOKEN_NAME_CHARACTERS_MAX,
    "USERNAME_CHARACTERS_MAX": limits.USERNAME_CHARACTERS_MAX,
    "TRIAL_SECONDS": TRIAL_SECONDS,
    # Contact details
    "ADDRESS_FIELD_CHARACTERS_MAX": ADDRESS_FIELD_CHARACTERS_MAX,
    "CONTACT_CHARACTERS_MAX": field_types.CONTACT_CHARACTERS_MAX,
    "CONTACT_FIELDS": CONTACT_FIELDS,
    "NOTE_CHARACTERS_MAX": field_types.NOTE_CHARACTERS_MAX,
    # Items
    "CATEGORY_CHARACTERS_MAX": limits.CATEGORY_CHARACTERS_MAX,
    "CATEGORY_SEPARATOR": CATEGORY_SEPARATOR,
    "CHOICE_CHARACTERS_MAX": CHOICE_CHARACTERS_MAX,
    "CHOICES_BYTES_MAX": CHOICES_BYTES_MAX,
    "CHOICES_MAX": CHOICES_MAX,
    "CONTENT_UNITS": field_types.CONTENT_UNITS,
    "DEMO_ITEMS": INITIAL_ITEMS,
    "DESCRIPTION_CHARACTERS_MAX": limits.DESCRIPTION_CHARACTERS_MAX,
    "DESCRIPTION_MARKDOWN_CHARACTERS_MAX": limits.DESCRIPTION_MARKDOWN_CHARACTERS_MAX,
    "EXTRA_CATEGORIES_MAX": EXTRA_CATEGORIES_MAX,
    "FILTER_VALUES_BYTES_MAX": FILTER_VALUES_BYTES_MAX,
    "FILTER_VALUES_MAX": FILTER_VALUES_MAX,
    "FILTER_VALUE_CHARACTERS_MAX": FILTER_VALUE_CHARACTERS_MAX,
    "ITEM_IDS_MAX": limits.ITEM_IDS_MAX,
    "ITEM_ID_CHARACTERS_MAX": limits.ITEM_ID_CHARACTERS_MAX,
    "ITEM_NAME_CHARACTERS_MAX": limits.ITEM_NAME_CHARACTERS_MAX,
    "ITEM_OPTIONS_MAX": limits.ITEM_OPTIONS_MAX,
    "LABEL_CHARACTERS_MAX": limits.LABEL_CHARACTERS_MAX,
    "LOW_STOCK_MAX": LOW_STOCK_MAX,
    "PRICE_MAX": limits.PRICE_MAX,
    "SEARCHED_DESCRIPTION_CHARACTERS_MAX": SEARCHED_DESCRIPTION_CHARACTERS_MAX,
    "SEARCH_CHARACTERS_MAX": SEARCH_CHARACTERS_MAX,
    "SEO_DESCRIPTION_CHARACTERS_MAX": SEO_DESCRIPTION_CHARACTERS_MAX,
    "SEO_TITLE_CHARACTERS_MAX": SEO_TITLE_CHARACTERS_MAX,
    "STOCK_MAX": limits.STOCK_MAX,
    "TEXT_CHARACTERS_MAX": TEXT_CHARACTERS_MAX,
    "UNIT_PRICE_UNITS": unit_prices.UNITS,
    "UNTRACKED_STOCK": limits.STOCK_MAX,
    "WEIGHT_GRAMS_MAX": field_types.WEIGHT_GRAMS_MAX,
    # Pictures
    "ITEM_PICTURES_MAX": limits.ITEM_PICTURES_MAX,
    "PICTURE_CHARACTERS_MAX": limits.PICTURE_CHARACTERS_MAX,
    "PLACEHOLDER_SHAPES": placeholders.SHAPES,
    "THUMBNAIL_WIDTHS": dict(
        zip(("small", "medium", "large"), THUMBNAIL_WIDTHS, strict=True)
    ),
    "UPLOADED_PICTURE_BYTES_MAX": limits.UPLOADED_PICTURE_BYTES_MAX,
    # Carts and orders
    "DISCOUNT_CODE_CHARACTERS_MAX": DISCOUNT_CODE_CHARACTERS_MAX,
    "MAIL_BACKLOG_SECONDS": MAIL_BACKLOG_SECONDS,
    "MAILS_LISTED_MAX": MAILS_LISTED_MAX,
    "MOVED_TO_CART_NOTE": MOVED_TO_CART_NOTE,
    "ORDERS_COUNTED_MAX": ORDERS_COUNTED_MAX,
    "QUANTITY_MAX": limits.QUANTITY_MAX,
    "REFUND_KEY_SECONDS": KEY_SECONDS,
    "RESENDS_MAX": limits.RESENDS_MAX,
    "SOURCE_PARAMETERS": SOURCE_PARAMETERS,
    # Settings and the shop's own pages
    "BANK_TRANSFER_DAYS_DEFAULT": BANK_TRANSFER_DAYS_DEFAULT,
    "DECIMALS_MAX": DECIMALS_MAX,
    "DEFAULT_ACCENT": DEFAULT_ACCENT,
    "DELIVERY_DAYS_MAX": DELIVERY_DAYS_MAX,
    "METHOD_CLASSES_MAX": METHOD_CLASSES_MAX,
    "MANUFACTURERS_MAX": MANUFACTURERS_MAX,
    "MANUFACTURER_TEXT_CHARACTERS_MAX": MANUFACTURER_TEXT_CHARACTERS_MAX,
    "EU_COUNTRIES": EU_COUNTRIES,
    "VAT_COUNTRIES": sorted(VAT_COUNTRIES),
    "VAT_TERRITORIES": TERRITORIES,
    "ISO_DECIMALS": ISO_DECIMALS,
    "MENU_LINKS_MAX": MENU_LINKS_MAX,
    "SOCIAL_LINKS_MAX": SOCIAL_LINKS_MAX,
    "FILTER_OPTIONS_MAX": FILTER_OPTIONS_MAX,
    "OPTION_ALIASES_MAX": OPTION_ALIASES_MAX,
    "SWATCHES_MAX": SWATCHES_MAX,
    "SETTING_TEXT_CHARACTERS_MAX": SETTING_TEXT_CHARACTERS_MAX,
    "NOTICE_CHARACTERS_MAX": NOTICE_CHARACTERS_MAX,
    "OTHER_COUNTRIES": OTHER_COUNTRIES,
    "PAGE_CHARACTERS_MAX": PAGE_CHARACTERS_MAX,
    "PAYMENT_DAYS_MAX": PAYMENT_DAYS_MAX,
    "PAYMENT_MINUTES_MAX": PAYMENT_MINUTES_MAX,
    "REDIRECTS_MAX": REDIRECTS_MAX,
    "REDIRECT_FILE_BYTES_MAX": REDIRECT_FILE_BYTES_MAX,
    "REVIEW_NAME_CHARACTERS_MAX": REVIEW_NAME_CHARACTERS_MAX,
    "REVIEW_REQUEST_DAYS_MAX": REVIEW_REQUEST_DAYS_MAX,
    "REVIEW_TEXT_CHARACTERS_MAX": REVIEW_TEXT_CHARACTERS_MAX,
    "SALE_NOTICE_DAYS_MAX": SALE_NOTICE_DAYS_MAX,
    "SAMPLE_BRAND": SAMPLE_BRAND,
    "SAMPLE_CURRENCY": SAMPLE_CURRENCY,
    "SAMPLE_SETTINGS": SAMPLE_SETTINGS,
    "SLUG": SLUG,
    "SLUG_CHARACTERS_MAX": SLUG_CHARACTERS_MAX,
    "STANDARD_CLASS": STANDARD_CLASS,
    "STRIPE_EVENTS": STRIPE_EVENTS,
    "STRIPE_WEBHOOK": STRIPE_WEBHOOK,
    "TAX_CLASS_CHARACTER": field_types.TAX_CLASS_CHARACTER,
    "TAX_CLASS_CHARACTERS_MAX": field_types.TAX_CLASS_CHARACTERS_MAX,
    "DISCOUNT_FILE_BYTES_MAX": DISCOUNT_FILE_BYTES_MAX,
    "REVIEW_FILE_BYTES_MAX": REVIEW_FILE_BYTES_MAX,
    "SHIPMENT_FILE_BYTES_MAX": SHIPMENT_FILE_BYTES_MAX,
    "TAX_FILE_BYTES_MAX": TAX_FILE_BYTES_MAX,
    # Invoices
    "FIRST_COUNT_MAX": FIRST_COUNT_MAX,
    "INVOICE_YEARS_MAX": INVOICE_YEARS_MAX,
    "PREFIX_CHARACTERS_MAX": PREFIX_CHARACTERS_MAX,
    # Monitoring
    "HISTORY_EVENTS_MAX": HISTORY_EVENTS_MAX,
    "HISTORY_SECONDS_MAX": HISTORY_SECONDS_MAX,
}
"""The module's exports. A value is anything that msgspec can encode as JSON."""


def constants_module() -> bytes:
    """Return the source of the JavaScript module."""
    return b"".join(
        b"export const %b = %b;\n" % (name.encode(), _encode(value))
        for name, value in CONSTANTS.items()
    )


def _encode(value: object) -> bytes:
    # The order of a set differs between processes, and would change the assets' hash.
    is_set = isinstance(value, set | frozenset)
    return msgspec.json.encode(value, order="deterministic" if is_set else None)
