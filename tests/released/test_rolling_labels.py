"""Labels, the product feed and apps arrive as 0.7.0 is replaced host by host."""

from __future__ import annotations

import json
from contextlib import closing
from http.client import HTTPConnection

import pytest

from tests.released.rolling_shop import (
    OLD_TOTAL,
    OPERATOR,
    PASSWORD,
    as_operator,
    open_old_shop,
    replace,
    sell,
)
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient
from tests.web.feeds.reader import parse
from tests.web.woocommerce.app_fixture import basic

SHIPMENTS = "/api/v1/shipments.csv"
LABELS = "Order ID,Tracking Number\n1,1Z999AA10123456784\n"


@pytest.fixture(params=["replicas", "postgresql"])
def cluster(request, tmp_path):
    """A shop with three orders from 0.7.0. One host and the web server are new."""
    groups, engine = {"lb": 3, "s1": 3, "it": 3}, ""
    if request.param == "postgresql":
        groups, engine = {"lb": 3}, request.getfixturevalue("server").database("labels")
    with temporary_cluster(tmp_path / "cluster", groups, engine=engine) as cluster:
        shared = f"{OPERATOR}[shop]\nurl = https://shop.example\n"
        cluster.configure(extra=f"{shared}[console]\nproxies = 127.0.0.1\n")
        open_old_shop(cluster)
        as_operator(cluster, change_item={"item": "A", "price": 1000})
        sell(cluster, OLD_TOTAL)
        replace(cluster, 0)
        listen = f"tcp:{cluster.console_port}:interface=127.0.0.1"
        cluster.start("web", "--role=console", f"--console={listen}", "--admin=none")
        cluster.wait_for_output("web", "serving after")
        yield cluster


def fetch(cluster, path, authorization="", body=None):
    """Return a response's body, or None if the shop asks to try again later."""
    headers = {
        "Authorization": authorization,
        "Content-Type": "text/csv",
        "X-Forwarded-Proto": "https",
        "X-Forwarded-For": "127.0.0.1",
    }
    with closing(HTTPConnection("127.0.0.1", cluster.console_port, timeout=60)) as http:
        http.request("POST" if body else "GET", path, body, headers)
        response = http.getresponse()
        content = response.read()
    assert response.status in (200, 503), content
    return content if response.status == 200 else None


def test_orders_of_the_old_release_ship_once_and_reach_apps(cluster):
    def fetch_when_ready(*args):
        return eventually(lambda: fetch(cluster, *args), f"{args[0]} responds")

    staff = f"Bearer {as_operator(cluster)}"
    for old_host in (1, 2):
        # While 0.7.0 still runs, a request may get a 503, but no wrong result.
        assert b"Columbus" in fetch_when_ready(SHIPMENTS, staff)
        feed = fetch(cluster, "/feeds/google.xml")
        assert feed is None or "A" in parse(feed)
        fetch(cluster, SHIPMENTS, staff, LABELS)
        replace(cluster, old_host)

    fetch_when_ready(SHIPMENTS, staff, LABELS)

    assert fetch_when_ready(SHIPMENTS, staff).count(b"Columbus") == 2
    assert "A" in parse(fetch_when_ready("/feeds/google.xml"))
    with RetryingClient("operator", cluster.balancers, PASSWORD) as operator:
        operator.log_in()
        key = operator.call("create_app_key", {"name": "erp", "scope": "read"})
        [shipped] = operator.call("find_orders", {"numbers": [1]})["orders"]
    assert [change["what"] for change in shipped["changes"]] == ["shipped"]
    poll = "/wp-json/wc/v3/orders?orderby=id&modified_after=2020-01-01T00:00:00Z"
    orders = json.loads(fetch_when_ready(poll, basic(key)))
    assert [(each["id"], each["status"], each["total"]) for each in orders] == [
        (3, "processing", "18.90"),
        (2, "processing", "18.90"),
        (1, "completed", "18.90"),
    ]
    cluster.stop()
    assert not list(cluster.folder.glob("db/*.set-aside-*"))
