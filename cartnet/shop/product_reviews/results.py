"""Product reviews and ratings as the API returns them."""

from typing import Literal

import msgspec

ReviewStatus = Literal["pending", "published", "hidden", "erased"]


class ProductReview(msgspec.Struct, frozen=True):
    """A review of a product, as everybody may see it.

    :ivar rating: The number of stars, from 1 to 5.
    :ivar name: The name that the author chose to show.
    :ivar text: Plain text, which may have several lines.
    :ivar option: The variant that the author bought, such as a size.
    :ivar reply: The shop's reply, as plain text.
    :ivar imported: Whether it comes from the previous shop, so that this shop has not
        checked the purchase.
    """

    id: str
    rating: int
    name: str | None
    text: str | None
    option: str | None
    created_at: int
    reply: str | None
    imported: bool


class OwnProductReview(ProductReview, frozen=True):
    """A review as its author sees it. An erased one has the rating 0, and no content.

    :ivar item: The id of the reviewed item.
    :ivar status: ``pending`` until staff decide, then ``published``, ``hidden`` or
        ``erased``.
    :ivar reason: The reason for which it was hidden or erased.
    """

    item: str
    status: ReviewStatus
    reason: str | None


class StaffProductReview(OwnProductReview, frozen=True):
    """A review as staff see it.

    :ivar product: The present name of the reviewed product.
    :ivar decided_by: The staff member who last changed its status.
    :ivar order: The id of its order, for a caller with the right ``orders``.
    """

    product: str
    decided_by: str | None
    order: str | None


class ProductReviews(msgspec.Struct, frozen=True):
    """A page of a product's published reviews.

    :ivar next: The value of ``after`` for the next page, or null on the last page.
    """

    reviews: tuple[ProductReview, ...]
    next: str | None


class FoundProductReviews(msgspec.Struct, frozen=True):
    """A page of reviews, for staff.

    :ivar next: The value of ``after`` for the next page, or null on the last page.
    :ivar pending: The number of the shop's reviews that await a decision.
    """

    reviews: tuple[StaffProductReview, ...]
    next: str | None
    pending: int


class ProductRating(msgspec.Struct, frozen=True):
    """The summary of a product's published reviews.

    The reviews of removed variants count too, and follow a renamed group. They stay
    with the old name if the same call or import gives that name to other items.

    :ivar average: The mean number of stars, rounded to two decimals.
    :ivar imported: The number of those reviews that come from the previous shop.
    """

    count: int
    average: float
    imported: int = 0


class ProductRatings(msgspec.Struct, frozen=True):
    """The ratings of some items' products.

    :ivar ratings: The rating for each requested id. Hidden and unknown items are left
        out, and so are products without a published review.
    """

    ratings: dict[str, ProductRating]


class OrderedProduct(msgspec.Struct, frozen=True):
    """A product of an order, with that order's review of it, if there is one.

    If reviewed products have been merged since, each review still has its own entry.

    :ivar item: The id of the reviewed item, or else of the product's first item in the
        order.
    """

    item: str
    name: str
    review: OwnProductReview | None


class OrderedProducts(msgspec.Struct, frozen=True):
    """A page of the products of an order. Only very long reviews need a second page.

    :ivar refusal: The reason why the order cannot write reviews now: ``turned_off``,
        ``not_shipped``, ``test_payment`` or ``free_order``. It is null if it can.
    :ivar next: The value of ``after`` for the next page, or null on the last page.
    """

    products: tuple[OrderedProduct, ...]
    refusal: str | None = None
    next: str | None = None


class OrderReviews(msgspec.Struct, frozen=True):
    """A page of the reviews that an order has written.

    :ivar next: The value of ``after`` for the next page, or null on the last page.
    """

    reviews: tuple[OwnProductReview, ...]
    next: str | None = None


class AnonymisedOrders(msgspec.Struct, frozen=True):
    """The ids of the orders whose customers have been erased."""

    orders: tuple[str, ...]


class ErasureChecksum(msgspec.Struct, frozen=True):
    """A number that changes whenever a shard erases an order."""

    checksum: int
