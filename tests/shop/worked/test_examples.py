"""Orders and refunds whose figures were worked out from the manual, not by the code.

The comments show the arithmetic, in minor units. If an example fails, check it against
the manual; never copy the new result into it.
"""

import csv
import io
from dataclasses import dataclass, field
from decimal import Decimal
from typing import Any
from zoneinfo import ZoneInfo

import msgspec
import pytest

from cartnet.shop.notifications.mails.customer_mail import customer_mail
from cartnet.shop.orders.results import Order
from cartnet.web.files.order_rows import OrderCsvFormat
from tests.shop.market import Market

pytestmark = pytest.mark.standard

PICKUP = {"id": "pickup", "name": "Pickup", "price": 0, "pickup": True}
GERMANY = {
    "currency": "EUR",
    "tax_rates": [
        {"country": "DE", "class": "standard", "rate": "19"},
        {"country": "DE", "class": "reduced", "rate": "7"},
        {"country": "AT", "class": "standard", "rate": "20"},
    ],
    "shipping_methods": [
        {"id": "de", "name": "Parcel", "countries": ["DE"], "price": 590}
        | {"free_from": 5000},
        {"id": "world", "name": "Abroad", "countries": ["*"], "price": 1990},
        PICKUP,
    ],
}
NEW_YORK = {
    "currency": "USD",
    "prices_include_tax": False,
    "tax_rates": [{"country": "US", "region": "NY", "rate": "8.875"}],
    "shipping_methods": [
        {"id": "us", "name": "Ground", "countries": ["US"], "price": 590},
        PICKUP,
    ],
}
JAPAN = {
    "currency": "JPY",
    "tax_rates": [
        {"country": "JP", "class": "standard", "rate": "10"},
        {"country": "JP", "class": "reduced", "rate": "8"},
    ],
    "shipping_methods": [
        {"id": "jp", "name": "Parcel", "countries": ["JP"], "price": 800}
    ],
}

ITEM_FIELDS: dict[str, dict[str, Any]] = {
    "book": {"tax_class": "reduced"},
    "tea": {"tax_class": "reduced"},
    "wine": {"tax": "13"},
    "course": {"requires_shipping": False},
}
"""All other items are shipped, and have the standard class."""


def deliver_to(country, city, postcode, **region):
    place = {"country": country, "city": city, "postcode": postcode, **region}
    return {"address": {"name": "Ada", "line1": "Main Street 1", **place}}


TO_BERLIN = deliver_to("DE", "Berlin", "10115")
TO_VIENNA = deliver_to("AT", "Wien", "1010")
TO_ZURICH = deliver_to("CH", "Zürich", "8001")
TO_MANHATTAN = deliver_to("US", "New York", "10004", region="NY")
TO_PORTLAND = deliver_to("US", "Portland", "97201", region="OR")
TO_TOKYO = deliver_to("JP", "千代田区", "100-0001", region="東京都")
COLLECT = {"shipping_method": "pickup"}

Taxes = dict[str, tuple[int, int]]
"""The net amount and the tax at each rate, highest rate first."""

CANCEL = None
"""In place of a refund's arguments: cancel the order, which refunds the remainder."""


def units(**quantities):
    return {"lines": [{"item": item, "quantity": n} for item, n in quantities.items()]}


@dataclass(frozen=True, kw_only=True)
class Example:
    """An order and its refunds, which together return the whole total.

    :ivar lines: Each item's quantity, price, share of the discount and amount paid.
    :ivar refunds: Each refund's arguments, amount and taxes.
    """

    shop: dict[str, Any]
    choices: dict[str, Any]
    code: dict[str, Any] = field(default_factory=dict)
    lines: dict[str, tuple[int, int, int, int]]
    shipping: int | None
    taxes: Taxes
    total: int
    refunds: list[tuple[dict[str, Any] | None, int, Taxes]]

    @property
    def subtotal(self):
        return sum(quantity * price for quantity, price, _, _ in self.lines.values())

    @property
    def discount(self):
        return sum(discount for _, _, discount, _ in self.lines.values())

    @property
    def tax(self):
        return sum(tax for _, tax in self.taxes.values())

    def decimal(self, amount):
        return str(Decimal(amount).scaleb(0 if self.shop is JAPAN else -2))

    def money(self, amount):
        symbol = {"EUR": "€", "USD": "$", "JPY": "¥"}[self.shop["currency"]]
        return f"{symbol}{Decimal(self.decimal(amount)):,}"


