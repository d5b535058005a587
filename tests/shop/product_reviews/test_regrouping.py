"""The reviews of removed variants, when their group is renamed or emptied."""

import pytest

from cartnet.shop.catalogue import import_jobs
from tests.shop.product_reviews.review_shop import ReviewShop
from tests.shop.refusals import reason_of

NEW_HAT = {"name": "Hat", "price": 1, "group": "Hat"}


@pytest.fixture
def shop(monkeypatch):
    monkeypatch.setattr(import_jobs, "IMPORT_STEP_ROWS", 1)
    shop = ReviewShop()
    shop.review("hat-S", 5)
    yield shop
    shop.stop()


def commit_job(shop, *items):
    shop.staff("begin_import", batch="b", replace=True)
    shop.staff("add_import_items", batch="b", part=0, items=items)
    shop.staff("commit_import", batch="b", count=len(items))


def finish_job(shop):
    shop.run(3)
    assert shop.staff("get_import", batch="b")["state"] == "done"


def move(shop, way, item, group):
    if way == "change_item":
        shop.staff(way, item=item, group=group)
    elif way == "change_items":
        shop.staff(way, items=[{"ids": [item], "group": group}])
    elif way == "import_items":
        shop.staff(
            "stage_items", batch="b", part=0, items=[{"item": item, "group": group}]
        )
        shop.staff(way, batch="b", parts=1)
    else:
        commit_job(shop, {"item": item, "group": group})
        finish_job(shop)


@pytest.mark.parametrize("way", ["change_item", "change_items", "import_items", "job"])
def test_a_removed_size_follows_its_renamed_group(shop, way):
    shop.staff("remove_item", item="hat-S")

    move(shop, way, "hat-M", "Cap")
    shop.put_hat("XL")

    assert (shop.rating("hat-M"), shop.rating("hat-XL")) == ((1, 5), None)
    assert len(shop.read_all("list_product_reviews", item="hat-M")) == 1


def test_a_removed_size_follows_every_renaming_until_its_product_ends(shop):
    shop.staff("remove_item", item="hat-S")
    for group in ("Cap", "Hat", "Beanie"):
        shop.put_hat("M", group)
        assert shop.rating("hat-M") == (1, 5)

    shop.staff("remove_item", item="hat-M")
    shop.put_hat("XL", "Beanie")
    shop.put_hat("XS", "Hat")
    assert shop.rating("hat-XL") is shop.rating("hat-XS") is None

    shop.put_hat("XS", "Cap")
    assert shop.rating("hat-XS") is None


def test_a_removed_size_stays_while_its_group_has_items(shop):
    shop.put_hat("L")
    shop.staff("remove_item", item="hat-S")

    shop.put_hat("M", "Cap")

    assert (shop.rating("hat-L"), shop.rating("hat-M")) == ((1, 5), None)


def test_an_order_reviews_a_renamed_product_once(shop):
    link = shop.ship("hat-S", "hat-M")
    shop.ask("submit_product_review", item="hat-S", rating=4, **link)
    shop.staff("remove_item", item="hat-S")

    shop.put_hat("M", "Cap")

    again = {"item": "hat-M", "rating": 1, **link}
    assert reason_of(shop.ask, "submit_product_review", **again) == "already_reviewed"


def test_a_job_that_renames_a_group_and_drops_a_later_size_keeps_its_reviews(shop):
    move(shop, "job", "hat-M", "Cap")

    assert shop.rating("hat-M") == (1, 5)


@pytest.mark.parametrize("way", ["job", "reset", "removal during a job"])
def test_a_reused_name_starts_without_reviews(shop, way):
    if way == "job":
        commit_job(shop, {"item": "mug"})
        finish_job(shop)
    elif way == "reset":
        shop.staff("reset_inventory")
    else:
        commit_job(shop, {"item": "hat-S"}, {"item": "hat-M"}, {"item": "mug"})
        shop.staff("change_items", remove=["hat-S", "hat-M"])
        finish_job(shop)

    shop.put_hat("XL")

    assert shop.rating("hat-XL") is None


@pytest.mark.parametrize("item", ["a-hat", "z-hat"])
def test_a_job_that_replaces_all_sizes_keeps_the_rating(shop, item):
    commit_job(shop, {"item": item, **NEW_HAT})
    finish_job(shop)

    assert shop.rating(item) == (1, 5)
