"""A real cluster sells over HTTP, and loses nothing when its leaders are killed."""

import json

import pytest

from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.probes import request

pytestmark = pytest.mark.quick

ONE_SHARD = {"lb": 3, "s1": 3, "it": 3}


def call(cluster, path, body=None, session="", key=""):
    """Repeat a request until the shop is available, and return its response."""

    def answer():
        status, text = request(cluster, f"/api/v1{path}", body, session, None, key)
        return None if status in (0, 503, 504) else (status, text)

    status, text = eventually(answer, f"{path} is answered")
    assert status < 300, text
    return json.loads(text)


def test_order_survives_the_death_of_every_leader(tmp_path):
    with temporary_cluster(tmp_path / "cluster", ONE_SHARD, console=True) as cluster:
        cluster.start_all()
        cluster.wait_until_upgraded()
        session = call(cluster, "/session/guest", {})["session"]
        call(cluster, "/cart/items", {"item": "B", "quantity": 3}, session, "add")
        terms = {"expected_total": 750, "contact": {"email": "guest@example.org"}}
        order = call(cluster, "/checkout", terms, session, "buy")

        for group in cluster.groups:
            leader = cluster.wait_for_leader(group)
            assert cluster.admin_command(f"kill {leader}") == f"killed {leader}\n"
            cluster.wait_for_leader(group, other_than=leader)

        assert order["status"] == "placed"
        assert call(cluster, f"/orders/{order['id']}", None, session) == order
        assert call(cluster, "/items/B")["stock"] == 97
        cluster.stop()
