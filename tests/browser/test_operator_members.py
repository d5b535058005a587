"""The operator's page while the members of a group change."""

from __future__ import annotations

from pathlib import Path

from playwright.sync_api import Browser, expect

from tests.browser.operating import menu, node, open_page
from tests.browser.visits import Shop, visiting
from tests.system.clusters import free_ports, temporary_cluster


def test_a_replica_comes_and_goes(chromium: Browser, tmp_path: Path) -> None:
    """One that was added and never started takes no majority away, so the group needs
    no recovery; once it is removed, it is gone from the page, with its menu."""
    groups = {"lb": 1, "s1": 1, "it": 1}
    with temporary_cluster(tmp_path / "cluster", groups, console=True) as cluster:
        cluster.start_all()
        cluster.wait_until_upgraded()
        with cluster.operator() as operator, visiting(chromium, cluster) as visits:
            page = open_page(visits, Shop(cluster, operator))
            address = f"127.0.0.1:{free_ports(1)[0]}"
            added = cluster.admin_command(f"add-replica s1 {address}")
            assert f"\nreplicas = {cluster.addresses['s1r0']} {address}\n" in added
            expect(page.locator(".topo")).to_contain_text("1 alive, 1 joining")
            again = cluster.admin_command(f"add-replica s1 {address}")
            assert again.startswith(f"s1r1 at {address} is a member already\n")
            assert "the last voter" in cluster.admin_command("remove-replica s1r0")
            assert "needs no recovery" in cluster.tool("recover", "s1").stderr
            opened = menu(page, "s1r1")
            expect(opened).to_be_visible()
            assert cluster.admin_command("remove-replica s1r1").startswith(
                "removed s1r1\n"
            )
            expect(node(page, "s1r1")).to_have_count(0)
            expect(opened).to_be_hidden()
            expect(page.locator(".entry", has_text="s1r1 was removed")).to_be_visible()
