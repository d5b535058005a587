"""Buyers are listed throughout an upgrade, and 0.9.0's orders are found by phone."""

from __future__ import annotations

from tests.released import BEFORE_V11
from tests.released.rolling_shop import OPERATOR, PASSWORD, open_old_shop, replace
from tests.system.clusters import temporary_cluster
from tests.system.customers import RetryingClient
from tests.system.mail import engine

__all__ = ["engine"]


def test_buyers_and_callers_of_the_old_release(tmp_path, engine):
    def staff(host, call, **args):
        with RetryingClient("operator", [cluster.balancers[host]], PASSWORD) as client:
            client.log_in()
            return client.call(call, args)

    def sell(**contact):
        sale = {"lines": [{"item": "A", "quantity": 1}], "handed_over": True}
        total = staff(2, "quote_order", **sale)["total"]
        sale |= {"paid": {"by": "cash"}, "expected_total": total}
        return staff(2, "create_order", contact=contact, **sale)["id"]

    groups = {"lb": 3} if engine else {"lb": 3, "s1": 3, "it": 3}
    with temporary_cluster(tmp_path / "shop", groups, engine=engine) as cluster:
        cluster.configure(extra=OPERATOR)
        open_old_shop(cluster, BEFORE_V11)
        sell(name="Ann", email="ann@x.org", phone="030 123 45 67")
        order = sell(name="Otto", phone="030/12345-67")

        for upgraded in range(3):
            replace(cluster, upgraded)
            for host in range(3):
                for text in (None, "ann", "ann@x.org"):
                    [buyer] = staff(host, "find_buyers", text=text)["buyers"]
                    assert buyer["name"] == "Ann"

        page = staff(0, "find_buyers", text="+49301234567")
        found = page["buyers"] + page["without_email"]
        assert [each["name"] for each in found] == ["Ann", "Otto"]
        assert staff(0, "erase_order", order=order) == {"erased": 1}
        assert len(staff(0, "find_orders", text="1234567")["orders"]) == 1
