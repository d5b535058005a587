"""The place of each setting on the operator's page, under **Settings**."""

from typing import Final

PAGES: Final[dict[str, dict[str, str]]] = {
    "Shop details": {
        "name": "Shop name",
        "timezone": "Time zone",
        "street": "Street and number",
        "postcode": "Postcode",
        "city": "City",
        "country": "Country",
        "region": "State or region",
        "address": "Business address",
        "tax_number": "Tax number",
        "vat_id": "VAT ID",
    },
    "Brand": {
        "logo": "Logo",
        "accent": "Accent colour",
        "picture_shape": "Shape of product pictures",
        "typeface": "Typeface",
        "always_light": "Always use light colours",
    },
    "Home page": {
        "headline": "Headline",
        "home_text": "About the shop",
        "home_picture": "Home page picture",
        "home_category": "Products on the home page",
        "home_categories": "Show categories",
        "home_offers": "Show offers",
    },
    "Menu": {"menu": "Add link"},
    "Filters": {
        "filter_options": "Filter by",
        "swatches": "Add swatch",
        "option_aliases": "Spellings",
    },
    "Footer": {
        "footer_contact": "Contact details",
        "footer": "Footer text",
        "social_links": "Add social link",
    },
    "Language": {"language": "Shop language | Formats"},
    "Email texts": {
        "mail_texts": "Request to pay | Order confirmed | Order shipped"
        " | Ready to collect | Order cancelled | Order refunded",
    },
    "Open or close": {
        "closed": "Close the shop | Open the shop",
        "announcement": "Announcement",
    },
    "Currency": {"currency": "Currency", "decimals": "Decimal places"},
    "Payment": {
        "payment_methods": "Stripe | Bank transfer, or a method of your own"
        " | Payment on delivery | Outside provider",
        "stripe_methods": "Methods on Stripe's page",
        "iban": "IBAN",
        "account_holder": "Account holder",
        "payment_url": "Payment page",
        "payment_text": "Instructions",
        "payment_minutes": "Time to pay online",
    },
    "Checkout": {
        "guests": "Let customers order without an account",
        "ask": "Ask customers for",
        "unpaid_pieces": "Limit for unpaid orders",
        "marketing_consent_text": "Marketing consent",
    },
    "Shipping": {
        "shipping_methods": "Add shipping method",
        "shipping": "Flat price",
        "shipping_free_from": "Free for orders from",
    },
    "Tax": {
        "prices_include_tax": "Prices",
        "tax_rates": "Add tax rate",
        "tax": "Flat rate",
        "shipping_tax": "Tax on shipping",
    },
    "Stock": {
        "low_stock": "Low stock at",
        "low_stock_mail": "Email me when stock runs low",
        "hide_sold_out": "Hide sold-out products",
        "public_stock": "Show customers how many units are left",
    },
    "Reviews": {
        "product_reviews": "Let buyers review products",
        "review_request_days": "Ask for a review by email after",
    },
    "Statistics": {"statistics": "What to record"},
    "Invoices": {
        "invoice_at": "Write the invoice",
        "invoice_note": "Note on every invoice",
        "untaxed_note": "Reason for charging no tax",
        "exempt_note": "Reason for untaxed items",
        "invoice_years": "Keep deleted customers on invoices for",
        "mail_invoices": "Email invoices and credit notes to customers",
    },
    "Legal pages": {
        "pages": "Link to a page",
        "accept": "Page that customers must accept at checkout",
    },
    "Manufacturers": {"manufacturers": "Add manufacturer"},
    "Withdrawal": {
        "withdrawal": "Offer the withdrawal form",
        "withdrawal_holds": "Put withdrawn orders on hold",
        "withdrawal_notice": "Withdrawal notice",
    },
    "Reductions": {
        "prior_prices": "Show the lowest price of the previous 30 days",
        "sale_notice_days": "Notice of a sale",
    },
}
"""The labels by page and setting. A bar separates the labels of one setting.

A list has no label of its own, so it is named by the button that adds an entry.
"""

WITHOUT_FIELD: Final = {
    "payment": "It has no field on the operator's page. Saving the methods under"
    " **Settings → Payment** sets it to `none`.",
    "awaits_opening": "It has no field on the operator's page.",
    "version": "It has no field on the operator's page.",
}

LABELS: Final = {
    setting: (page, labels.split(" | "))
    for page, settings in PAGES.items()
    for setting, labels in settings.items()
}


def describe_place(setting: str) -> str:
    if setting in WITHOUT_FIELD:
        return WITHOUT_FIELD[setting]
    assert setting in LABELS, f"Add {setting} to tests/reference/setting_labels.py."
    page, (first, *others) = LABELS[setting]
    labels = [f"**Settings → {page} → {first}**", *(f"**{each}**" for each in others)]
    return f"On the operator's page: {', '.join(labels)}."
