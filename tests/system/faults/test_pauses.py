"""A paused process makes requests late, but does not make them fail (L9)."""

from cartnet.supervisor.stalls import FREQUENT_STALLS
from tests.system.clusters import FOUR_GROUPS, temporary_cluster
from tests.system.conditions import eventually
from tests.system.pauses import TIMING, check_pauses, pause
from tests.system.picture_client import request


def test_one_process(tmp_path):
    with temporary_cluster(tmp_path / "shop", console=True, extra=TIMING) as shop:
        shop.start_all()

        check_pauses(shop, "all", with_web=True)

        assert "this process stalled for" in shop.logs()


def test_frequent_stalls_are_listed(tmp_path):
    groups = {"lb": 1, "s1": 1, "it": 1}
    with temporary_cluster(tmp_path / "shop", groups, console=True) as shop:
        shop.start_all()

        def is_listed():
            pause(shop, "all", 2)
            return (
                b'cartnet_problem{kind="stall_warning"' in request(shop, "/metrics")[1]
            )

        eventually(is_listed, "the stalls are listed")

        assert shop.logs().count("this process stalled for") >= FREQUENT_STALLS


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
