"""API calls and their arguments for product reviews."""

from typing import Annotated, Final, Literal

from msgspec import Meta

from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.api.annotations import Logged, Trusted
from cartnet.shop.api.arguments import NoArguments, list_of
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import Flag, ItemId, LinkSecret, OrderId, SingleLine
from cartnet.shop.machines import revocations
from cartnet.shop.orders.rules import find_anonymised
from cartnet.shop.product_reviews import queries
from cartnet.shop.product_reviews.commands import (
    ChangeProductReview,
    StoreProductReview,
)
from cartnet.shop.product_reviews.results import (
    AnonymisedOrders,
    ErasureChecksum,
    FoundProductReviews,
    OrderedProducts,
    OrderReviews,
    OwnProductReview,
    ProductRatings,
    ProductReviews,
)

REVIEW_NAME_CHARACTERS_MAX: Final = 50
"""The longest name under which a review is shown."""

REVIEW_TEXT_CHARACTERS_MAX: Final = 2_000
"""The longest text of a buyer's review, or of the shop's reply."""

RATED_ITEMS_MAX: Final = 100
"""The most items in one call of ``get_product_ratings``."""

Rating = Annotated[int, Meta(ge=1, le=5, description="an integer from 1 to 5")]
ReviewName = Annotated[
    str,
    Meta(
        pattern=rf"\A[^\x00-\x1f\x7f-\x9f]{{0,{REVIEW_NAME_CHARACTERS_MAX}}}\Z",
        description=f"one line of at most {REVIEW_NAME_CHARACTERS_MAX} characters",
    ),
]
ReviewText = Annotated[
    str,
    Meta(
        pattern=r"\A[^\x00-\x09\x0b-\x1f\x7f-\x9f]*\Z",
        max_length=REVIEW_TEXT_CHARACTERS_MAX,
        description=f"text of at most {REVIEW_TEXT_CHARACTERS_MAX} characters",
    ),
]
ReviewId = Annotated[str, Meta(pattern=r"\A[!-~]{1,32}\Z", description="a review's id")]
ReviewsCursor = Annotated[
    str,
    Meta(
        pattern=r"\A[0-9]{1,15}-[0-9-]{1,32}\Z",
        description="the value of 'next' from the previous page",
    ),
]
ListedStatus = Annotated[
    Literal["pending", "published", "hidden"],
    Meta(description="pending, published or hidden"),
]
DecidedStatus = Annotated[
    Literal["published", "hidden", "erased"],
    Meta(description="published, hidden or erased"),
]
HidingReason = Annotated[
    Literal["off_topic", "abusive", "personal_data", "author_request"],
    Meta(description="off_topic, abusive, personal_data or author_request"),
]


class OwnOrderArgs(Arguments, frozen=True):
    """Names the caller's own order.

    :ivar access_key: The secret in the order's private link. Without it, the call needs
        the session of the order's customer.
    """

    order: OrderId
    access_key: LinkSecret | None = None


class ListOwnReviewsArgs(OwnOrderArgs, frozen=True):
    """The arguments of ``list_own_product_reviews``.

    :ivar after: The value of ``next`` from the previous page.
    """

    after: ItemId | None = None


class SubmitReviewArgs(OwnOrderArgs, frozen=True, kw_only=True):
    """The arguments of ``submit_product_review``.

    :ivar item: The id of one of the order's items.
    :ivar rating: The number of stars.
    :ivar name: The name to show to everybody.
    :ivar text: Plain text, which may have several lines.
    """

    item: ItemId
    rating: Rating
    name: ReviewName | None = None
    text: ReviewText | None = None


class ListReviewsArgs(Arguments, frozen=True):
    item: ItemId
    after: ReviewsCursor | None = None
    with_revision: Trusted[Flag] = False


class GetRatingsArgs(Arguments, frozen=True):
    items: Annotated[tuple[ItemId, ...], list_of(RATED_ITEMS_MAX, "item ids")]
    with_revision: Trusted[Flag] = False


class FindReviewsArgs(Arguments, frozen=True):
    """The filters of a search for reviews.

    :ivar item: Selects the reviews of all variants of this item's product.
    """

    status: ListedStatus | None = None
    item: ItemId | None = None
    after: ReviewsCursor | None = None


class ChangeReviewArgs(Arguments, frozen=True):
    """The arguments of ``change_product_review``.

    :ivar reason: Required with the statuses ``hidden`` and ``erased``.
    :ivar reply: The shop's public reply, as plain text. ``""`` removes it.
    """

    review: Logged[ReviewId]
    status: Logged[DecidedStatus] | None = None
    reason: Logged[HidingReason] | None = None
    reply: ReviewText | None = None
    by: Trusted[SingleLine] | None = None

    def __post_init__(self) -> None:
        if (self.status in ("hidden", "erased")) != (self.reason is not None):
            raise ValueError(
                "give a reason if, and only if, status is hidden or erased"
            )


SUBMIT_PRODUCT_REVIEW: Final = Call(
    "submit_product_review",
    SubmitReviewArgs,
    "anyone",
    "Review a product of your own order, once it has been shipped. The review is"
    " `pending` until staff publish it. Repeating the same review succeeds. Otherwise a"
    " `conflict` has the reason `not_shipped`, `test_payment`, `free_order`,"
    " `already_reviewed`, or `refunded` if all units of the item were refunded before"
    " shipping. The call is `forbidden` unless the setting `product_reviews` is on",
    OwnProductReview,
    http="POST /orders/{id=order}/product-reviews 201",
    errors=("unauthenticated", "forbidden", "not_found", "conflict"),
    group="router",
)

