"""Compares a file's reviews with the shop's products and reviews, and stores them."""

from collections.abc import Awaitable, Iterable
from itertools import chain
from typing import Final, Protocol

from cartnet.base.errors import ApiError
from cartnet.importer.rows.text import one_line, shorten
from cartnet.importer.uploads.parts import split_into_parts
from cartnet.importer.uploads.review_plan import (
    PlannedReview,
    ReviewPlan,
    describe_place,
    explain_unknown,
)
from cartnet.importer.uploads.review_report import ExampleReview
from cartnet.importer.uploads.review_rows import OldProduct
from cartnet.shop.api.call import BoundCall
from cartnet.shop.product_reviews.upload_calls import (
    ADD_UPLOADED_REVIEWS,
    CHECK_UPLOADED_REVIEWS,
    MATCH_REVIEWED_PRODUCTS,
    REVIEWS_PER_CALL_MAX,
    MatchedProduct,
    ProductKey,
    UploadedReviewArgs,
)
from cartnet.shop.product_reviews.upload_rules import TOO_MANY

_EXAMPLES_MAX: Final = 10
_EXAMPLE_CHARACTERS_MAX: Final = 120
_MISREAD_BEFORE: Final = (
    "cartnet 0.12.0 stored this review with a wrong or missing name or text. To correct"
    " it, use Remove all uploaded reviews, and then upload your files again. A review"
    " that you have hidden or erased stays so."
)


class Shop(Protocol):
    """Sends calls with the session of the user who uploads the file."""

    def send[T](self, call: BoundCall[T]) -> Awaitable[T]: ...


async def select_new(shop: Shop, plan: ReviewPlan) -> list[UploadedReviewArgs]:
    """Return the reviews to store, and complete the plan's report."""
    products, report = await _match_products(shop, plan), plan.report
    new: list[UploadedReviewArgs] = []
    misread = await _find_misread(shop, plan.reviews)
    for start in range(0, len(plan.reviews), REVIEWS_PER_CALL_MAX):
        part = plan.reviews[start : start + REVIEWS_PER_CALL_MAX]
        check = CHECK_UPLOADED_REVIEWS(tuple(each.fingerprint for each in part))
        stored = await shop.send(check)
        known = set(stored.fingerprints)
        for review in part:
            product = products.get(review.product)
            if review.fingerprint in known:
                report.known += 1
            elif review.old_fingerprint in misread:
                report.skip(_MISREAD_BEFORE, describe_place(review))
            elif product is None:
                report.skip(explain_unknown(review.product), describe_place(review))
            elif len(new) >= stored.room:
                report.skip(TOO_MANY.message, describe_place(review))
            else:
                new.append(_to_arguments(review, product))
                if len(report.examples) < _EXAMPLES_MAX:
                    report.examples.append(_to_example(review, product))
    report.added = len(new)
    return new


async def store(shop: Shop, reviews: list[UploadedReviewArgs]) -> None:
    """Publish reviews, with as many calls as they need."""
    for number, part in enumerate(split_into_parts(reviews, REVIEWS_PER_CALL_MAX)):
        try:
            await shop.send(ADD_UPLOADED_REVIEWS(part))
        except ApiError as error:
            if not number:
                raise
            message = f"Only a part of the file was stored ({error.message})."
            raise ApiError(error.code, f"{message} Upload it again.") from None


async def _find_misread(shop: Shop, reviews: list[PlannedReview]) -> set[str]:
    """Return the fingerprints under which 0.12.0 stored misreadings of the reviews."""
    old = {each.old_fingerprint for each in reviews if each.old_fingerprint}
    # A row with only stars can equal the misreading of another row.
    old.difference_update(each.fingerprint for each in reviews)
    found: set[str] = set()
    for part in split_into_parts(sorted(old), REVIEWS_PER_CALL_MAX):
        stored = await shop.send(CHECK_UPLOADED_REVIEWS(part))
        found.update(stored.fingerprints)
    return found


async def _match_products(
    shop: Shop, plan: ReviewPlan
) -> dict[OldProduct, MatchedProduct]:
    """Return each product's first visible match, or else its first hidden one."""
    lists = list(filter(None, plan.keys.values()))
    found = await _look_up(shop, (keys[0] for keys in lists))
    # The best key usually settles it, and each further one costs a search.
    visible = {key for key, match in found.items() if match and not match.hidden}
    further = (keys[1:] for keys in lists if keys[0] not in visible)
    found |= await _look_up(shop, chain.from_iterable(further))
    products = {}
    for product, own_keys in plan.keys.items():
        # An import hides an item that it has replaced by variants.
        if matches := list(filter(None, map(found.get, own_keys))):
            products[product] = min(matches, key=lambda each: each.hidden)
    return products


async def _look_up(
    shop: Shop, keys: Iterable[ProductKey]
) -> dict[ProductKey, MatchedProduct | None]:
    found: dict[ProductKey, MatchedProduct | None] = {}
    for part in split_into_parts(dict.fromkeys(keys), REVIEWS_PER_CALL_MAX):
        response = await shop.send(MATCH_REVIEWED_PRODUCTS(part))
        found.update(zip(part, response.products, strict=True))
    return found


def _to_arguments(review: PlannedReview, product: MatchedProduct) -> UploadedReviewArgs:
    return UploadedReviewArgs(
        review.fingerprint,
        product.item,
        review.created_at,
        review.rating,
        review.name,
        review.text,
        review.reply,
    )


def _to_example(review: PlannedReview, product: MatchedProduct) -> ExampleReview:
    text = review.text and shorten(one_line(review.text), _EXAMPLE_CHARACTERS_MAX)
    return ExampleReview(
        product.name, review.rating, review.created_at, review.name, text
    )
