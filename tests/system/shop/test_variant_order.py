"""A new shop accepts its first order of variants without a retry."""

from tests.system.clusters import temporary_cluster
from tests.system.web import api


def test_first_variant_position_succeeds_at_once(tmp_path):
    groups = {"lb": 1, "s1": 1, "it": 1}
    with temporary_cluster(tmp_path / "cluster", groups, console=True) as cluster:
        cluster.start_all()
        cluster.wait_until_upgraded()
        operator = {"username": "operator", "password": cluster.operator_password()}
        bearer = "Bearer " + api(cluster, "POST", "/session", operator)["session"]
        change = {"items": [{"ids": ["A"], "variant_position": 2}]}

        api(cluster, "PATCH", "/inventory", change, Authorization=bearer)

        assert api(cluster, "GET", "/items/A")["variant_position"] == 2
