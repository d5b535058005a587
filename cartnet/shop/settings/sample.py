"""The settings that ``cartnet sample --shop`` saves.

Nothing else records that they are samples. The setup guide recognises them by their
values, so each is one that no real shop would choose.
"""

from typing import Final

from cartnet.shop.settings.entries import (
    OTHER_COUNTRIES,
    STANDARD_CLASS,
    PaymentMethod,
    ShippingMethod,
    TaxRate,
)

SAMPLE_CURRENCY: Final = "EUR"

SAMPLE_BRAND: Final = {"name": "Alder & Clay", "accent": "#2f5d4c"}

SAMPLE_PAYMENT_METHODS: Final = (
    PaymentMethod("on_delivery", "Pay on delivery (sample)"),
)

SAMPLE_SETTINGS: Final = {
    "shipping_methods": (
        ShippingMethod("delivery", "Delivery (sample)", 490, (OTHER_COUNTRIES,)),
        ShippingMethod("pickup", "Pickup (sample)", 0, pickup=True),
    ),
    "tax_rates": (TaxRate(country="DE", tax_class=STANDARD_CLASS, rate="10"),),
    "payment_methods": SAMPLE_PAYMENT_METHODS,
}
