"""Random mixed carts against the price model, on both engines."""

from collections import Counter
from functools import partial
from random import Random

import pytest

from cartnet.verification import price_model
from cartnet.verification.workload import offers
from tests.shop.books.bookshop import ADDRESS
from tests.shop.worked.modelled_shop import ITEMS, assert_figures
from tests.system.bookkeeping import OPERATOR, running, use_engine
from tests.system.clusters import temporary_cluster
from tests.system.line_clients import ErrorResponse


def draw_methods(random):
    return [
        {"id": name, "name": name, "price": random.randrange(900), "countries": ["DE"]}
        | {"free_from": random.choice((None, 5_000))}
        | offers.draw_shipping_rules(random)
        for name in ("parcel", "freight")[: random.randint(1, 2)]
    ]


def buy_random_cart(shop, random):
    """Change the rules and the goods, buy some, and return the kind of outcome."""
    settings = shop.change_settings(shipping_methods=draw_methods(random))
    call = partial(
        shop.call, session=shop.call("create_guest", session=None)["session"]
    )
    lines = []
    for name in random.sample(ITEMS, random.randint(1, 3)):
        item = {"price": random.randrange(3_000)} | offers.draw_shipping_details(random)
        shop.staff("put_item", item=name, name=name, stock=99, **item)
        lines.append(({"id": name, **item}, random.randint(1, 3)))
        call("add_to_cart", {"item": name, "quantity": lines[-1][1]})
    in_use = {item["shipping_class"] for item, _ in lines} - {""}
    assert in_use <= {*shop.staff("list_shipping_classes")["classes"]}

    model = price_model.price_order(lines, settings, ADDRESS)
    args = {"address": ADDRESS, "contact": {"email": "ada@example.com"}}
    if isinstance(model, set):
        with pytest.raises(ErrorResponse, match="can carry these items"):
            call("checkout", args)
        return "refused"
    assert_figures(call("quote", {"address": ADDRESS}), model)
    method = call("checkout", args | {"expected_total": model.total})["shipping_method"]
    assert (method["id"], method["price"]) == (model.shipping_method, model.shipping)
    assert price_model.days_of(method) == model.days
    return "sold"


@pytest.mark.parametrize("on_postgresql", [False, True])
def test_mixed_carts_cost_what_the_model_says(tmp_path, engine, on_postgresql):
    groups, random = {"lb": 1, "s1": 1, "it": 1}, Random(0)
    with temporary_cluster(tmp_path / "shop", groups, extra=OPERATOR) as cluster:
        use_engine(cluster, engine if on_postgresql else None)
        with running(cluster) as shop:
            shop.open_shop()
            outcomes = Counter(buy_random_cart(shop, random) for _ in range(60))
    assert outcomes.keys() == {"sold", "refused"}
