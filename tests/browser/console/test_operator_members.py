"""The operator's page during a change of a group's members."""

from pathlib import Path

from playwright.sync_api import Browser, expect

from tests.browser.browsers import ShopHelper, open_browsers
from tests.browser.operator_page import node, open_menu, open_page
from tests.system.clusters import free_ports, temporary_cluster


def test_add_and_remove_a_replica(chromium: Browser, tmp_path: Path) -> None:
    """A new replica that never starts does not cost the group its majority.

    When it is removed, it disappears from the page, and its open menu closes.
    """
    groups = {"lb": 1, "s1": 1, "it": 1}
    with temporary_cluster(tmp_path / "cluster", groups, console=True) as cluster:
        cluster.start_all()
        cluster.wait_until_upgraded()
        with (
            cluster.operator() as operator,
            open_browsers(chromium, cluster) as browsers,
        ):
            page = open_page(browsers, ShopHelper(cluster, operator))
            address = f"127.0.0.1:{free_ports(1)[0]}"
            added = cluster.admin_command(f"add-replica s1 {address}")
            assert f"\nreplicas = {cluster.addresses['s1r0']} {address}\n" in added
            expect(page.locator(".topo")).to_contain_text("1 alive, 1 joining")
            again = cluster.admin_command(f"add-replica s1 {address}")
            assert again.startswith(f"s1r1 at {address} is a member already\n")
            assert "the last voter" in cluster.admin_command("remove-replica s1r0")
            assert "needs no recovery" in cluster.tool("recover", "s1").stderr
            opened = open_menu(page, "s1r1")
            expect(opened).to_be_visible()
            assert cluster.admin_command("remove-replica s1r1").startswith(
                "removed s1r1\n"
            )
            expect(node(page, "s1r1")).to_have_count(0)
            expect(opened).to_be_hidden()
            expect(page.locator(".entry", has_text="s1r1 was removed")).to_be_visible()
