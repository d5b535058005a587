"""Arrivals cost the log one entry a minute, and none while statistics are off."""

import pytest

from cartnet.replication.storage.journal import NULL_COMMAND
from cartnet.shop.visits.tally import FLUSH_SECONDS
from cartnet.verification.simulator.options import OPERATOR_PASSWORD
from cartnet.web.monitoring.observer import ClusterObserver
from tests.simulator.metered_shop import SETTLE_SECONDS, MeteredShop


class VisitedShop(MeteredShop):
    def set_statistics(self, value: str) -> None:
        login = {"username": "operator", "password": OPERATOR_PASSWORD}
        session = self._request("POST", "/session", login)["session"]
        change = {"statistics": value, "expected_version": 0}
        self._request("PATCH", "/settings", change, session)
        self.cluster.run_for(SETTLE_SECONDS)

    def count_entries_for(self, arrivals: int) -> int:
        """Return the inventory's new commands after arrivals and two idle minutes."""
        before = self._count_commands()
        for _ in range(arrivals):
            self._web.send(
                "GET", "/", Sec_Fetch_Dest="document", User_Agent="Mozilla/5.0"
            )
            self.cluster.run_until(lambda: self._web.has_response, seconds_max=1)
            assert self._web.read_response().status == 200
        self.cluster.run_for(2 * FLUSH_SECONDS + SETTLE_SECONDS)
        return self._count_commands() - before

    def _count_commands(self) -> int:
        log = self.cluster.plain_cursor("it0").execute("SELECT * FROM log")
        return sum(command != NULL_COMMAND for _, _, command, _ in log)


@pytest.mark.parametrize(("statistics", "entries"), [("off", 0), ("visits", 1)])
def test_log_entries(tmp_path, monkeypatch, statistics, entries) -> None:
    monkeypatch.setattr(ClusterObserver, "start", lambda _: None)
    shop = VisitedShop(tmp_path)
    shop.set_statistics(statistics)

    written = shop.count_entries_for(arrivals=20)

    shop.stop()
    assert written == entries
