"""Visits are counted once amid faults, upgrades and restores."""

import pytest

from cartnet.shop.documents.days import date_at
from cartnet.shop.visits.sources import DIRECT
from cartnet.shop.visits.tally import VisitTally
from cartnet.verification.simulator.world import EPOCH
from tests.released import LATEST, source
from tests.shop.memory import quiet
from tests.simulator.assertions import assert_reached
from tests.simulator.restored_shop import RestoredShop

SHOP = {"visits": True, "users": 1, "starved": False, "terms": None, "sale": 0}


def test_leaders_and_web_servers_die() -> None:
    assert_reached(
        "crash leader",
        "a repeated batch of visits was ignored",
        "a kill lost unsent visits",
        "a day had too many sources",
        "visits of a closed day were ignored",
        sizes={"lb": 1, "s1": 1, "it": 3},
        target="it",
        faults=("crash leader", "crash after commit", "client cut"),
        pause_seconds=1.0,
        **SHOP,
    )


def test_upgrade() -> None:
    """Both releases count visits, under the same limit of sources."""
    assert_reached(
        "visits were counted",
        "a day had too many sources",
        former=source(LATEST),
        sizes={"lb": 1, "s1": 1, "it": 3},
        faults=(),
        **SHOP,
    )


class VisitedShop(RestoredShop):
    """Loses a batch of visits in a restore or a recovery, while its writer runs on."""

    def lose_second_batch(self, *visits: int, is_restore: bool) -> list[tuple[int]]:
        """Count three batches, and return the stored counts."""
        cluster = self.cluster
        client, environment = cluster.client("it", "web"), cluster.environment("web")
        tally = VisitTally(client, environment, quiet())

        def count(batch: int) -> None:
            for _ in range(visits[batch]):
                tally.count(date_at(EPOCH, "UTC"), DIRECT, lambda: "")
            cluster.run_for(5)

        cluster.start()
        self._call(self._ada, "create_account", username="ada", password="password1")
        count(0)
        survivors = [group.names[-1] for group in cluster.topology.groups]
        cluster.kill(*survivors)
        count(1)
        cluster.kill(*cluster.replicas)
        self._restart_from(survivors, is_restore=is_restore)
        count(2)
        cursor = cluster.plain_cursor(cluster.topology.inventory.names[0])
        return cursor.execute("SELECT visits FROM visit_counts").fetchall()


@pytest.mark.parametrize("is_restore", [True, False])
def test_web_server_outlives_a_loss_of_data(monkeypatch, is_restore) -> None:
    monkeypatch.setattr("cartnet.shop.visits.tally.FLUSH_SECONDS", 1)

    stored = VisitedShop(1).lose_second_batch(1, 10, 100, is_restore=is_restore)

    assert stored == [(101,)]
