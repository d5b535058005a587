"""Writing, deciding on, and erasing reviews, through a balancer."""

import json
from random import Random

import pytest

from cartnet.shop.catalogue.split_ids import id_stem
from cartnet.shop.product_reviews import queries
from cartnet.shop.product_reviews.tables import ProductReviewRow
from tests.shop.product_reviews.review_shop import ReviewShop
from tests.shop.refusals import code_of, reason_of
from tests.shop.staff_orders.entries import token

SUBMIT = "submit_product_review"
MUG = {"item": "mug", "rating": 1}


@pytest.fixture
def shop():
    shop = ReviewShop()
    yield shop
    shop.stop()


def test_a_review_is_public_only_while_it_is_published(shop):
    link = shop.ship("hat-S")
    content = {"rating": 1, "name": " Bo ", "text": "Too\nsmall."}
    review = shop.ask(SUBMIT, item="hat-S", **link, **content)["id"]
    assert shop.staff("find_product_reviews")["pending"] == 1
    assert shop.rating("hat-M") is None

    shop.staff("change_product_review", review=review, status="published", reply="Oh.")

    [shown] = shop.read_all("list_product_reviews", item="hat-M")
    assert shown.pop("created_at") > 0
    assert shown == content | {
        "id": review,
        "name": "Bo",
        "option": "S",
        "reply": "Oh.",
        "imported": False,
    }
    assert shop.rating("hat-M") == (1, 1)

    assert code_of(shop.decide, review, "hidden") == "bad_request"
    shop.decide(review, "hidden", "abusive")

    assert shop.read_all("list_product_reviews", item="hat-M") == []
    assert shop.rating("hat-M") is None
    [found] = shop.staff("find_product_reviews", status="hidden")["reviews"]
    assert (found["reason"], found["decided_by"]) == ("abusive", "operator")
    assert "abusive" in repr(shop.acts[-1])


def test_only_the_customer_can_review_and_only_what_was_shipped(shop):
    unshipped = shop.buy(shop.ada)
    assert reason_of(shop.ask, SUBMIT, shop.ada, order=unshipped["id"], **MUG) == (
        "not_shipped"
    )
    link = shop.ship("mug", session=shop.ada)
    order = {"order": link["order"]}
    login = {"username": "clerk", "password": "correct horse"}
    shop.ask("create_account", **login)
    clerk = shop.ask("login", **login)["session"]
    shop.staff("put_staff", user="clerk", rights=["orders", "catalogue"])
    for session, code in (
        (None, "unauthenticated"),
        (shop.bob, "not_found"),
        (clerk, "not_found"),
        (shop.operator, "forbidden"),
    ):
        assert code_of(shop.ask, SUBMIT, session, **order, **MUG) == code
        assert code_of(shop.ask, "list_own_product_reviews", session, **order) == code
    wrong_key = {**order, "access_key": unshipped["access_key"]}
    assert code_of(shop.ask, SUBMIT, **wrong_key, **MUG) == "not_found"
    assert code_of(shop.ask, SUBMIT, **link, item="book", rating=5) == "not_found"
    assert shop.staff("find_product_reviews")["reviews"] == []

    assert shop.ask(SUBMIT, shop.ada, **order, **MUG)["status"] == "pending"


def test_two_sizes_of_one_hat_get_one_review(shop):
    link = shop.ship("hat-S", "hat-M", "mug")
    first = shop.ask(SUBMIT, item="hat-M", rating=4, **link)

    assert shop.ask(SUBMIT, item="hat-S", rating=4, text=" ", **link) == first
    assert reason_of(shop.ask, SUBMIT, item="hat-S", rating=5, **link) == (
        "already_reviewed"
    )
    products = shop.ask("list_own_product_reviews", **link)["products"]
    assert {p["name"]: p["review"] for p in products} == {"Hat": first, "Mug": None}


