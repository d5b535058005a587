"""Sample items, settings and an address for quotes."""

from cartnet.shop.catalogue.results import Item
from cartnet.shop.settings.entries import ShippingMethod, TaxRate
from cartnet.shop.settings.model import Settings

LAMP = Item("lamp", "Lamp", 10_810, 9, weight_grams=1_000)
BOOK = Item("book", "Book", 2_000, 9, tax_class="reduced")

SHOP = Settings(
    tax_rates=(
        TaxRate(country="DE", tax_class="standard", rate="19"),
        TaxRate(country="DE", tax_class="reduced", rate="7"),
        TaxRate(country="ES", tax_class="standard", rate="21"),
        TaxRate(country="ES", tax_class="reduced", rate="4"),
        TaxRate(country="ES", region="GC", tax_class="standard", rate="0"),
        TaxRate(country="DK", tax_class="standard", rate="25"),
    ),
    shipping_methods=(
        ShippingMethod("parcel", "Parcel", 590, ("DE",), max_weight_grams=3_000),
        ShippingMethod("letter", "Letter", 190, ("DE",), max_weight_grams=1_000),
        ShippingMethod("world", "Abroad", 1_990, ("*",), free_from=50_000),
        ShippingMethod("shop", "Pickup", 0, pickup=True),
    ),
)

ADDRESS = {
    "name": "Ada",
    "line1": "Weg 1",
    "postcode": "10115",
    "city": "Berlin",
    "country": "de",
}
