"""Makes the files that the sweep uploads."""

import io
from collections.abc import Iterable

from PIL import Image


def table(titles: str, rows: Iterable[str]) -> bytes:
    return "\n".join([titles, *rows, ""]).encode()


def delivery(numbers: range) -> bytes:
    return table("SKU,Add stock", (f"i{n},{1 + n % 9}" for n in numbers))


def prices(items: int, price: int) -> bytes:
    return table("SKU,Price", (f"i{n},{price + n % 50}.90" for n in range(items)))


def redirects(items: int, tag: str) -> bytes:
    rows = (f"/{tag}/{n},/items/i{n}" for n in range(items))
    return table("Redirect from,Redirect to", rows)


def reviews(items: int, tag: str) -> bytes:
    """Return one review for every item, and as many again for the mug."""
    skus = [*(f"i{n}" for n in range(items)), *["mug"] * items]
    rows = (
        f"{sku},{1 + n % 5},2025-03-04,Good {tag} {n}" for n, sku in enumerate(skus)
    )
    return table("sku,rating,date,body", rows)


def discounts(items: int, tag: str) -> bytes:
    return table("Code,Discount", (f"{tag}-{n},10%" for n in range(items // 25)))


def tax_rates(items: int) -> bytes:
    rows = (f"OH,{43_000 + n},PLACE {n},0.0{70 + n % 10}000" for n in range(items))
    return table("State,ZipCode,TaxRegionName,EstimatedCombinedRate", rows)


def tracking_numbers(numbers: Iterable[int]) -> bytes:
    return table("Order ID,Tracking Number", (f"{n},JD{n:010}" for n in numbers))


def photo() -> bytes:
    """Return a new JPEG file of three megapixels."""
    file = io.BytesIO()
    Image.effect_noise((500, 375), 30).resize((2000, 1500)).save(file, "JPEG")
    return file.getvalue()