def test_nothing_revives_an_erased_review(shop):
    link = shop.ship("mug")
    review = shop.ask(SUBMIT, **link, **MUG, text="Secret")["id"]
    shop.staff("change_product_review", review=review, status="published", reply="Hush")

    shop.decide(review, "erased", "author_request")

    assert shop.rating("mug") is None
    assert reason_of(shop.decide, review, "published") == "erased"
    assert reason_of(shop.ask, SUBMIT, **link, **MUG) == "already_reviewed"
    stored = shop.groups["it"].query(lambda t: t.select(ProductReviewRow, "TRUE"))
    assert [(r.text, r.reply, r.order_id, r.item) for r in stored] == [
        (None, None, None, "")
    ]


def test_erasing_a_guest_erases_her_reviews_even_while_they_are_off(shop):
    shop.review("mug", 5, text="Mine")
    kept = shop.ship("mug", session=shop.bob)
    shop.decide(shop.ask(SUBMIT, **kept, **MUG)["id"], "published")
    exported = shop.staff("export_guest", email="ada@example.com")
    assert [each["text"] for each in exported["product_reviews"]] == ["Mine"]
    shop.change_settings(product_reviews=False)

    shop.staff("erase_guest", email="ada@example.com")
    shop.run_erasure()

    [left] = shop.staff("find_product_reviews")["reviews"]
    assert left["order"] == kept["order"]
    assert len(shop.staff("export_order", order=kept["order"])["product_reviews"]) == 1
    own = shop.ask("list_own_product_reviews", **kept)
    assert (own["refusal"], own["products"][0]["review"]["rating"]) == ("turned_off", 1)
    assert code_of(shop.ask, SUBMIT, **kept, **MUG) == "forbidden"
    assert code_of(shop.rating, "mug") == "forbidden"


def test_only_staff_with_the_right_to_orders_see_the_order(shop):
    shop.review("mug", 3)
    for rights, is_named in ((["catalogue"], False), (["catalogue", "orders"], True)):
        session = token(shop, f"t{len(rights)}", *rights)
        [found] = shop.ask("find_product_reviews", session)["reviews"]
        assert (found["order"] is not None) == is_named


def test_a_hidden_item_shows_no_reviews(shop):
    shop.review("mug", 3)
    shop.staff("change_item", item="mug", hidden=True)
    assert shop.rating("mug") is None
    assert code_of(shop.ask, "list_product_reviews", item="mug") == "not_found"


def test_a_rating_stays_when_sizes_come_and_go(shop):
    shop.review("mug", 2)
    shop.review("hat-S", 5)
    shop.staff("change_item", item="mug", group="Mug", option="Small")
    large = {"ids": ["mug-L"], "name": "Mug", "price": 1, "group": "Mug", "option": "L"}

    shop.staff("change_items", items=[large], add=["mug-L"], remove=["mug"])
    shop.staff("remove_item", item="hat-S")

    assert (shop.rating("mug-L"), shop.rating("hat-M")) == ((1, 2), (1, 5))


def test_a_rating_stays_when_an_import_splits_the_item(shop):
    shop.review("mug", 2)

    shop.staff("change_item", item="mug", hidden=True)
    large = {"name": "Mug", "price": 1, "stock": 1, "group": "Mug", "option": "L"}
    shop.staff("put_item", item="mug~~l", **large)

    assert shop.rating("mug~~l") == (1, 2)
    assert len(shop.read_all("list_product_reviews", item="mug~~l")) == 1


def test_a_rating_stays_with_a_split_item_that_has_a_long_id(shop):
    hat, cap = ("long" * 12 + name for name in ("hat", "cap"))
    details = {"name": "Hat", "price": 1000, "stock": 5}
    for item, stars in (hat, 2), (cap, 5):
        shop.staff("put_item", item=item, **details)
        shop.review(item, stars)
        shop.staff("change_item", item=item, hidden=True)

    large = f"{id_stem(hat)}~~l"
    shop.staff("put_item", item=large, group="Hat", option="L", **details)

    assert shop.rating(large) == (1, 2)
    assert len(shop.read_all("list_product_reviews", item=large)) == 1


