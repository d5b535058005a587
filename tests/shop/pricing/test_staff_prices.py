"""The inventory's decisions and quotes for orders that staff enter."""

import pytest
from msgspec.structs import replace

from cartnet.base.errors import ApiError
from cartnet.shop.catalogue.commands import PutItem
from cartnet.shop.checkout.commands import AllocateStock, RequestedLine
from cartnet.shop.discounts.commands import PutDiscount
from cartnet.shop.pricing.declines import Declined
from cartnet.shop.pricing.order_prices import quote_cart
from cartnet.shop.pricing.results import Choice, ShippingOption, StaffChoice, Tax
from cartnet.shop.settings import rules as settings
from cartnet.shop.settings.entries import ShippingMethod
from cartnet.shop.tax_table.commands import StagedRate, StageTaxRates, SwitchTaxTable
from tests.shop.sales import GERMANY, STOCK, Sales

SHOP = replace(GERMANY, country="DE")
HANDED_OVER = {"handed_over": "Handed over", "is_paid": True}


def choose(country="DE", code=None, payment=None, **changes):
    staff = replace(StaffChoice((), None, False, None, True), **changes)
    return Choice(country, None, None, code, payment, staff)


def quote(shop, units, choice):
    return shop.inventory.read(
        lambda tables: quote_cart(
            tables, 0, 0, units.items(), settings.saved(tables), choice
        )
    )


def decide(shop, units, choice):
    lines = tuple(RequestedLine(*line) for line in units.items())
    log = shop.inventory
    return log.do(AllocateStock("s", log.index, lines, None, 0, choice=choice))


def sell(shop, units, choice):
    """Allocate an order at the total of its quote."""
    quoted, sold = quote(shop, units, choice), decide(shop, units, choice)
    assert (sold.total, sold.shipping) == (quoted.total, quoted.shipping)
    assert [each.price for each in sold.lines] == [each.price for each in quoted.lines]
    return sold


@pytest.mark.parametrize(("includes_tax", "total"), [(True, 2000), (False, 2380)])
def test_changed_price_has_the_catalogues_basis_of_tax(includes_tax, total):
    shop = Sales(replace(SHOP, prices_include_tax=includes_tax))

    sold = sell(shop, {"book": 1, "mug": 2}, choose(prices=(0, 1000), **HANDED_OVER))

    assert ([line.price for line in sold.lines], sold.total) == ([0, 1000], total)
    assert sell(shop, {"mug": 1}, choose()).lines[0].price == 999


def test_code_for_unreduced_items_applies_on_top_of_a_changed_price():
    shop = Sales(SHOP)
    for item in ("book", "mug"):
        shop.inventory.do(
            PutItem(None, None, item, item, 1000, STOCK, compare_at_price=3000)
        )
    shop.inventory.do(PutDiscount(None, None, "TEN", "10", exclude_reduced=True))

    sold = sell(shop, {"book": 1, "mug": 1}, choose(code="TEN", prices=(None, 500)))

    assert [line.discount for line in sold.breakdown.lines] == [0, 50]


def test_only_staff_can_sell_a_hidden_item():
    shop = Sales(SHOP)
    shop.inventory.do(PutItem(None, None, "work", "Work", 100, 5, hidden=True))

    assert sell(shop, {"work": 2}, choose()).total == 790
    assert decide(shop, {"work": 1}, Choice("DE")).shortages[0].stock == 0
    assert quote(shop, {"work": 1}, Choice("DE")).lines == ()
    assert decide(shop, {"work": 4}, choose()).shortages[0].stock == 3


def test_quote_names_an_unknown_item():
    with pytest.raises(ApiError) as caught:
        quote(Sales(SHOP), {"gone": 1, "mug": 1}, choose(prices=(1, 2)))

    assert (caught.value.code, caught.value.details) == ("not_found", {"item": "gone"})


@pytest.mark.parametrize("country", [None, "NZ", "FR"])
def test_handed_over_order_is_taxed_at_the_shop(country):
    sold = sell(Sales(SHOP), {"mug": 1}, choose(country, **HANDED_OVER))

    terms = sold.breakdown
    assert (sold.total, terms.taxes) == (999, (Tax("19", 839, 160),))
    assert terms.shipping_method == ShippingOption(
        "handed over", "Handed over", 0, True
    )
    assert (terms.payment_method, terms.payment_seconds) == (None, 0)


def test_handed_over_order_uses_the_tax_table():
    shop = Sales(SHOP)
    rate = StagedRate("DE", None, ("*",), "standard", "5", True, "Home")
    shop.inventory.do(StageTaxRates("batch", (rate,)))
    shop.inventory.do(SwitchTaxTable(None, None, "batch", 1))

    sold = sell(shop, {"mug": 1}, choose(None, **HANDED_OVER))

    assert (sold.breakdown.tax_place, sold.tax) == ("Home", 48)


def test_shop_without_settings_records_the_handover():
    sold = decide(Sales(None), {"mug": 1}, choose(None, **HANDED_OVER))

    assert sold.breakdown.shipping_method.pickup


@pytest.mark.parametrize(
    ("changes", "cost"),
    [({"shipping_price": 300}, 300), ({"shipping_price": 0}, 0), (HANDED_OVER, 0)],
)
def test_staff_decide_the_final_shipping_cost(changes, cost):
    free = ShippingMethod("parcel", "Parcel", 590, ("DE",), free_from=1)
    shop = Sales(replace(SHOP, shipping_methods=(free,)))
    shop.inventory.do(PutDiscount(None, None, "SHIP", free_shipping=True))

    sold = sell(shop, {"mug": 1}, choose(code="SHIP", **changes))

    assert (sold.total, sold.breakdown.shipping_method.price) == (999 + cost, cost)
    assert (sold.breakdown.discount_code, shop.used("SHIP")) == (None, 0)


def test_shipping_price_needs_no_shipping_method():
    shop = Sales(replace(SHOP, shipping_methods=()))

    assert sell(shop, {"mug": 1}, choose(shipping_price=300)).total == 1299


@pytest.mark.parametrize(
    ("item", "choice", "reason"),
    [
        ("file", choose(shipping_price=1), "shipping_method_unavailable"),
        ("mug", choose("FR", shipping_price=1), "country_not_served"),
        ("mug", choose(handed_over="Handed over"), "payment_missing"),
        ("mug", choose(payment="stripe", is_mailed=False), "payment_needs_mail"),
    ],
)
def test_declined_order_takes_no_stock(item, choice, reason):
    shop = Sales(SHOP)
    shop.inventory.do(
        PutItem(None, None, "file", "File", 100, STOCK, requires_shipping=False)
    )

    assert decide(shop, {item: 1}, choice) == Declined(reason)
    assert shop.stock(item) == STOCK


@pytest.mark.parametrize(
    ("choice", "method"),
    [
        (choose(prices=(0,), handed_over="Handed over"), None),
        (choose(is_paid=True, is_mailed=False), None),
        (choose(is_mailed=False), "bank_transfer"),
        (choose(payment="stripe"), "stripe"),
    ],
)
def test_order_waits_only_for_a_payment_that_is_due(choice, method):
    terms = sell(Sales(SHOP), {"mug": 1}, choice).breakdown

    assert (terms.payment_method and terms.payment_method.id) == method
    assert bool(terms.payment_seconds) == bool(method)
