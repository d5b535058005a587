# ruff: noqa: RUF001 (some examples are about look-alike digits and letters)
"""Examples for the rules that exist both in Python and in JavaScript.

``tests/test_shared_rules.py`` runs them in Python, and its namesake in ``browser/``
runs them in Chromium. Other rules are compared on generated cases: the texts of
invoices in ``test_invoice_texts.py``, refunds in ``test_invoices.py``, and placeholder
images and the symbols of all currencies in ``test_server_pages.py``.
"""

import re
from collections.abc import Callable
from functools import cache
from typing import Any, Final, NamedTuple

import msgspec

from cartnet.base import i18n
from cartnet.base.arithmetic import normalise_percent
from cartnet.base.categories import category_path
from cartnet.base.currencies import Currency
from cartnet.base.limits import STOCK_MAX
from cartnet.base.resources import resource
from cartnet.importer.fields.cells import money
from cartnet.importer.products.values.net_contents import find_net_content
from cartnet.shop.api.field_types import Email, is_valid
from cartnet.shop.catalogue import gtin
from cartnet.shop.catalogue.commands import StagedItem
from cartnet.shop.catalogue.fields import updated
from cartnet.shop.catalogue.sale_prices import DatedSale, Exclusion
from cartnet.shop.discounts.calls import Percent, normalise_code
from cartnet.shop.discounts.selection import Selection
from cartnet.shop.pricing.declines import Declined
from cartnet.shop.pricing.delivery_times import describe_delivery_time
from cartnet.shop.pricing.quote import quote
from cartnet.shop.pricing.results import Choice, ShippingOption
from cartnet.shop.settings.model import Settings
from cartnet.web.pages.catalogue import DisplayItem
from cartnet.web.pages.prices import list_price_note
from cartnet.web.pages.static_files import StaticFiles
from cartnet.web.pages.templates import Templates
from cartnet.web.pages.urls import item_url


class Rule(NamedTuple):
    """One rule's two implementations, and what both must return.

    :ivar script: a file below ``web_console/js``.
    :ivar javascript: a function that takes that module, followed by the arguments.
    :ivar examples: each is the arguments, followed by the result.
    :ivar is_localised: whether each example starts with the language to run it in.
    """

    python: Callable[..., object]
    script: str
    javascript: str
    examples: list[tuple[Any, ...]]
    is_localised: bool = False

    def cases(self) -> list[tuple[str, list[Any]]]:
        """Return the language and the arguments of each example."""
        if self.is_localised:
            return [(tag, arguments) for tag, *arguments, _ in self.examples]
        return [("en", arguments) for *arguments, _ in self.examples]

    def with_results(self, results: list[object]) -> list[tuple[Any, ...]]:
        """Return the examples with other results, for a readable comparison."""
        pairs = zip(self.examples, results, strict=True)
        return [(*example[:-1], result) for example, result in pairs]


def parse_price(text: str, decimals: int) -> int | None:
    """Parse a price as an import does, but refuse to round it, as a form does."""
    try:
        value = money.parse_number(text, decimals).value
        amount, rounded = money.to_minor_units(text, value, decimals, is_cents=False)
    except ValueError:
        return None
    return None if rounded else amount


def is_in_sale(sale: dict[str, Any], item: dict[str, Any]) -> bool:
    """Return whether a sale applies to an item. Both have the API's fields."""
    change = msgspec.convert(
        {"item": "A", "name": "Tea", "price": 100, **item}, StagedItem
    )
    names = ("categories", "groups", "items")
    excluded = Selection(*(sale.get(f"excluded_{name}", ()) for name in names))
    exclusions = (Exclusion(0, excluded),) if excluded.entry_count else ()
    dated = DatedSale("s", "10", 0, None, msgspec.convert(sale, Selection), exclusions)
    return dated.applies_to(updated(None, change, 1))


def display_item(**fields: object) -> DisplayItem:
    defaults = {"id": "A", "name": "Tea", "price": 100, "stock": 1}
    return msgspec.convert(defaults | fields, DisplayItem)


@cache
def templates() -> Templates:
    return Templates(StaticFiles(resource("web_console")))


