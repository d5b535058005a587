"""The product index's job and calls, in a shop with a clock."""

import pytest

from cartnet.shop.api.sender import send_raw
from cartnet.shop.product_ids.calls import GET_PRODUCT_IDS, PAGE_PRODUCTS, ProductIds
from cartnet.shop.product_ids.job import ProductIndexJob
from cartnet.shop.product_ids.tables import ProductIdRow
from tests.shop.market import Market


@pytest.fixture
def market():
    market = Market()
    job = ProductIndexJob(market.job_context())
    job.on_elected()
    yield market
    job.on_step_down()
    market.stop()


def ask(market, call):
    sent = send_raw(market.clients["it"].call, call, resend=True)
    return call.decode_response(market.wait(sent))


def test_purchases_are_indexed_only_while_an_app_is_connected(market):
    store, ada = market.job_context().store, market.log_in("s1", "ada")

    def buy():
        market.run(3)
        market.order(ada)
        market.run(3)
        return market.wait(store.read(lambda t: t.get(ProductIdRow, ("item", "A"))))

    assert buy() is None
    connected = store.now()
    market.ask("create_app_key", market.operator, name="erp", scope="read")
    market.run(10)
    assert ask(market, PAGE_PRODUCTS(("simple",), until=connected + 1)).total == 3
    row = buy()
    assert row.modified_at >= connected + 13
    market.ask("remove_token", market.operator, name="erp")
    assert buy() == row


def test_ordered_items_get_ids_even_after_their_removal(market):
    market.ask("change_item", market.operator, item="B", group="G")
    market.ask("remove_item", market.operator, item="A")
    expected = {"A": ProductIds(1), "B": ProductIds(2, 3), "x": ProductIds()}
    assert ask(market, GET_PRODUCT_IDS(items=("A", "B", "x"))) == expected
    market.ask("change_item", market.operator, item="B", group="H")
    assert ask(market, GET_PRODUCT_IDS(items=("B",))) == {"B": ProductIds(4, 3)}
