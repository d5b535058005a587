"""A small clothes shop with photos, filters and swatches."""

import io
from typing import Final

from PIL import Image

from tests.browser.browsers import ShopHelper
from tests.browser.shops import GERMANY, change_settings
from tests.system.conditions import eventually
from tests.system.picture_client import upload

COLOURS: Final = {"Navy": "#1e3a6e", "Sand": "#d8c8a8"}
PRICES: Final = {"S": 4900, "M": 5900}
PRODUCTS: Final = ("Blouse", "Cardigan", "Coat", "Shirt")


def _photo(shop: ShopHelper, colour: str) -> str:
    picture = io.BytesIO()
    Image.new("RGB", (300, 400), colour).save(picture, "PNG")
    return upload(shop.cluster, shop.operator.session, picture.getvalue())


def set_up_clothes(shop: ShopHelper) -> str:
    """Fill the shop, and return the name of every product's second photo."""
    settings = {
        "filter_options": ["Size", "Colour"],
        "swatches": [{"value": name, "colour": rgb} for name, rgb in COLOURS.items()],
        "menu": [{"label": "Women", "path": "/categories/Women"}],
        "picture_shape": "portrait",
    }
    change_settings(shop, {**GERMANY, **settings})
    second = _photo(shop, "white")
    for colour, rgb in COLOURS.items():
        pictures = [_photo(shop, rgb), second]
        for name in PRODUCTS:
            for size, price in PRICES.items():
                shop.put_item(
                    f"{name}-{size}-{colour}",
                    name,
                    price,
                    group=name,
                    category="Women > Tops",
                    options={"Size": size, "Colour": colour},
                    pictures=pictures,
                    description="Washed linen.\n\n" * 30,
                )
    last = {"text": "Shirt", "options": ["Size:M", "Colour:Sand"]}
    eventually(lambda: shop.operator.call("find_items", last)["items"], "the index")
    return second
