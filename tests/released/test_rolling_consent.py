"""Consent and review requests begin once release 0.11.0 has left a shop."""

from __future__ import annotations

import pytest

from tests.released import BEFORE_V13
from tests.released.rolling_shop import (
    CHECKOUT,
    OPERATOR,
    as_operator,
    open_old_shop,
    replace,
    start,
)
from tests.system.clusters import temporary_cluster
from tests.system.customers import RetryingClient
from tests.system.line_clients import ErrorResponse, LineClient

WORDING = "Send me news."
SETTINGS = {
    "expected_version": 1,
    "product_reviews": True,
    "marketing_consent_text": WORDING,
    "review_request_days": 1,
}


@pytest.fixture(params=["replicas", "postgresql"])
def cluster(request, tmp_path):
    groups, engine = {"lb": 3, "s1": 3, "it": 3}, ""
    if request.param == "postgresql":
        server = request.getfixturevalue("server")
        groups, engine = {"lb": 3}, server.database(request.node.originalname)
    with temporary_cluster(
        tmp_path / "cluster", groups, engine=engine, extra=OPERATOR
    ) as cluster:
        open_old_shop(cluster, BEFORE_V13)
        yield cluster


def buy(cluster, host, **args):
    with RetryingClient("", [cluster.balancers[host]]) as guest:
        guest.session = guest.call("create_guest")["session"]
        guest.call("add_to_cart", {"item": "A", "quantity": 1})
        return guest.call("checkout", {**CHECKOUT, **args})


def test_upgrade(cluster):
    replace(cluster, 0)
    session = as_operator(cluster)

    def staff(call, host=0, **args):
        with LineClient(cluster.balancers[host]) as client:
            return client.call(call, args, session=session)

    early = buy(cluster, 0)
    assert "marketing_consent" not in early
    as_operator(cluster, correct_order={"order": early["id"], "remove": ["phone"]})

    # An older process would drop the consent when it corrects an order.
    if "it" in cluster.groups:
        removal = {"order": early["id"], "remove": ["marketing_consent"]}
        for call, args in (("change_settings", SETTINGS), ("correct_order", removal)):
            with pytest.raises(ErrorResponse, match="still being upgraded"):
                staff(call, **args)
        with pytest.raises(ErrorResponse, match="marketing_consent"):
            buy(cluster, 0, marketing_consent=WORDING)
    else:
        staff("change_settings", **SETTINGS)
        with pytest.raises(ErrorResponse, match="unavailable"):
            staff("correct_order", 1, order=early["id"], contact={"phone": "030 1"})

    for host in (1, 2):
        cluster.stop(f"host{host}")
        start(cluster, host)
        if "it" in cluster.groups:
            cluster.wait_until_serving()
    cluster.wait_until_serving()
    cluster.wait_until_upgraded()
    if "it" in cluster.groups:
        as_operator(cluster, change_settings=SETTINGS)
    order = {"order": buy(cluster, 2, marketing_consent=WORDING)["id"]}

    kept = staff("correct_order", **order, contact={"phone": "030 1"})
    assert kept["marketing_consent"] == WORDING
    removed = staff("correct_order", **order, remove=["marketing_consent"])
    assert "marketing_consent" not in removed
    assert removed["changes"][-1]["unmailed"]
    cluster.stop()
    assert not list(cluster.folder.glob("db/*.set-aside-*"))
