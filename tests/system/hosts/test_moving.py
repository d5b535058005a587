"""A shop moves in from Shopify, with real processes and a real picture server."""

from tests.system.clusters import temporary_cluster
from tests.system.hosts.old_shop import (
    move_in,
)


def test_shopify_export_moves_in(tmp_path):
    groups = {"lb": 1, "s1": 1, "it": 3}
    with temporary_cluster(tmp_path / "shop", groups, console=True) as cluster:
        move_in(cluster)