def part_of_card(marker: str, **fields: object) -> list[str]:
    """Return the classes and the text of the element of a card that has ``marker``."""
    item = msgspec.json.encode(display_item(**fields))
    card = templates()._render_card(item, Currency("USD", 2), "en", lazy=False)
    pattern = rf'<(\w+)(?=[^>]*{marker}) class="([^"]*)"[^>]*>(.*?)</\1>'
    element = re.search(pattern, card)
    assert element is not None, card
    return [element[2], re.sub("<.*?>", "", element[3])]


def price_note(settings: dict[str, Any], items: list[dict[str, Any]]) -> str:
    shop = msgspec.convert({"currency": "USD", **settings}, Settings)
    return list_price_note(shop, [display_item(**item) for item in items])


def shipping(*methods: dict[str, Any], **settings: object) -> dict[str, Any]:
    """Return settings with these shipping methods, as ``get_shop`` sends them."""
    return {
        **dict.fromkeys(("tax", "shipping", "shipping_free_from")),
        "prices_include_tax": True,
        "tax_rates": [],
        "shipping_methods": [{"id": "a", "name": "Post", **each} for each in methods],
        **settings,
    }


def quoted_options(
    methods: list[dict[str, Any]], lines: list[tuple[dict[str, Any], int]], country: str
) -> tuple[ShippingOption, ...]:
    """Return the shipping options that a quote offers, or none if it is declined."""
    shop = msgspec.convert(shipping(*methods), Settings)
    items = [(display_item(**item), quantity) for item, quantity in lines]
    prices = quote(items, shop, Choice(country))
    return () if isinstance(prices, Declined) else prices.shipping.options


def quoted_surcharge(
    method: dict[str, Any], lines: list[tuple[dict[str, Any], int]]
) -> int | None:
    """Return what a quote adds to a method's price, or None if it omits the method."""
    options = quoted_options([method | {"countries": ["DE"]}], lines, "DE")
    return options[0].price - method["price"] if options else None


def quoted_deliveries(methods: list[dict[str, Any]], country: str) -> list[str]:
    return [option.id for option in quoted_options(methods, [({}, 1)], country)]


def delivery_time(option: dict[str, Any], is_unpaid: bool, date: str | None) -> str:
    fields = {"id": "a", "name": "Post", "price": 0, **option}
    return describe_delivery_time(
        msgspec.convert(fields, ShippingOption),
        awaits_transfer=is_unpaid,
        preorder_date=date,
    )


def days(fewest: int, most: int) -> dict[str, Any]:
    return {"min_days": fewest, "max_days": most}


LIVE_CARD: Final = """(module, selector, variants) => {
  const card = document.createElement("li");
  card.innerHTML = '<p class="item-price num"></p><span data-stock></span>' +
    '<div class="unit-price"></div>';
  module.showLiveValues(card, variants, {});
  const element = card.querySelector(selector);
  element.classList.remove("changed");
  return [element.className, element.textContent];
}"""
"""A script that draws a card's values, and returns an element's classes and text."""

GERMAN_RATES: Final = [{"country": "DE", "class": "standard", "rate": "19"}]

AT_CHECKOUT: Final = "Shipping is calculated at checkout."
CARD: Final = {"shipping_class": "Card"}
GLASS: Final = {"shipping_class": "Glass"}
SOFA: Final = {"shipping_class": "Bulky"}
LETTER: Final = {"price": 100, "only_classes": ["Card"]}
PARCEL: Final = {
    "price": 500,
    "free_from": 5000,
    "max_weight_grams": 10_000,
    "excluded_classes": ["Bulky"],
}
FREIGHT: Final = {"price": 4900, "required_classes": ["Bulky"]}
COURIER: Final = {
    "price": 0,
    "surcharges": [
        {"class": "Bulky", "amount": 3000},
        {"class": "Glass", "amount": 1000},
        {"class": "Glass", "amount": 200, "per_unit": True},
    ],
}
PICKUP: Final = {"price": 0, "pickup": True}
BY_COUNTRY: Final = [
    {"id": "home", "price": 1, "countries": ["DE"]},
    {"id": "near", "price": 2, "countries": ["AT", "DE"]},
    {"id": "far", "price": 3, "countries": ["*"]},
]