EXAMPLES = {
    "shipping is taxed like the book": Example(
        shop=GERMANY,
        choices=TO_BERLIN,
        lines={"book": (1, 2000, 0, 2000)},
        shipping=590,
        taxes={"7": (2421, 169)},  # 2590 * 7/107 = 169.44
        total=2590,
        refunds=[
            (units(book=1), 2000, {"7": (1869, 131)}),  # 169 * 2000/2590 = 130.502
            ({"shipping": True}, 590, {"7": (552, 38)}),
        ],
    ),
    "shipping is split between two rates": Example(
        shop=GERMANY,
        choices=TO_BERLIN,
        lines={"book": (1, 2000, 0, 2000), "mug": (2, 1190, 0, 2380)},
        shipping=590,  # 590 * 2380/4380 = 320.59, so 321 at 19 % and 269 at 7 %
        # 2701 * 19/119 = 431.25 and 2269 * 7/107 = 148.44
        taxes={"19": (2270, 431), "7": (2121, 148)},
        total=4970,
        refunds=[
            (units(mug=1), 1190, {"19": (1000, 190)}),  # 431 * 1190/2701 = 189.89
            # 431 * 1511/2701 = 241.11, less 190; 148 * 269/2269 = 17.55
            ({"shipping": True}, 590, {"19": (270, 51), "7": (251, 18)}),
            (units(mug=1, book=1), 3190, {"19": (1000, 190), "7": (1870, 130)}),
        ],
    ),
    "shipping has a fixed class": Example(
        shop=GERMANY | {"shipping_tax": "standard"},
        choices=TO_BERLIN,
        lines={"book": (1, 2000, 0, 2000)},
        shipping=590,
        # 590 * 19/119 = 94.20 and 2000 * 7/107 = 130.84
        taxes={"19": (496, 94), "7": (1869, 131)},
        total=2590,
        refunds=[
            ({"shipping": 200}, 200, {"19": (168, 32)}),  # 94 * 200/590 = 31.86
            (CANCEL, 2390, {"19": (328, 62), "7": (1869, 131)}),
        ],
    ),
    "percent code loses the free shipping": Example(
        shop=GERMANY,
        choices=TO_BERLIN,
        code={"percent": "15"},  # 5584 * 15/100 = 837.6, which leaves 4746
        # 838 * 1999/5584 = 299.99 and 838 * 3585/5584 = 538.01
        lines={"book": (1, 1999, 300, 1699), "mug": (3, 1195, 538, 3047)},
        shipping=590,  # 590 * 3047/4746 = 378.79, so 379 at 19 % and 211 at 7 %
        # 3426 * 19/119 = 547.01 and 1910 * 7/107 = 124.95
        taxes={"19": (2879, 547), "7": (1785, 125)},
        total=5336,
        refunds=[
            # Thirds of 3047 are 1015.67 and 2031.33.
            # 547/3426 of 1016, 2031 and 3047 is 162.22, 324.27 and 486.49.
            (units(mug=1), 1016, {"19": (854, 162)}),
            (units(mug=1), 1015, {"19": (853, 162)}),
            (units(mug=1), 1016, {"19": (854, 162)}),
            (CANCEL, 2289, {"19": (318, 61), "7": (1785, 125)}),
        ],
    ),
    "odd cent of an amount code goes to the largest remainder": Example(
        shop=GERMANY,
        choices=TO_BERLIN,
        code={"amount": 500},  # a tenth of each line: 222.3, 123.4 and 154.3
        lines={
            "book": (1, 2223, 222, 2001),
            "mug": (1, 1234, 124, 1110),
            "pot": (1, 1543, 154, 1389),
        },
        shipping=590,  # 590 * 2499/4500 = 327.65, so 328 at 19 % and 262 at 7 %
        # 2827 * 19/119 = 451.37 and 2263 * 7/107 = 148.05
        taxes={"19": (2376, 451), "7": (2115, 148)},
        total=5090,
        refunds=[
            # 1000 * 2827/5090 = 555.40; 451 * 555/2827 = 88.54; 148 * 445/2263 = 29.10
            ({"amount": 1000}, 1000, {"19": (466, 89), "7": (416, 29)}),
            (CANCEL, 4090, {"19": (1910, 362), "7": (1699, 119)}),
        ],
    ),
    "amount code exceeds the items": Example(
        shop=GERMANY,
        choices=TO_BERLIN,
        code={"amount": 5000},
        lines={"mug": (1, 1190, 1190, 0)},
        shipping=590,
        taxes={"19": (496, 94)},  # 590 * 19/119 = 94.20
        total=590,
        refunds=[(units(mug=1) | {"shipping": True}, 590, {"19": (496, 94)})],
    ),
    "free shipping code, and a refund that an earlier one reduces": Example(
        shop=GERMANY,
        choices=TO_BERLIN,
        code={"free_shipping": True},
        lines={"book": (1, 2000, 0, 2000)},
        shipping=0,
        taxes={"7": (1869, 131)},  # 2000 * 7/107 = 130.84
        total=2000,
        refunds=[
            ({"amount": 500}, 500, {"7": (467, 33)}),  # 131 * 500/2000 = 32.75
            (units(book=1), 1500, {"7": (1402, 98)}),
        ],
    ),
    "shipping is free at exactly the threshold": Example(
        shop=GERMANY,
        choices=TO_BERLIN,
        lines={"pot": (2, 2500, 0, 5000)},
        shipping=0,
        taxes={"19": (4202, 798)},  # 5000 * 19/119 = 798.32
        total=5000,
        refunds=[(units(pot=1), 2500, {"19": (2101, 399)})] * 2,
    ),
    "pickup of three units for 10.00": Example(
        shop=GERMANY,
        choices=COLLECT,
        code={"amount": 200},
        lines={"mug": (3, 400, 200, 1000)},
        shipping=0,
        taxes={"19": (840, 160)},  # 1000 * 19/119 = 159.66
        total=1000,
        refunds=[
            # 160/1000 of 333 and 667 is 53.28 and 106.72.
            (units(mug=1), 333, {"19": (280, 53)}),
            (units(mug=1), 334, {"19": (280, 54)}),
            (units(mug=1), 333, {"19": (280, 53)}),
        ],
    ),
    "a service bears no share of the shipping": Example(
        shop=GERMANY,
        choices=TO_BERLIN,
        lines={"book": (1, 2000, 0, 2000), "course": (1, 2380, 0, 2380)},
        shipping=590,
        # 2380 * 19/119 = 380 and 2590 * 7/107 = 169.44
        taxes={"19": (2000, 380), "7": (2421, 169)},
        total=4970,
        refunds=[
            (units(course=1), 2380, {"19": (2000, 380)}),
            (CANCEL, 2590, {"7": (2421, 169)}),
        ],
    ),
    "services only, with exact halves": Example(
        shop=GERMANY,
        choices=TO_VIENNA,
        code={"percent": "12.5"},  # 1732/8 = 216.5
        lines={"course": (2, 866, 217, 1515)},
        shipping=None,
        taxes={"20": (1262, 253)},  # 1515 * 20/120 = 252.5
        total=1515,
        refunds=[
            # 1515/2 = 757.5; 253 * 758/1515 = 126.58
            (units(course=1), 758, {"20": (631, 127)}),
            (units(course=1), 757, {"20": (631, 126)}),
        ],
    ),
    "class without a rate, and an item with its own": Example(
        shop=GERMANY,
        choices=TO_VIENNA,
        lines={"book": (1, 2000, 0, 2000), "wine": (1, 1130, 0, 1130)},
        shipping=1990,  # 1990 * 2000/3130 = 1271.57, so 1272 at 20 % and 718 at 13 %
        # 3272 * 20/120 = 545.33 and 1848 * 13/113 = 212.60
        taxes={"20": (2727, 545), "13": (1635, 213)},
        total=5120,
        refunds=[
            (units(wine=1), 1130, {"13": (1000, 130)}),  # 213 * 1130/1848 = 130.24
            (CANCEL, 3990, {"20": (2727, 545), "13": (635, 83)}),
        ],
    ),
    "export keeps the prices and has no tax": Example(
        shop=GERMANY,
        choices=TO_ZURICH,
        lines={"book": (1, 2000, 0, 2000), "wine": (1, 1130, 0, 1130)},
        shipping=1990,
        taxes={},
        total=5120,
        refunds=[(units(wine=1), 1130, {}), (CANCEL, 3990, {})],
    ),
    "tax on top": Example(
        shop=NEW_YORK,
        choices=TO_MANHATTAN,
        lines={"book": (1, 2000, 0, 2178)},  # 230 * 2000/2590 = 177.61
        shipping=590,
        taxes={"8.875": (2590, 230)},  # 2590 * 8.875/100 = 229.86
        total=2820,
        refunds=[
            (units(book=1), 2178, {"8.875": (2000, 178)}),
            ({"shipping": True}, 642, {"8.875": (590, 52)}),
        ],
    ),
    "tax on top of a percent code": Example(
        shop=NEW_YORK,
        choices=TO_MANHATTAN,
        code={"percent": "10"},  # 7247/10 = 724.7, in shares of 125.05 and 599.95
        # 631/7112 of 1125, 5397 and 590 is 99.81, 478.84 and 52.35.
        lines={"cap": (1, 1250, 125, 1225), "shirt": (3, 1999, 600, 5876)},
        shipping=590,
        taxes={"8.875": (7112, 631)},  # 7112 * 8.875/100 = 631.19
        total=7743,
        refunds=[
            # Thirds of 5876 are 1958.67 and 3917.33.
            # 631/7743 of 1959, 3917 and 5876 is 159.64, 319.21 and 478.85.
            (units(shirt=1), 1959, {"8.875": (1799, 160)}),
            (units(shirt=1), 1958, {"8.875": (1799, 159)}),
            (units(shirt=1), 1959, {"8.875": (1799, 160)}),
            (CANCEL, 1867, {"8.875": (1715, 152)}),
        ],
    ),
    "pickup in New York, with an exact half on top": Example(
        shop=NEW_YORK,
        choices=COLLECT,
        lines={"mug": (3, 400, 0, 1307)},
        shipping=0,
        taxes={"8.875": (1200, 107)},  # 1200 * 8.875/100 = 106.5
        total=1307,
        refunds=[
            # 1307 * 2/3 = 871.33; 107 * 871/1307 = 71.31
            (units(mug=2), 871, {"8.875": (800, 71)}),
            (units(mug=1), 436, {"8.875": (400, 36)}),
        ],
    ),
    "another state is not taxed": Example(
        shop=NEW_YORK,
        choices=TO_PORTLAND,
        lines={"book": (1, 2000, 0, 2000)},
        shipping=590,
        taxes={},
        total=2590,
        refunds=[(units(book=1) | {"shipping": True}, 2590, {})],
    ),
    "yen": Example(
        shop=JAPAN,
        choices=TO_TOKYO,
        lines={"pot": (1, 3300, 0, 3300), "tea": (3, 540, 0, 1620)},
        shipping=800,  # 800 * 3300/4920 = 536.59, so 537 at 10 % and 263 at 8 %
        # 3837 * 10/110 = 348.82 and 1883 * 8/108 = 139.48
        taxes={"10": (3488, 349), "8": (1744, 139)},
        total=5720,
        refunds=[
            (units(tea=1), 540, {"8": (500, 40)}),  # 139 * 540/1883 = 39.86
            (CANCEL, 5180, {"10": (3488, 349), "8": (1244, 99)}),
        ],
    ),
}


