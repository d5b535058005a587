"""A backup that was taken while a category was being renamed."""

import pytest

from cartnet.config.configuration import Configuration
from cartnet.shop.catalogue.commands import PutItem, RenameCategory
from cartnet.shop.catalogue.renaming import rename_rules
from cartnet.shop.sales.commands import PutSale
from cartnet.tools.backup import backup
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient
from tests.verification.offline.cluster_files import ClusterFiles, topology

PASSWORD = "of the operator"


@pytest.mark.parametrize(("scan_rows", "state"), [(1, "staging"), (9, "merging")])
def test_restored_shop_finishes_the_job(tmp_path, monkeypatch, scan_rows, state):
    monkeypatch.setattr(rename_rules, "SCAN_STEP_ROWS", scan_rows)
    files, file = ClusterFiles(tmp_path), tmp_path / "shop.backup"
    for group in files.groups.values():
        group.append(b'{"upgrade":10,"required":true}')
    propose = files.groups["it"].propose
    propose(PutItem(None, None, "hat", "Hat", 1000, 9, category="Men > Hats"))
    propose(PutSale(None, None, "s", "20", categories=("Men",)))
    assert propose(RenameCategory(None, None, "Men", "Gents")).state == state
    files.close()
    source = Configuration(topology(), data=tmp_path)
    backup.run(source, file, print, print, credentials=True, files=True)

    groups = {"lb": 1, "s1": 1, "s2": 1, "it": 1}
    extra = f"[operator]\npassword = {PASSWORD}\n"
    with temporary_cluster(tmp_path / "cluster", groups, extra=extra) as cluster:
        restored = cluster.tool("restore", str(file))
        assert restored.returncode == 0, restored.stderr
        cluster.start_all()
        with RetryingClient("operator", cluster.balancers, PASSWORD) as staff:
            staff.log_in()
            eventually(lambda: staff.call("get_import")["state"] == "done", "a merge")
            hat = staff.call("get_item", {"item": "hat"})
        assert (hat["category"], hat["price"]) == ("Gents > Hats", 800)
        cluster.stop()
        assert cluster.tool("check").stdout.endswith("clean\n")
