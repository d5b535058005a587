"""An app keeps changing products while 0.8.0 is replaced host by host."""

from __future__ import annotations

import json
import time
from contextlib import closing
from http.client import HTTPConnection

import pytest

from tests.released import BEFORE_V10
from tests.released.rolling_shop import (
    OPERATOR,
    PASSWORD,
    SETTINGS,
    as_operator,
    open_old_shop,
    replace,
)
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient
from tests.web.woocommerce.app_fixture import basic


@pytest.fixture(params=["replicas", "postgresql"])
def cluster(request, tmp_path):
    """A shop of 0.8.0, in which the items B and C form a group."""
    groups, engine = {"lb": 3, "s1": 3, "it": 3}, ""
    if request.param == "postgresql":
        groups, engine = {"lb": 3}, request.getfixturevalue("server").database("apps")
    with temporary_cluster(tmp_path / "cluster", groups, engine=engine) as cluster:
        cluster.configure(extra=f"{OPERATOR}[console]\nproxies = 127.0.0.1\n")
        open_old_shop(cluster, BEFORE_V10)
        (standard,) = SETTINGS["tax_rates"]
        rates = [standard, standard | {"class": "reduced", "rate": "1"}]
        as_operator(
            cluster,
            change_items={"items": [{"ids": ["B", "C"], "group": "G"}]},
            change_settings={"expected_version": 1, "tax_rates": rates},
        )
        yield cluster


def staff(cluster, call, args=None):
    with RetryingClient("operator", cluster.balancers, PASSWORD) as operator:
        operator.log_in()
        return operator.call(call, args or {})


def test_products_before_during_and_after_the_upgrade(cluster):
    def attempt(path, body):
        headers = {"Authorization": basic(key), "X-Forwarded-Proto": "https"}
        headers["X-Forwarded-For"] = "127.0.0.1"
        method, content = ("PUT", json.dumps(body)) if body else ("GET", None)
        with closing(HTTPConnection("127.0.0.1", cluster.console_port, 60)) as http:
            http.request(method, f"/wp-json/wc/v3/products{path}", content, headers)
            response = http.getresponse()
            return response.status != 503 and (response.status, json.load(response))

    def request(path, body=None, status=200):
        result = eventually(lambda: attempt(path, body), f"{path} responds")
        assert result[0] == status, result
        return result[1]

    def shown_after_draft():
        for status in ("draft", "publish"):
            request(parent, {"status": status, "featured": True})
        return [each["sku"] for each in request(f"{parent}/variations?status=publish")]

    key = staff(cluster, "create_app_key", {"name": "erp", "scope": "read_write"})
    cluster.environment = {}
    listen = f"tcp:{cluster.console_port}:interface=127.0.0.1"
    web = "web", "--role=console", f"--console={listen}", "--admin=none"
    cluster.start(*web)
    cluster.wait_for_output("web", "serving after")
    (copy,) = request("?sku=A")
    read_at = time.time()
    parent = f"/{request('?sku=B')[0]['parent_id']}"
    # The old inventory cannot store ignored fields, but still records the key's use.
    key = staff(cluster, "create_app_key", {"name": "pim", "scope": "read_write"})
    request(parent, {"featured": True})
    eventually(lambda: staff(cluster, "list_apps")["apps"][1]["used_at"], "it is saved")
    for host in range(3):
        assert shown_after_draft() == ["C", "B"]
        for name in ("reduced", "standard"):
            request(parent, {"tax_class": name})
        replace(cluster, host)
    cluster.wait_until_upgraded()

    eventually(lambda: time.time() > read_at + 2, "the copy's date has passed")
    staff(cluster, "change_item", {"item": "A", "price": 1500})
    request(f"/{copy['id']}", copy, status=409)
    staff(cluster, "change_item", {"item": "C", "hidden": True})
    assert shown_after_draft() == ["B"]
    for name in ("reduced", ""):
        assert request(parent, {"tax_class": name})["tax_class"] == name
    cluster.stop()
    assert not list(cluster.folder.glob("db/*.set-aside-*"))
