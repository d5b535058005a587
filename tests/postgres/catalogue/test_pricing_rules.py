"""A sale, a restricted code and the tax table in one order, on PostgreSQL."""

from functools import partial

from tests.shop.tax_table.ohio import SETTINGS
from tests.system.bookkeeping import OPERATOR, running, use_engine
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually

PICKUP_ONLY = {
    "address": "1 High St\nColumbus 43215",
    "street": "1 High St",
    "city": "Columbus",
    "postcode": "43215",
    "shipping_methods": [{"id": "shop", "name": "Pickup", "price": 0, "pickup": True}],
}
RATE = {"country": "US", "region": "OH", "postcodes": ["43215"], "rate": "8"}


def test_cart_quote_and_checkout_agree(tmp_path, engine):
    groups = {"lb": 1, "s1": 1, "it": 1}
    with temporary_cluster(tmp_path / "shop", groups, extra=OPERATOR) as cluster:
        use_engine(cluster, engine)
        with running(cluster) as shop:
            shop.open_shop()
            shop.change_settings(**SETTINGS, **PICKUP_ONLY)
            shop.staff("put_sale", sale="mugs", percent="50", items=["mug"])
            shop.staff("put_discount", code="TEN", percent="10", exclude_reduced=True)
            shop.staff("stage_tax_rates", batch="a", rates=[RATE])
            shop.staff("switch_tax_table", batch="a", rows=1)
            session = shop.call("create_guest", session=None)["session"]
            call = partial(shop.call, session=session)
            for item in ("mug", "book"):
                call("add_to_cart", {"item": item, "quantity": 1})

            total = 995 + 849 + 148
            eventually(lambda: call("get_cart")["total"] == total, "the cart is taxed")
            assert call("quote")["total"] == total
            args = {"discount_code": "TEN", "contact": {"email": "ada@example.com"}}
            assert call("checkout", args)["total"] == 995 + 849 - 85 + 141


def test_free_shipping_is_used_only_by_a_method_that_it_covers(tmp_path, engine):
    def order(method):
        session = shop.call("create_guest", session=None)["session"]
        shop.call("add_to_cart", {"item": "mug", "quantity": 1}, session=session)
        args = {"discount_code": "FREE", "contact": {"email": "ada@example.com"}}
        args["shipping_method"] = method
        return shop.call("checkout", args, session=session)["id"]

    def uses():
        return shop.staff("list_discounts")["discounts"][0]["used"]

    methods = [{"id": n, "name": n, "price": 100, "pickup": True} for n in "ab"]
    groups = {"lb": 1, "s1": 1, "it": 1}
    with temporary_cluster(tmp_path / "shop", groups, extra=OPERATOR) as cluster:
        use_engine(cluster, engine)
        with running(cluster) as shop:
            shop.open_shop()
            shop.change_settings(shipping_methods=methods)
            terms = {"free_shipping": True, "shipping_methods": ["a"], "uses": 1}
            shop.staff("put_discount", code="FREE", **terms)

            paid, free = order("b"), order("a")

            shop.staff("cancel_order", order=paid)
            assert uses() == 1
            shop.staff("cancel_order", order=free)
            eventually(lambda: uses() == 0, "the use is given back")
