"""The index follows sales without reading the items' texts again."""

from __future__ import annotations

from cartnet.shop.catalogue import view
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
