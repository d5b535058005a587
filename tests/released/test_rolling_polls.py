"""A poll finds the open orders of release 0.9.0 at each step of a rolling upgrade."""

from __future__ import annotations

from tests.released.rollout import PASSWORD, Rollout
from tests.system.bookkeeping import Bookkeeper
from tests.system.clusters import temporary_cluster
from tests.system.mail import engine

__all__ = ["engine"]

SETTINGS = f"[operator]\npassword = {PASSWORD}\n"


def test_open_orders_are_listed_at_each_step(tmp_path, engine):
    groups = {"lb": 3} if engine else {"lb": 3, "s1": 3, "it": 3}
    expected = {"processing": [], "on-hold": []}

    def sell_and_poll(shop):
        expected["on-hold"].append(shop.buy()["number"])
        for delivery in ("open", "packed", "shipped"):
            order = shop.pay(shop.buy())
            shop.staff("mark_order", order=order["id"], delivery=delivery)
            if delivery != "shipped":
                expected["processing"].append(order["number"])
        for status, numbers in expected.items():
            assert shop.staff("page_orders", statuses=[status])["numbers"] == numbers

    with temporary_cluster(
        tmp_path / "shop", groups, engine=engine, extra=SETTINGS
    ) as cluster:
        rollout = Rollout(cluster, "0.9.0")
        with Bookkeeper("operator", cluster.balancers, PASSWORD) as shop:
            shop.log_in()
            shop.open_shop()
            for host in range(3):
                sell_and_poll(shop)
                rollout.replace(host)
            if not engine:
                cluster.wait_until_upgraded(*cluster.members("s1"))
            sell_and_poll(shop)
        cluster.stop()
