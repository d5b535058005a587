"""The calls with which an upload finds its products, is stored, and is undone."""

from typing import Annotated, Final, Literal

import msgspec
from msgspec import Meta

from cartnet.replication.objects.tables import Tables
from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.api.arguments import NoArguments, list_of
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import ItemId, ItemName
from cartnet.shop.catalogue import view
from cartnet.shop.catalogue.tables import ItemRow
from cartnet.shop.product_reviews import upload_rules
from cartnet.shop.product_reviews.calls import Rating, ReviewName, ReviewText
from cartnet.shop.product_reviews.products import name_of

UPLOADED_TEXT_CHARACTERS_MAX: Final = 5_000
"""The longest text of an uploaded review, with its title."""

REVIEWS_PER_CALL_MAX: Final = 200
"""The most reviews that one call of an upload checks or stores, and the most products
that it looks up.
"""

Fingerprint = Annotated[
    str, Meta(pattern=r"\A[0-9a-f]{32}\Z", description="32 hexadecimal digits")
]
UploadedText = Annotated[
    str,
    Meta(
        pattern=r"\A[^\x00-\x09\x0b-\x1f\x7f-\x9f]*\Z",
        max_length=UPLOADED_TEXT_CHARACTERS_MAX,
        description=f"text of at most {UPLOADED_TEXT_CHARACTERS_MAX} characters",
    ),
]
Seconds = Annotated[int, Meta(ge=0, le=2**53, description="seconds since 1970")]


class ProductKey(Arguments, frozen=True):
    """A name by which the previous shop knew a product.

    :ivar kind: Says whether ``value`` is an item's ``handle``, its ``id``, or the
        ``prefix`` of the ids of a product's variants.
    """

    kind: Annotated[
        Literal["handle", "id", "prefix"], Meta(description="handle, id or prefix")
    ]
    value: ItemName


class MatchProductsArgs(Arguments, frozen=True):
    keys: Annotated[tuple[ProductKey, ...], list_of(REVIEWS_PER_CALL_MAX, "keys")]


class CheckReviewsArgs(Arguments, frozen=True):
    fingerprints: Annotated[
        tuple[Fingerprint, ...], list_of(REVIEWS_PER_CALL_MAX, "fingerprints")
    ]


class UploadedReviewArgs(Arguments, frozen=True):
    """A review from the previous shop.

    :ivar fingerprint: A hash by which a later upload recognises the review.
    :ivar created_at: The time at which it was written. A future time becomes the
        present.
    """

    fingerprint: Fingerprint
    item: ItemId
    created_at: Seconds
    rating: Rating
    name: ReviewName | None = None
    text: UploadedText | None = None
    reply: ReviewText | None = None


class AddReviewsArgs(Arguments, frozen=True):
    reviews: Annotated[
        tuple[UploadedReviewArgs, ...], list_of(REVIEWS_PER_CALL_MAX, "reviews")
    ]


class MatchedProduct(msgspec.Struct, frozen=True):
    """A product that a key names.

    :ivar item: The id of one of its items, which is for sale if possible.
    :ivar hidden: Whether that item is hidden.
    """

    item: str
    name: str
    hidden: bool


class MatchedProducts(msgspec.Struct, frozen=True):
    """The products that some keys name.

    :ivar products: For each key in turn, its product, or null if there is none.
    """

    products: tuple[MatchedProduct | None, ...]


class StoredReviews(msgspec.Struct, frozen=True):
    """The reviews that have been uploaded before.

    :ivar fingerprints: Those of the given fingerprints that have a review.
    :ivar room: The number of reviews that the shop can still upload.
    """

    fingerprints: tuple[str, ...]
    room: int


def _match_products(tables: Tables, args: MatchProductsArgs) -> MatchedProducts:
    # Cache the items together, or each would cost a query.
    view.get_many(tables, [key.value for key in args.keys if key.kind == "id"])
    items = (_find_item(tables, key) for key in args.keys)
    return MatchedProducts(
        tuple(
            MatchedProduct(item.item, name_of(item), bool(item.hidden))
            if item and not item.removed
            else None
            for item in items
        )
    )


def _find_item(tables: Tables, key: ProductKey) -> ItemRow | None:
    if key.kind == "id":
        return view.get(tables, key.value)
    if key.kind == "handle":
        for_sale = view.find_by_handle(tables, key.value)
        return for_sale or view.find_by_handle(tables, key.value, hidden=True)
    following = view.page(tables, key.value, 1)
    return next((row for row in following if row.item.startswith(key.value)), None)


def _check_reviews(tables: Tables, args: CheckReviewsArgs) -> StoredReviews:
    found = upload_rules.find_stored(tables, args.fingerprints)
    room = upload_rules.UPLOADED_REVIEWS_MAX - upload_rules.count_uploaded(tables)
    return StoredReviews(tuple(sorted(found)), room)


MATCH_REVIEWED_PRODUCTS: Final = Call(
    "match_reviewed_products",
    MatchProductsArgs,
    "staff",
    "Find the products that a file of reviews names, including hidden ones",
    MatchedProducts,
    right="catalogue",
    is_large=True,
    group="inventory",
    query=_match_products,
)

CHECK_UPLOADED_REVIEWS: Final = Call(
    "check_uploaded_reviews",
    CheckReviewsArgs,
    "staff",
    "List those of a file's reviews that have been uploaded before",
    StoredReviews,
    right="catalogue",
    group="inventory",
    query=_check_reviews,
)

ADD_UPLOADED_REVIEWS: Final = Call(
    "add_uploaded_reviews",
    AddReviewsArgs,
    "staff",
    "Publish reviews from the previous shop. One that has been uploaded before stays as"
    " it is, even if it is hidden or erased",
    errors=("not_found", "too_large"),
    right="catalogue",
    group="inventory",
    command=upload_rules.AddUploadedReviews,
)

REMOVE_UPLOADED_REVIEWS: Final = Call(
    "remove_uploaded_reviews",
    NoArguments,
    "staff",
    f"Remove up to {upload_rules.REMOVED_REVIEWS_MAX} uploaded reviews, with their"
    " replies. Repeat the call while `more` is true. The reviews can then be uploaded"
    " again. Hidden and erased ones stay as they are",
    upload_rules.RemovedReviews,
    http="POST /uploaded-reviews/remove",
    right="catalogue",
    group="inventory",
    command=upload_rules.RemoveUploadedReviews,
)

CALLS: Final = (
    MATCH_REVIEWED_PRODUCTS,
    CHECK_UPLOADED_REVIEWS,
    ADD_UPLOADED_REVIEWS,
    REMOVE_UPLOADED_REVIEWS,
)
