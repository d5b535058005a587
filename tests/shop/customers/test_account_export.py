"""Staff download what the owner of an account can download herself."""

import json

import pytest

from cartnet.base.errors import ApiError
from cartnet.config.notifications import CUSTOMERS
from cartnet.shop.customers import guest_export
from cartnet.shop.product_reviews.erasure_job import CHECK_SECONDS
from cartnet.shop.withdrawals.job import WithdrawalsJob
from tests.shop.product_reviews.review_shop import ReviewShop
from tests.shop.refusals import code_of
from tests.shop.staff_orders.entries import token

LISTS = ("orders", "documents", "withdrawals", "product_reviews", "unsubscribes")


@pytest.fixture
def shop():
    shop = ReviewShop(receivers=(CUSTOMERS,))
    login = {"username": "eve", "password": "correct horse"}
    shop.ask("create_account", **login)
    shop.eve = shop.ask("login", **login)["session"]
    yield shop
    shop.stop()


def export(shop, user):
    pages = [shop.staff("export_account", user=user)]
    while before := pages[-1]["next"]:
        pages.append(shop.staff("export_account", user=user, before=before))
    assert not any(page["account"] or page["cart"] for page in pages[1:])
    return pages[0] | {k: [each for page in pages for each in page[k]] for k in LISTS}


def review(shop, link):
    args = {"item": "hat-S", "rating": 5, "name": "Ada L.", **link}
    return shop.ask("submit_product_review", **args)["id"]


@pytest.mark.parametrize("page_bytes", [1, 100_000])
def test_export_has_all_of_the_account_and_nothing_else(shop, monkeypatch, page_bytes):
    monkeypatch.setattr(guest_export, "ORDERS_PAGE_BYTES_MAX", page_bytes)
    shop.change_settings(withdrawal=True)
    own = [shop.ship("hat-S", session=shop.eve) for _ in range(2)]
    # These have the same email address.
    others = [shop.ship("hat-S"), shop.ship("hat-S", session=shop.bob)]
    written = review(shop, own[0])
    review(shop, others[0])
    shop.staff("note_order", order=own[0]["order"], internal_note="She rang")
    shop.staff("unsubscribe_customer", email="ada@example.com")
    shop.ask("add_to_cart", shop.eve, item="mug", quantity=2)
    statement = {"name": "Ada", "email": "x@example.com"}
    withdrawal = shop.ask("withdraw", contract="hat", **statement, **own[1])
    shop.ask("withdraw", contract="hat", **statement, **others[1])
    shop.ask("withdraw", contract="order 1", **statement)
    job = WithdrawalsJob(shop.job_context(shop.logged), None, None)
    job.on_elected()
    shop.run(5)
    job.on_step_down()

    data = export(shop, "eve")

    assert data["account"]["user"] == "eve"
    assert data["cart"] == [{"item": "mug", "quantity": 2}]
    listed = shop.ask("list_orders", shop.eve)["orders"]
    for exported, own_view in zip(data["orders"], listed, strict=True):
        assert exported == {name: own_view[name] for name in exported}
    assert [each["order"] for each in data["documents"]] == [o["id"] for o in listed]
    assert [each["id"] for each in data["product_reviews"]] == [written]
    assert [each["id"] for each in data["withdrawals"]] == [withdrawal["id"]]
    assert {each["email"] for each in data["unsubscribes"]} == {"ada@example.com"}
    assert not any(word in json.dumps(data) for word in ("rang", "operator", "_key"))


def test_export_needs_two_rights_an_account_and_every_shard(shop):
    for rights in (["orders"], ["customers"]):
        session = token(shop, rights[0], *rights)
        assert code_of(shop.ask, "export_account", session, user="eve") == "forbidden"
    assert code_of(shop.ask, "export_account", shop.eve, user="eve") == "forbidden"
    for user in ("nobody", "~", shop.ask("create_guest")["user"]):
        assert code_of(shop.staff, "export_account", user=user) == "not_found"
    shop.groups["s2"].elect(None)
    with pytest.raises(ApiError):
        shop.staff("export_account", user="eve")


def test_reviews_are_erased_within_a_minute(shop):
    shop.decide(review(shop, shop.ship("hat-S", session=shop.eve)), "published")
    shop.review("hat-S", 1)
    shop.skip(60)
    assert shop.rating("hat-S")[0] == 2

    shop.staff("delete_account", user="eve")
    shop.skip(CHECK_SECONDS)

    assert shop.rating("hat-S")[0] == 1
