"""Reads the ratings on products' cards, and the reviews on an item's page.

Both are optional parts of a page, which it leaves out if they cannot be read quickly.
"""

from collections.abc import Sequence
from decimal import ROUND_HALF_UP, Decimal
from typing import NamedTuple
from urllib.parse import urlencode

import msgspec
from msgspec.structs import replace

from cartnet.shop.documents.days import date_at
from cartnet.shop.product_reviews.calls import (
    GET_PRODUCT_RATINGS,
    LIST_PRODUCT_REVIEWS,
    ReviewsCursor,
)
from cartnet.shop.product_reviews.results import ProductRating, ProductReview
from cartnet.web.pages.catalogue import DisplayItem
from cartnet.web.pages.urls import item_url
lazy from cartnet.web.pages.storefront import Visit


class ReviewsPage(NamedTuple):
    """The reviews that an item's page shows.

    :ivar reviews: each review, with its date in the shop's time zone.
    :ivar first_url: the address of the newest reviews, unless these are the newest.
    :ivar next_url: the address of older reviews, if there are any.
    """

    reviews: Sequence[tuple[ProductReview, str]] = ()
    first_url: str | None = None
    next_url: str | None = None


async def with_ratings(visit: Visit, items: list[DisplayItem]) -> list[DisplayItem]:
    """Return the items, each with its product's rating if it has one."""
    if not (visit.shop.product_reviews and items):
        return items
    call = GET_PRODUCT_RATINGS(items=tuple(item.id for item in items))
    found = await visit.catalogue.read_extra(call)
    if found is None:
        return items
    ratings = {item: _rounded(rating) for item, rating in found.ratings.items()}
    return [replace(item, rating=ratings.get(item.id)) for item in items]


def _rounded(rating: ProductRating) -> ProductRating:
    """Round to one decimal, so that visitors and search engines get the same number."""
    average = Decimal(str(rating.average)).quantize(Decimal("0.1"), ROUND_HALF_UP)
    return replace(rating, average=float(average))


async def read_reviews(visit: Visit, item: DisplayItem) -> ReviewsPage:
    """Return the page of a rated item's reviews that the query's ``reviews`` names.

    A damaged cursor gives the newest reviews.
    """
    if item.rating is None:
        return ReviewsPage()
    try:
        after = msgspec.convert(visit.query.get("reviews"), ReviewsCursor)
    except msgspec.ValidationError:
        after = None
    call = LIST_PRODUCT_REVIEWS(item=item.id, after=after)
    found = await visit.catalogue.read_extra(call)
    first_url = after and _reviews_url(visit, item, None)
    if found is None:
        return ReviewsPage(first_url=first_url)
    reviews, zone = found.reviews, visit.shop.timezone
    return ReviewsPage(
        [(each, date_at(each.created_at, zone)) for each in reviews],
        first_url,
        found.next and _reviews_url(visit, item, found.next),
    )


def _reviews_url(visit: Visit, item: DisplayItem, after: str | None) -> str:
    """Return the address of other reviews, with the same options still to choose."""
    query = {k: v for k, v in visit.query.items() if k in ("after", "choose", "keep")}
    if after:
        query["reviews"] = after
    return f"{item_url(item.id)}{'?' if query else ''}{urlencode(query)}#reviews"