RULES: Final = {
    "money": Rule(
        lambda amount, *currency: i18n.format_money(amount, Currency(*currency)),
        "lib/format.js",
        "(m, sum, currency, decimals) => m.formatMoney(sum, { currency, decimals })",
        [
            ("en", 123_450, "USD", 2, "$1,234.50"),
            ("en", -5, "CHF", 2, "−CHF\xa00.05"),
            ("en", 1234, "JPY", 0, "¥1,234"),
            ("en", 10**15 - 1, None, 4, "99,999,999,999.9999"),
            ("en-IN", 10**9, "INR", 2, "₹1,00,00,000.00"),
            ("de", 123_450, "EUR", 2, "1.234,50\xa0€"),
            ("es", 123_450, "EUR", 2, "1.234,50\xa0€"),
            ("fr", 123_450, "EUR", 2, "1\u202f234,50\xa0€"),
        ],
        is_localised=True,
    ),
    "percentage": Rule(
        i18n.format_percent,
        "lib/format.js",
        "(m, rate) => m.formatPercent(rate)",
        [("en", "0.0001", "0.0001\xa0%"), ("de", "8.875", "8,875\xa0%")],
        is_localised=True,
    ),
    "integer": Rule(
        i18n.format_number,
        "lib/format.js",
        "(m, number) => m.formatInteger(number)",
        [("en", 1000, "1,000"), ("es", 1000, "1.000"), ("ar-EG", 12, "12")],
        is_localised=True,
    ),
    "plural form": Rule(
        lambda n: i18n.ngettext("%(count)s day left", "%(count)s days left", n),
        "lib/i18n.js",
        '(m, n) => m.ngettext("%(count)s day left", "%(count)s days left", n)',
        [
            ("en", 0, "%(count)s days left"),
            ("en", 1, "%(count)s day left"),
            ("de", 0, "noch %(count)s Tage"),
            ("de", 1, "noch %(count)s Tag"),
            ("fr", 0, "il reste %(count)s jour"),
            ("fr", 2, "il reste %(count)s jours"),
        ],
        is_localised=True,
    ),
    "typed price": Rule(
        parse_price,
        "lib/input.js",
        "(m, text, decimals) => m.parseAmount(text, decimals)",
        [
            *[(text, 2, 859) for text in ("8.59", "8,59 €", "Fr. 8.59", "٨٫٥٩")],
            *[(text, 2, 127_900) for text in ("1.279", "1,279.00", "1'279.-")],
            *[(text, 2, 10_000_000) for text in ("1,00,000", "100 000")],
            *[(text, 2, 50) for text in ("0.500", ".5", "０．５")],
            *[(text, 2, None) for text in ("", "free", "1,2,3", "0,125", "-5", "5k")],
            ("1.279", 3, 1279),
            ("1.279", 0, 1279),
            ("1.5", 0, None),
        ],
    ),
    "typed percentage": Rule(
        lambda text: normalise_percent(text) if is_valid(text, Percent) else None,
        "lib/input.js",
        "(m, text) => m.parsePercent(text)",
        [
            ("8,10", "8.1"),
            ("08.875", "8.875"),
            ("100.00", "100"),
            ("0", "0"),
            *[(text, None) for text in ("", "8.12345", "-8", "8.", "1e1")],
        ],
    ),
    # The scripts also refuse a domain without a dot, which is usually a typo.
    "e-mail address": Rule(
        lambda text: is_valid(text, Email),
        "shop/accounts/credentials.js",
        '(m, text) => m.emailError(text) === ""',
        [
            ("ann+shop@example.org", True),
            ("zoë@straße.example", True),
            (f"{'a' * 64}@{'b' * 185}.org", True),
            (f"{'a' * 65}@example.org", False),
            (f"a@{'b' * 186}.org", False),
            *[(f"a{sign}n@example.org", False) for sign in ' \xa0\x7f@<>,;:"()[]\\'],
        ],
    ),
    "discount code": Rule(
        normalise_code,
        "operator/settings/discount_dialogs.js",
        "(m, code) => m.normaliseCode(code)",
        [
            (" welcome10 ", "WELCOME10"),
            ("ｓａｌｅ", "SALE"),
            ("cafe\u0301", "CAFÉ"),
            ("spaß", "SPASS"),
            ("SPAẞ", "SPASS"),
            ("İndirim", "İNDIRIM"),
        ],
    ),
    "category": Rule(
        category_path,
        "operator/items/item_fields.js",
        "(m, text) => m.categoryPath(text)",
        [
            ("Garden  >  Chairs", "Garden > Chairs"),
            ("Garden > > Chairs >", "Garden > Chairs"),
            ("> Garden", "Garden"),
            ("USB->HDMI", "USB->HDMI"),
        ],
    ),
    "items of a sale": Rule(
        is_in_sale,
        "operator/arranging/category_moves.js",
        """(m, sale, item) =>
          m.appliesTo(sale, { id: "A", name: "Tea", price: 100, ...item })""",
        [
            ({}, {}, True),
            ({"categories": ["Home"]}, {}, False),
            ({"categories": ["Home"]}, {"category": "Home  >  Pots"}, True),
            ({"categories": ["Home"]}, {"category": "Homeware"}, False),
            ({"categories": ["Home > Pots"]}, {"category": "Home"}, False),
            ({"categories": ["Home"]}, {"extra_categories": ["X", "Home > Y"]}, True),
            ({"categories": ["Home"], "items": ["A"]}, {}, True),
            ({"groups": ["Tea"]}, {"group": "Tea"}, True),
            ({"groups": ["Tea"]}, {}, False),
            ({"exclude_reduced": True}, {"compare_at_price": 101}, False),
            ({"exclude_reduced": True}, {"compare_at_price": 100}, True),
            ({"excluded_categories": ["Home"]}, {"category": "Home > Pots"}, False),
            ({"excluded_categories": ["Home"]}, {"category": "Garden"}, True),
            ({"items": ["A"], "excluded_groups": ["Tea"]}, {"group": "Tea"}, False),
            ({"excluded_items": ["A"]}, {}, False),
        ],
    ),
    "check digit": Rule(
        gtin.is_valid,
        "operator/items/item_fields.js",
        "(m, text) => m.isValidGtin(text)",
        [
            *[(each, True) for each in ("96385074", "036000291452", "4006381333931")],
            *[(each, False) for each in ("96385075", "4006381333913", "0000000", "")],
            ("10614141000415", True),
        ],
    ),
    "address of an item": Rule(
        item_url,
        "shop/router.js",
        "(m, id) => m.itemUrl(id)",
        [
            ("CH 1042/b", "/items/CH%201042%2Fb"),
            ("é?#%+", "/items/%C3%A9%3F%23%25%2B"),
            (".", "/items/.%20"),
            ("..", "/items/..%20"),
            ("...", "/items/..."),
        ],
    ),
    "price on a card": Rule(
        lambda price, highest, regular: part_of_card(
            "item-price", price=price, price_max=highest, compare_at_price=regular
        ),
        "shop/items/live_values.js",
        f"""(m, price, highest, regular) => ({LIVE_CARD})(m, ".item-price", [
          {{ price, compare_at_price: regular, stock: 1 }},
          {{ price: highest, stock: 1 }},
        ])""",
        [
            (500, 500, None, ["item-price num", "$5.00"]),
            (500, 500, 500, ["item-price num", "$5.00"]),
            (500, 700, None, ["item-price num", "from $5.00"]),
            (
                *(500, 700, 900),
                ["item-price num on-sale", "Sale price from $5.00 Regular price $9.00"],
            ),
            (
                *(500, 500, 900),
                ["item-price num on-sale", "Sale price $5.00 Regular price $9.00"],
            ),
            (10**7, 10**7, None, ["item-price num", "$100,000.00"]),
            (10**8, 10**8, None, ["item-price num long", "$1,000,000.00"]),
            (10**11, 10**11, None, ["item-price num long", "$1,000,000,000.00"]),
            (10**12, 10**12, None, ["item-price num longest", "$10,000,000,000.00"]),
        ],
    ),
    "prior price on a card": Rule(
        lambda prior: part_of_card(
            "item-price", price=500, compare_at_price=900, prior_price=prior
        ),
        "shop/items/live_values.js",
        f"""(m, prior_price) => ({LIVE_CARD})(m, ".item-price", [
          {{ price: 500, compare_at_price: 900, prior_price, stock: 1 }},
        ])""",
        [
            *[(prior, ["item-price num", "$5.00"]) for prior in (0, 400, 500)],
            (
                700,
                [
                    "item-price num on-sale",
                    "Sale price $5.00 30-day low: $7.00",
                ],
            ),
        ],
    ),
    "net content in options": Rule(
        find_net_content,
        "operator/products/net_content_offer.js",
        "(m, title, values) => m.findNetContent(title, values)",
        [
            ("Coffee", ["250 g"], "250 g"),
            ("Coffee No. 5", ["Whole bean", "250gr."], "250 g"),
            ("Coffee", ["1kg"], "1 kg"),
            ("Coffee", ["1.000 g"], "1000 g"),
            ("Coffee", ["0,250\xa0KG"], "0.25 kg"),
            ("Oil", ["0,5 l"], "0.5 l"),
            ("Oil", ["1.5L"], "1.5 l"),
            ("Oil", ["1 L"], "1 l"),
            ("Wine", ["75 cl"], "750 ml"),
            ("Beer", ["6 x 330 ml"], "1980 ml"),
            ("Beer", ["3×0,33l"], "0.99 l"),
            ("Pellets", ["1.000 kg"], None),
            ("Beer", ["330 ml", "6"], None),
            ("Beer", ["330 ml", "Sixpack"], None),
            ("Beer 6 x", ["330 ml"], None),
            ("Tea", ["50 g", "100 g"], None),
            ("Dog food", ["5-10 kg"], None),
            ("Cheese", ["ca. 200 g"], None),
            ("Phone", ["5G"], None),
            ("Jeans", ["32L"], None),
            ("Cable", ["2 m"], None),
            ("Tea", ["0 g"], None),
            ("Tea", ["250"], None),
            ("Tea", [], None),
        ],
    ),
    "unit price on a card": Rule(
        lambda price, content: part_of_card(
            "unit-price", price=price, net_content=content
        )[1],
        "shop/items/live_values.js",
        f"""(m, price, net_content) =>
          ({LIVE_CARD})(m, ".unit-price", [{{ price, net_content, stock: 1 }}])[1]""",
        [
            (498, None, ""),
            (249, "500 g", "500\xa0g $4.98 per kg"),
            (999, "0.750 l", "0.75\xa0l $13.32 per litre"),
            (100, "1500 ml", "1,500\xa0ml $0.67 per litre"),
            (201, "2 m", "2\xa0m $1.01 per metre"),
            (7, "0.56 m2", "0.56\xa0m² $0.13 per m²"),  # Floats make it 12.4999...
            (1, "0.000001 m3", "0.000001\xa0m³ $10,000.00 per m³"),
            (500, "1 pcs", "1 piece $5.00 per piece"),
            (399, "1000 pcs", "1,000 pieces"),
            (10**15, "1 g", "1\xa0g"),
        ],
    ),
    "stock on a card": Rule(
        lambda stock: part_of_card("data-stock", stock=stock),
        "shop/items/live_values.js",
        f'(m, stock) => ({LIVE_CARD})(m, "[data-stock]", [{{ price: 1, stock }}])',
        [
            (0, ["badge dot bad", "Sold out"]),
            (5, ["badge dot warn", "Only 5 left"]),
            (STOCK_MAX, ["badge dot ok", "In stock"]),
        ],
    ),
    # A cart mentions shipping only if its total does not include it yet.
    "note on tax and shipping": Rule(
        price_note,
        "shop/cart/price_notes.js",
        """(m, settings, items) =>
          m.cartPriceNote(settings, items.map((item) => ({ item, quantity: 1 })))""",
        [
            (shipping(), [{}], ""),
            (shipping(tax="19"), [{}], "Tax included."),
            (shipping(tax="19"), [{"tax": "0"}], ""),
            (shipping(tax_rates=GERMAN_RATES), [{}], "Tax included."),
            (shipping({"price": 0}), [{}], "Free shipping."),
            (shipping({"price": 0, "pickup": True}), [{}], "Pickup only."),
            (shipping({"price": 500}), [{"requires_shipping": False}], ""),
            (
                shipping({"price": 500, "free_from": 5000}),
                [{}],
                "Shipping $5.00, free from $50.00.",
            ),
            (
                shipping(tax="19", prices_include_tax=False, shipping=500),
                [{}],
                "Tax is added at checkout. Shipping $5.00.",
            ),
            (
                shipping({"price": 1}, {"price": 2}, prices_include_tax=False),
                [{"tax": "7"}],
                "Tax and shipping are calculated at checkout.",
            ),
            (shipping(LETTER, PARCEL), [CARD], AT_CHECKOUT),
            (shipping(LETTER, PARCEL), [{}], "Shipping $5.00, free from $50.00."),
            (shipping(LETTER, PARCEL, FREIGHT), [SOFA], "Shipping $49.00."),
            (shipping(PARCEL), [SOFA], "This cannot be shipped."),
            (shipping(PARCEL, PICKUP), [SOFA], "Pickup only."),
            (shipping(PARCEL, PICKUP), [{"weight_grams": 10_001}], "Pickup only."),
            (
                shipping(PARCEL, PICKUP | {"max_weight_grams": 9}),
                [SOFA | {"weight_grams": 10}],
                "This cannot be shipped.",
            ),
            (shipping(COURIER), [{}], "Free shipping."),
            (shipping(COURIER), [SOFA], "Shipping $30.00."),
            (shipping(COURIER), [GLASS], AT_CHECKOUT),
            (shipping(COURIER | {"price": 1, "free_from": 9}), [SOFA], AT_CHECKOUT),
        ],
    ),
    "surcharge of a method that can carry a cart": Rule(
        quoted_surcharge,
        "lib/shipping_rules.js",
        """(m, method, pairs) => {
          const lines = pairs.map(([item, quantity]) => ({ item, quantity }));
          return m.canCarry(method, lines) ? m.surchargeFor(method, lines) : null;
        }""",
        [
            (LETTER, [(CARD, 3)], 0),
            (LETTER, [(CARD, 1), ({}, 1)], None),
            (LETTER, [(CARD, 1), ({"requires_shipping": False}, 1)], 0),
            (LETTER, [({"shipping_class": "card"}, 1)], None),
            (PARCEL, [(CARD, 1), (SOFA, 1)], None),
            (PARCEL, [({"weight_grams": 5000}, 2)], 0),
            (PARCEL, [({"weight_grams": 5000}, 2), ({"weight_grams": 1}, 1)], None),
            (FREIGHT, [(CARD, 1), (SOFA, 1)], 0),
            (FREIGHT, [(CARD, 1), (SOFA | {"requires_shipping": False}, 1)], None),
            (COURIER, [(SOFA, 2), (SOFA, 1)], 3000),
            (COURIER, [(GLASS, 3)], 1000 + 3 * 200),
            (COURIER, [(GLASS, 2), (SOFA, 1), (GLASS, 1)], 3000 + 3 * 200),
        ],
    ),
    "deliveries to a country": Rule(
        quoted_deliveries,
        "lib/shipping_rules.js",
        "(m, methods, country) => m.deliveriesTo(methods, country).map(({ id }) => id)",
        [
            (BY_COUNTRY, "DE", ["home", "near"]),
            (BY_COUNTRY, "AT", ["near"]),
            (BY_COUNTRY, "FR", ["far"]),
            (BY_COUNTRY[:2], "FR", []),
        ],
    ),
    "delivery time": Rule(
        delivery_time,
        "lib/delivery_times.js",
        """(m, option, awaitsTransfer, preorderDate) =>
          m.describeDeliveryTime(option, { awaitsTransfer, preorderDate })""",
        [
            ("en", {}, True, None, ""),
            ("en", days(1, 1), False, None, "Delivery in 1 working day"),
            ("en", days(1, 2), False, None, "Delivery in 1–2 working days"),
            ("de", days(3, 3), False, None, "Lieferung in 3 Werktagen"),
            (
                *("en", days(2, 4), True, None),
                "Delivery in 2–4 working days after you send the payment",
            ),
            (
                *("en", days(2, 4), True, "2031-03-05"),
                "Delivery in 2–4 working days from March 5, 2031",
            ),
            ("de", days(1, 1) | PICKUP, False, None, "Abholbereit in 1 Werktag"),
            (
                *("en", days(1, 1) | PICKUP, True, None),
                "Ready to collect in 1 working day after you send the payment",
            ),
            (
                *("en", days(2, 2) | PICKUP, False, "2031-03-05"),
                "Ready to collect in 2 working days from March 5, 2031",
            ),
        ],
        is_localised=True,
    ),
}
"""The rules by name. Prices are in US dollars unless an example names a currency."""