@pytest.mark.parametrize("way", ["remove_item", "change_items"])
def test_a_reused_name_starts_without_reviews(shop, way):
    shop.review("hat-S", 5)
    for item in ("hat-S", "hat-M"):
        shop.staff(
            way, **{"item": item} if way == "remove_item" else {"remove": [item]}
        )

    shop.put_hat("XL")

    assert shop.rating("hat-XL") is None
    assert shop.read_all("list_product_reviews", item="hat-XL") == []
    shop.put_hat("S")
    assert shop.rating("hat-XL") == (1, 5)


def test_a_product_that_came_back_keeps_its_rating_when_an_import_drops_a_size(shop):
    shop.review("hat-S", 5)
    shop.staff("change_items", remove=["hat-S", "hat-M"])
    for size in "SM":
        shop.put_hat(size)

    shop.staff("begin_import", batch="b", replace=True)
    shop.staff("add_import_items", batch="b", part=0, items=[{"item": "hat-M"}])
    shop.staff("commit_import", batch="b", count=1)

    assert shop.rating("hat-M") == (1, 5)
    shop.run(3)
    assert shop.staff("get_import", batch="b")["state"] == "done"
    assert shop.rating("hat-M") == (1, 5)


@pytest.mark.standard
@pytest.mark.parametrize("seed", range(3))
def test_lists_and_ratings_agree_with_a_model(shop, seed):
    random, groups, reviews = Random(seed), dict.fromkeys("SML", "Hat"), {}
    shop.put_hat("L")
    for _ in range(40):
        size, rating = random.choice("SML"), random.randint(1, 5)
        reviews[shop.review(f"hat-{size}", rating)] = [size, rating, "published"]
        review = random.choice(list(reviews))
        if reviews[review][2] != "erased" and random.random() < 0.4:
            status = reviews[review][2] = random.choice(
                ["hidden", "erased", "published"]
            )
            shop.decide(review, status, None if status == "published" else "off_topic")
        if random.random() < 0.1:
            groups[size] = random.choice(["Hat", "Cap"])
            shop.put_hat(size, groups[size])

    for size, group in groups.items():
        stars = {
            review: rating
            for review, (of, rating, status) in reviews.items()
            if groups[of] == group and status == "published"
        }
        listed = shop.read_all("list_product_reviews", item=f"hat-{size}")
        assert sorted(each["id"] for each in listed) == sorted(stars)
        times = [each["created_at"] for each in listed]
        assert times == sorted(times, reverse=True)
        average = round(sum(stars.values()) / len(stars), 2)
        assert shop.rating(f"hat-{size}") == (len(stars), average)
        assert "@" not in json.dumps(listed)
    found = shop.read_all("find_product_reviews", shop.operator)
    kept = [review for review, (*_, status) in reviews.items() if status != "erased"]
    assert sorted(each["id"] for each in found) == sorted(kept)


@pytest.mark.standard
@pytest.mark.parametrize("item", ["hat-S", "mug", None])
def test_a_page_costs_no_more_in_a_shop_with_many_reviews(shop, item):
    def upload(created_at, items):
        reviews = [
            {"fingerprint": f"{created_at:016x}{n:016x}", "item": each}
            | {"created_at": created_at, "rating": 5}
            for n, each in enumerate(items)
        ]
        shop.staff("add_uploaded_reviews", reviews=reviews)

    def count_steps(tables):
        tables.flush()
        steps, connection = [], tables.cursor.connection
        connection.set_progress_handler(lambda: steps.append(1), 1)
        queries.find(tables, "published", item, None)
        connection.set_progress_handler(None, 1)
        return len(steps)

    upload(1, ["hat-S", "hat-M"] + ["mug"] * 30)
    before = shop.groups["it"].query(count_steps)
    for created_at in range(2, 7):
        upload(created_at, ["mug"] * 200)

    assert shop.groups["it"].query(count_steps) < 2 * before


def test_removing_the_uploads_keeps_the_buyers_reviews(shop):
    review = shop.review("mug", 2)
    old = {"fingerprint": 32 * "a", "item": "mug", "created_at": 0, "rating": 5}
    shop.staff("add_uploaded_reviews", reviews=[old])

    shop.staff("remove_uploaded_reviews")

    listed = shop.read_all("list_product_reviews", item="mug")
    assert [each["id"] for each in listed] == [review]
    assert shop.rating("mug") == (1, 2)