LIST_OWN_PRODUCT_REVIEWS: Final = Call(
    "list_own_product_reviews",
    ListOwnReviewsArgs,
    "anyone",
    "List the products of your own order, each with your review of it. This also works"
    " while the setting `product_reviews` is off",
    OrderedProducts,
    http="POST /orders/{id=order}/product-reviews/list",
    errors=("unauthenticated", "forbidden", "not_found"),
    group="router",
)

LIST_PRODUCT_REVIEWS: Final = Call(
    "list_product_reviews",
    ListReviewsArgs,
    "anyone",
    f"List {queries.REVIEWS_PER_PAGE} published reviews of an item's product, newest"
    " first. The call is `forbidden` unless the setting `product_reviews` is on",
    ProductReviews,
    http="GET /product-reviews",
    errors=("forbidden", "not_found"),
    is_read=True,
    group="inventory",
)

GET_PRODUCT_RATINGS: Final = Call(
    "get_product_ratings",
    GetRatingsArgs,
    "anyone",
    "Get the number and the average of the published ratings of some items' products."
    " The call is `forbidden` unless the setting `product_reviews` is on",
    ProductRatings,
    http="POST /product-ratings",
    errors=("forbidden",),
    is_read=True,
    group="inventory",
)

FIND_PRODUCT_REVIEWS: Final = Call(
    "find_product_reviews",
    FindReviewsArgs,
    "staff",
    f"List {queries.STAFF_REVIEWS_PER_PAGE} reviews, newest first, including pending"
    " and hidden ones",
    FoundProductReviews,
    http="GET /product-reviews/find",
    errors=("not_found",),
    right="catalogue",
    is_large=True,
    group="inventory",
    query=lambda tables, a: queries.find(tables, a.status, a.item, a.after),
)

CHANGE_PRODUCT_REVIEW: Final = Call(
    "change_product_review",
    ChangeReviewArgs,
    "staff",
    "Publish, hide or erase a review, or reply to it. Nobody can change its rating or"
    " text. Erasing is final: any later change is a `conflict`. Cached pages show a"
    " change within a minute",
    http="POST /product-reviews/{id=review}",
    errors=("not_found", "conflict"),
    right="catalogue",
    group="inventory",
    command=ChangeProductReview,
)


# --- Internal calls ------------------------------------------------------------------


class OrderArgs(Arguments, frozen=True):
    order: OrderId


class OrderedItemsArgs(OrderArgs, frozen=True):
    items: tuple[ItemId, ...]


class ListOrderedArgs(OrderedItemsArgs, frozen=True):
    after: ItemId | None = None
    left_out: tuple[ItemId, ...] = ()


class ListOrderReviewsArgs(OrderArgs, frozen=True):
    after: ReviewId | None = None


class StoreReviewArgs(OrderedItemsArgs, frozen=True):
    item: ItemId
    rating: Rating
    name: ReviewName | None = None
    text: ReviewText | None = None


class OrdersArgs(Arguments, frozen=True):
    orders: tuple[OrderId, ...]


STORE_PRODUCT_REVIEW: Final = Call(
    "store_product_review",
    StoreReviewArgs,
    "replica",
    response=OwnProductReview,
    group="inventory",
    command=StoreProductReview,
)

LIST_ORDERED_PRODUCTS: Final = Call(
    "list_ordered_products",
    ListOrderedArgs,
    "replica",
    response=OrderedProducts,
    is_large=True,
    group="inventory",
    query=lambda tables, a: queries.page_of_ordered(
        tables, a.order, a.items, a.after, a.left_out
    ),
)

LIST_ORDER_REVIEWS: Final = Call(
    "list_order_reviews",
    ListOrderReviewsArgs,
    "replica",
    response=OrderReviews,
    is_large=True,
    group="inventory",
    query=lambda tables, args: queries.page_of_order(tables, args.order, args.after),
)

FIND_ANONYMISED_ORDERS: Final = Call(
    "find_anonymised_orders",
    OrdersArgs,
    "replica",
    response=AnonymisedOrders,
    group="shard",
    query=lambda tables, args: AnonymisedOrders(find_anonymised(tables, args.orders)),
)

GET_ERASURE_CHECKSUM: Final = Call(
    "get_erasure_checksum",
    NoArguments,
    "replica",
    response=ErasureChecksum,
    group="shard",
    query=lambda tables, _: ErasureChecksum(revocations.checksum(tables)),
)

CALLS: Final = (
    SUBMIT_PRODUCT_REVIEW,
    LIST_OWN_PRODUCT_REVIEWS,
    LIST_PRODUCT_REVIEWS,
    GET_PRODUCT_RATINGS,
    FIND_PRODUCT_REVIEWS,
    CHANGE_PRODUCT_REVIEW,
    STORE_PRODUCT_REVIEW,
    LIST_ORDERED_PRODUCTS,
    LIST_ORDER_REVIEWS,
    FIND_ANONYMISED_ORDERS,
    GET_ERASURE_CHECKSUM,
)
