"""The kinds of order. Each function makes one, and returns its id."""

from tests.shop.order_table.shop import BUYER, REFERENCE

KINDS = {}

TEXT = "Anno 1905"
TWO_MUGS = {"lines": [{"item": "mug", "quantity": 2}]}


def kind(name):
    return lambda make: KINDS.setdefault(name, make)


@kind("plain")
def plain(shop):
    return shop.check_out("mug")


@kind("pre-order")
def preorder(shop):
    return shop.check_out("vase")


@kind("personal text")
def engraved(shop):
    return shop.check_out("ring", text=TEXT)


@kind("discounted by staff")
def discounted(shop):
    return shop.enter(TWO_MUGS | BUYER, discount_percent="10")


@kind("counter sale")
def counter_sale(shop):
    """It has a text, and no other personal data."""
    line = {"item": "ring", "quantity": 2, "texts": [{"text": TEXT, "quantity": 2}]}
    sale = {"paid": {"by": "cash"}, "handed_over": True, "expected_total": 4000}
    return shop.enter({"lines": [line]} | sale)


@kind("on invoice")
def on_invoice(shop):
    return shop.enter(TWO_MUGS | BUYER, invoice_days=7)


@kind("invoiced before shipping")
def invoiced(shop):
    """It is on invoice, and its payment term has started."""
    order = on_invoice(shop)
    shop.staff("issue_invoice", order=order)
    return order


@kind("copy")
def copy(shop):
    original = plain(shop)
    shop.make_shipped(original)
    return shop.enter(shop.staff("get_order_copy", order=original)["arguments"])


@kind("successor")
def successor(shop):
    """It replaces a cancelled order, and is paid at once if a transfer came late."""
    original = plain(shop)
    shop.staff("cancel_order", order=original)
    arguments = shop.staff("get_order_copy", order=original)["arguments"]
    if shop.method == "bank_transfer":
        paid = {"by": "transfer", "reference": REFERENCE}
        arguments |= {"paid": paid, "expected_total": 4500}
    return shop.enter(arguments)


@kind("swapped")
def swapped(shop):
    """Its two bowls were mugs, and were swapped one by one."""
    order = plain(shop)
    unit = {"item": "mug", "quantity": 1, "to": "bowl"}
    for _ in range(2):
        shop.staff("swap_items", order=order, swaps=[unit])
    return order


@kind("surcharged")
def surcharged(shop):
    """Its two sofas go by freight, which costs 8.00, and 6.00 for each sofa."""
    return shop.check_out("sofa")


@kind("swapped for bulky goods")
def swapped_for_sofas(shop):
    """It still goes by parcel, which would not accept its sofas in a checkout."""
    order = plain(shop)
    units = {"item": "mug", "quantity": 2, "to": "sofa"}
    shop.staff("swap_items", order=order, swaps=[units], any_shipping=True)
    return order


def exchange(shop):
    """Exchange one of two shipped mugs for a bowl."""
    original = plain(shop)
    shop.make_shipped(original)
    mug, bowl = ([{"item": item, "quantity": 1}] for item in ("mug", "bowl"))
    quote = shop.staff("quote_exchange", order=original, returned=mug, lines=bowl)
    free = shop.enter(quote["arguments"])
    return original, free


@kind("original of an exchange")
def exchanged(shop):
    return exchange(shop)[0]


@kind("free order of an exchange")
def free_order(shop):
    return exchange(shop)[1]