@pytest.fixture
def market():
    market = Market()
    yield market
    market.stop()


@pytest.mark.parametrize("example", EXAMPLES.values(), ids=EXAMPLES)
def test_quote_order_mail_refunds_and_spreadsheet_show_the_figures(market, example):
    session, choices = fill_cart(market, example)

    check_prices(market.ask("quote", session, **choices), example)

    contact = {"email": "ada@example.org"}
    order = market.ask(
        "checkout", session, contact=contact, expected_total=example.total, **choices
    )
    check_prices(order, example)
    check_confirmation(mail_lines(market, order), example)

    for number, (arguments, amount, taxes) in enumerate(example.refunds):
        call = "cancel_order" if arguments is CANCEL else "refund_order"
        arguments = {"order": order["id"], "key": str(number), **(arguments or {})}
        order = market.ask(call, market.operator, **arguments)
        refund = order["refunds"][number]
        assert (refund["amount"], taxes_of(refund)) == (amount, taxes)
        promise = f"We will refund {example.money(amount)} to you."
        assert promise in mail_lines(market, order)

    check_prices(order, example)
    check_refunded_row(order, example)


def fill_cart(market, example):
    """Set up the shop, and return a customer's session and checkout arguments."""
    market.change_settings(**example.shop)
    session = market.log_in("s1", "ada")
    for item, (quantity, price, _, _) in example.lines.items():
        fields = {"name": item, "price": price, **ITEM_FIELDS.get(item, {})}
        market.ask("put_item", market.operator, item=item, stock=9, **fields)
        market.ask("add_to_cart", session, item=item, quantity=quantity)
    if not example.code:
        return session, example.choices
    market.ask("put_discount", market.operator, code="CODE", **example.code)
    return session, example.choices | {"discount_code": "CODE"}


