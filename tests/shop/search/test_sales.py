"""The index follows sales without reading the items' texts again."""

from cartnet.shop.catalogue import view
from cartnet.shop.search import indexer
from tests.shop.market import Market


def test_sales_skip_the_texts_and_edits_do_not(monkeypatch):
    market = Market()
    session = market.log_in("s1", "ann")
    market.ask("change_item", market.operator, item="A", description="oak", stock=2)

    def found(**args):
        market.run(2)
        return [item["id"] for item in market.ask("find_items", **args)["items"]]

    assert found(text="oak", in_stock=True) == ["A"]
    with monkeypatch.context() as patched:
        patched.delattr(view, "descriptions")
        market.order(session)
        assert found(text="oak") == ["A"]
        market.ask("update_inventory", market.operator, item="B", quantity_change=-100)
        assert market.ask("get_stock_summary", market.operator)["sold_out"] >= 1
        assert "B" not in found(in_stock=True)

    market.ask("change_item", market.operator, item="B", description="oak")
    market.order(session, "C")
    assert found(text="oak") == ["A", "B"]
    market.stop()


def test_sales_are_collected_for_longer_than_edits(monkeypatch):
    market = Market()
    session = market.log_in("s1", "ann")
    market.ask("change_item", market.operator, item="A", stock=50)
    market.run(2)
    steps = []

    def update(sql, state, items, descriptions, original=indexer.update):
        steps.append(sorted(items))
        return original(sql, state, items, descriptions)

    monkeypatch.setattr(indexer, "update", update)
    for _ in range(3):
        market.order(session)
        market.run(2)
    assert steps == []
    market.run(indexer.INDEX_STOCK_DELAY_SECONDS)
    assert steps[-1] == ["A"]

    market.ask("change_item", market.operator, item="B", description="oak")
    market.run(2)
    assert steps[-1] == ["B"]
    market.stop()
