"""The cache of a large catalogue in a shop on PostgreSQL."""

from pathlib import Path

from tests.postgres.processes import process
from tests.system.customers import RetryingClient
from tests.system.line_clients import LineClient
from tests.system.shop.large_catalogue import (
    error_code,
    import_items,
    read_until,
    shows,
)


def test_carts_and_watchers_follow_an_import(tmp_path: Path, engine: str) -> None:
    with (
        process(tmp_path, engine) as cluster,
        cluster.operator() as operator,
        RetryingClient("ada", cluster.balancers) as ada,
        LineClient(cluster.balancers[0]) as watcher,
    ):
        ada.sign_up()
        watcher.call("watch_items", {"ids": ["I9000"]})

        import_items(operator, "first", 500)

        read_until(watcher, shows(price=500, stock=9000))
        assert error_code(cluster.balancers[0], "watch_inventory") == "too_large"
        assert (
            ada.call("add_to_cart", {"item": "I9000", "quantity": 2})["total"] == 1000
        )
        assert ada.call("add_to_cart", {"item": "I77", "quantity": 1})["total"] == 1500
        ada.call("checkout", {"expected_total": 1500})
        read_until(watcher, shows(stock=8998))
        assert operator.call("change_item", {"item": "I9000", "price": 7})["partial"]
        read_until(watcher, shows(price=7))