def taxes_of(response):
    taxes = response.get("taxes", ())
    return {each["rate"]: (each["net"], each["tax"]) for each in taxes}


def check_prices(response, example):
    """Compare a quote or an order, which omits its default values, with the example."""
    lines = {
        line["item"]: (
            line["quantity"],
            line["price"],
            line.get("discount", 0),
            line.get("total", line["quantity"] * line["price"]),
        )
        for line in response["lines"]
    }
    assert lines == example.lines
    assert response.get("discount", 0) == example.discount
    assert response.get("shipping") == example.shipping
    assert taxes_of(response) == example.taxes
    assert response["total"] == example.total


def mail_lines(market, order):
    mail = customer_mail(market.settings, msgspec.convert(order, Order))
    return [line.strip() for line in mail.text.splitlines()]


def check_confirmation(lines, example):
    money = example.money
    tax = "Tax {}\xa0%" if example.shop is NEW_YORK else "Includes {}\xa0% tax"
    expected = {f"{money(example.total)}  Total"}
    for item, (quantity, price, _, _) in example.lines.items():
        expected.add(f"{money(quantity * price)}  {quantity} \xd7 {item}")
    for rate, (_, amount) in example.taxes.items():
        expected.add(f"{money(amount)}  {tax.format(rate)}")
    if example.discount:
        expected.add(f"\u2212{money(example.discount)}  Discount (CODE)")
    shipping = [line for line in lines if "  Shipping (" in line or "  Pickup" in line]
    amounts = {line for line in lines if line.startswith(tuple("\u2212€$¥"))}
    assert amounts - set(shipping) == expected
    assert [line.split("  ")[0] for line in shipping] == (
        [] if example.shipping is None else [money(example.shipping)]
    )


def check_refunded_row(order, example):
    """Check the spreadsheet's row of an order that has been refunded in full."""
    layout = OrderCsvFormat(",", ".", ZoneInfo("UTC"))
    data = layout.rows([msgspec.convert(order, Order)], with_header=True)
    (row,) = csv.DictReader(io.StringIO(data.decode("utf-8-sig")))
    amounts = {
        "Subtotal": example.subtotal,
        "Discount": example.discount,
        "Total": example.total,
        "Net": example.total - example.tax,
        "Refunded": example.total,
    }
    if example.shipping is not None:
        amounts["Shipping"] = example.shipping
    if example.taxes:
        amounts["Tax"] = amounts["Refunded tax"] = example.tax
    for number, (rate, (net, tax)) in enumerate(example.taxes.items(), 1):
        assert row[f"Rate {number}"] == rate
        amounts[f"Net {number}"] = amounts[f"Refunded net {number}"] = net
        amounts[f"Tax {number}"] = amounts[f"Refunded tax {number}"] = tax
    assert {column: row[column] for column in amounts} == {
        column: example.decimal(amount) for column, amount in amounts.items()
    }
