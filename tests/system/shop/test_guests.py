"""A guest's orders move to their new account, on both engines."""

import pytest

from tests.system.clusters import temporary_cluster
from tests.system.customers import PASSWORD, RetryingClient

OUTSIDE = "[shop]\npayment = outside\n"


def buy(guest, key):
    guest.call("add_to_cart", {"item": "A", "quantity": 1})
    return guest.call("checkout", {"contact": {"email": "a@example.org"}}, key=key)[
        "id"
    ]


@pytest.mark.parametrize("on_postgresql", [False, True])
def test_orders_move_to_the_account(request, tmp_path, on_postgresql):
    options = {"extra": OUTSIDE}
    if on_postgresql:
        options["engine"] = request.getfixturevalue("server").database(tmp_path.name)
        options["groups"] = {"lb": 1}
    with temporary_cluster(tmp_path / "shop", **options) as cluster:
        cluster.start_all()
        cluster.wait_until_upgraded()
        for name in ("ada", "bob", "cyd", "dan"):
            with RetryingClient(name, cluster.balancers) as customer:
                customer.session = customer.call("create_guest")["session"]
                cancelled, unpaid = buy(customer, "first"), buy(customer, "second")
                customer.call("cancel_order", {"order": cancelled})

                account = {"username": name, "password": PASSWORD, "keep_orders": True}
                customer.call("create_account", account | {"email": "a@example.org"})
                customer.log_in()

                newer, older = customer.call("list_orders")["orders"]
                assert (newer["id"], older["id"]) == (unpaid, cancelled)
                assert older["changes"][0]["by"] == name
                # The guest's idempotency keys were not transferred.
                assert buy(customer, "second") != unpaid
        cluster.stop()
        if not on_postgresql:
            checked = cluster.tool("check")
            assert checked.returncode == 0, checked.stdout
