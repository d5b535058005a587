"""WooCommerce exports of a roastery, whose grinds share each bag's stock."""

from cartnet.shop.catalogue.details import TextField
from tests.importer.files import csv_text

GRINDS = ("Whole beans", "Espresso", "Filter", "French press")
GRIND = TextField("Grind", required=True, choices=GRINDS)
WEIGHTS = ("250 g", "500 g", "1 kg")
TITLES = [
    *("ID", "Type", "SKU", "Name", "Published", "Regular price", "Stock", "In stock?"),
    "Parent",
    *(f"Attribute {n} {part}" for n in (1, 2, 3) for part in ("name", "value(s)")),
]


def product(sku, **attributes):
    cells = [
        c for name, values in attributes.items() for c in (name, ", ".join(values))
    ]
    return ["variable", sku, f"Coffee {sku}", "1", "", "", "1", "", *cells]


def variation(sku, stock="", **attributes):
    parent = sku.partition("-")[0]
    cells = [cell for pair in attributes.items() for cell in pair]
    name = f"Coffee {parent}"
    return ["variation", sku, name, "1", "9.00", stock, "1", parent, *cells]


def woocommerce(*rows):
    numbered = ([str(n), *row] for n, row in enumerate(rows, 70))
    padded = (row + [""] * (len(TITLES) - len(row)) for row in numbered)
    return csv_text([TITLES, *padded])


def roastery(coffees=1, stock="7", grinds=GRINDS):
    rows = []
    for n in range(coffees):
        rows.append(product(f"C{n}", Weight=WEIGHTS, Grind=grinds))
        rows += (
            variation(f"C{n}-{at}", stock, Weight=weight, Grind="")
            for at, weight in enumerate(WEIGHTS)
        )
    return woocommerce(*rows)


def fields(shop):
    return {item.id: item.text_field for item in shop.items.values()}
