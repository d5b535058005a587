"""A dated sale starts and ends on time despite crashes and restores."""

import pytest

from cartnet.shop.sales.job import SalesJob
from tests.simulator.restored_shop import RestoredShop


class ShopWithSale(RestoredShop):
    """A simulated shop that will take 20 % off for eight seconds.

    :ivar boundaries: The start and the end, each with the price of item A from then on.
    """

    def __init__(self, seed: int) -> None:
        super().__init__(seed)
        self.cluster.start()
        self._call(self._ada, "create_account", username="ada", password="password1")
        self._log_in()
        self._wall = self.cluster.environment("operator").wall
        start = int(self._wall()) + 4
        self.boundaries = [(start, 80), (start + 8, 100)]
        times = {"starts_at": start, "ends_at": start + 8}
        self._call(self._staff, "put_sale", sale="s", percent="20", **times)

    def run_to(self, time: float) -> None:
        assert time > self._wall()
        self.cluster.run_for(time - self._wall())

    def restore(self) -> None:
        survivors = [group.names[0] for group in self.cluster.topology.groups]
        for name in set(self.cluster.topology.names) - set(survivors):
            self.cluster.world.hosts[name].disk.wipe()
        self._rebuild(survivors, is_restore=True)
        self.cluster.start()
        self._log_in()

    def price_paid(self) -> int:
        return self._call(self._ada, "get_order", order=self._order())["total"]

    def price_shown(self) -> int:
        return self._call(self._ada, "get_item", item="A")["price"]


@pytest.mark.parametrize("offset", [-0.1, 0.05, 0.4])
def test_leader_dies_at_each_boundary(offset: float) -> None:
    shop = ShopWithSale(1)
    for time, price in shop.boundaries:
        shop.run_to(time + offset)
        leader = shop.cluster.leader("it")
        shop.cluster.kill(leader)
        shop.run_to(time + 0.5)
        assert shop.price_paid() == price
        shop.run_to(time + 3)
        assert shop.price_shown() == price
        shop.cluster.start(leader)
    shop.cluster.check()


def test_checkouts_do_not_wait_for_the_job(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(SalesJob, "on_elected", lambda _: None)
    shop = ShopWithSale(2)
    for time, price in shop.boundaries:
        shop.run_to(time + 0.1)
        assert (shop.price_paid(), shop.price_shown()) == (price, 100)


@pytest.mark.parametrize("boundary", [0, 1], ids=["start", "end"])
def test_restore_across_a_boundary(boundary: int) -> None:
    shop = ShopWithSale(3)
    time, price = shop.boundaries[boundary]
    shop.run_to(time - 1)
    assert shop.price_shown() != price
    shop.cluster.kill(*shop.cluster.replicas)
    shop.run_to(time + 1)
    shop.restore()
    assert shop.price_paid() == price
    shop.cluster.run_for(1)
    assert shop.price_shown() == price
