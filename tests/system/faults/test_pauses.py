"""A paused process makes requests late, but does not make them fail (L9)."""

from __future__ import annotations

from tests.system.clusters import FOUR_GROUPS, temporary_cluster
from tests.system.pauses import TIMING, check_pauses


def test_one_process(tmp_path):
    with temporary_cluster(tmp_path / "shop", console=True, extra=TIMING) as shop:
        shop.start_all()

        check_pauses(shop, "all", with_web=True)

        assert "this process stalled for" in shop.logs()


def test_one_of_three_hosts(tmp_path):
    """The paused host leads every group at first."""
    with temporary_cluster(tmp_path / "shop", extra=TIMING) as shop:
        for host in range(3):
            names = [shop.members(group)[host] for group in FOUR_GROUPS]
            options = [word for name in names for word in ("--replica", name)]
            shop.start(f"host{host}", *options, "--admin", "none")
        for group in FOUR_GROUPS:
            shop.wait_until_leads(shop.members(group)[0])

        check_pauses(shop, "host0", with_web=False)
