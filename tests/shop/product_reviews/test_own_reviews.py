"""A customer gets all her reviews, however long they are."""

import msgspec
import pytest

from cartnet.base.limits import LINE_BYTES_MAX
from tests.shop.product_reviews.review_shop import ReviewShop

SUBMIT = "submit_product_review"


@pytest.fixture
def shop():
    shop = ReviewShop()
    yield shop
    shop.stop()


def read_pages(read, cursor):
    pages = [read()]
    while pages[-1]["next"]:
        pages.append(read(**{cursor: pages[-1]["next"]}))
    assert all(len(msgspec.json.encode(page)) < LINE_BYTES_MAX for page in pages)
    return pages


def test_both_reviews_are_listed_once_their_products_are_merged(shop):
    link = shop.ship("hat-S", "hat-M", "mug")
    hat = shop.ask(SUBMIT, item="hat-M", rating=4, **link)
    mug = shop.ask(SUBMIT, item="mug", rating=2, **link)

    shop.staff("change_item", item="mug", group="Hat", option="Mug")

    products = shop.ask("list_own_product_reviews", **link)["products"]
    assert {p["item"]: p["review"] for p in products} == {"hat-M": hat, "mug": mug}
    assert shop.ask(SUBMIT, item="mug", rating=2, **link) == mug


@pytest.mark.standard
def test_the_longest_reviews_of_the_largest_order_come_in_pages(shop):
    items, text = [f"vase-{n:02}" for n in range(100)], "\U00020bb7" * 2_000
    for item in items:
        shop.staff("put_item", item=item, name="Vase", price=100, stock=9)
    shop.review("mug", 5)
    link = shop.ship(*items)
    for item in items:
        review = shop.ask(SUBMIT, item=item, rating=5, text=text, **link)["id"]
        shop.staff("change_product_review", review=review, reply=text)

    own = read_pages(
        lambda **a: shop.ask("list_own_product_reviews", **link, **a), "after"
    )
    assert [p["review"]["item"] for page in own for p in page["products"]] == items

    for call, args, others in (
        ("export_order", {"order": link["order"]}, []),
        ("export_guest", {"email": "ada@example.com"}, ["mug"]),
    ):
        pages = read_pages(
            lambda c=call, k=args, **a: shop.staff(c, **k, **a), "before"
        )
        reviewed = [r["item"] for page in pages for r in page["product_reviews"]]
        assert sorted(reviewed) == others + items
        assert sum(len(page["orders"]) for page in pages) == 1 + len(others)
