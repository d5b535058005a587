"""The recipe in docs/operator/cluster.md turns one server into three hosts."""

from tests.system.conditions import eventually
from tests.system.deployment import shop
from tests.system.deployment.internet import ORIGIN, internet_of, needs_servers
from tests.system.deployment.servers import blocks
from tests.system.deployment.workstation import Workstation
from tests.system.minio import BUCKET, needs_minio

pytestmark = [needs_servers, needs_minio]


def has_nine_voters(server):
    listed = server.run(f"{shop.CARTNET} ctl list")
    return listed.count(" alive ") == 9 and "learner" not in listed


def test_a_busy_shop_grows_and_then_survives_its_first_server(tmp_path):
    (start,) = blocks("Opening the shop")
    with internet_of(tmp_path, 3) as internet:
        first, *others = servers = [internet.server(number) for number in range(3)]
        first.run(start)
        shop.turn_on_bucket(internet, first)
        picture = shop.add_lamp(internet, first)
        workstation = Workstation(tmp_path / "workstation", servers)

        with shop.Guests(first) as guests:
            for commands in blocks("Growing from one server"):
                guests.wait_for_order()
                workstation.run(commands)
            eventually(lambda: has_nine_voters(first), "all replicas vote", pause=0.5)
            guests.wait_for_order()
        shop.wait_until_uploaded(*servers)
        for server in servers:
            # The domain points only to the first host, which passes challenges on.
            assert internet.get(server, picture) == shop.PICTURE
            assert server.path(shop.INI).read_text() == first.path(shop.INI).read_text()
        for number, server in enumerate(servers):
            copies = server.path(f"/var/lib/cartnet/it{number}.pictures")
            name = picture.rpartition("/")[2]
            eventually(lambda: list(copies.rglob(name)), "a copy")  # noqa: B023

        first.destroy()
        with shop.Guests(others[0]) as later:
            later.wait_for_order()
        orders = shop.all_orders(others[1])
        assert orders >= {*guests.orders, *later.orders}
        internet.get(others[1], f"{ORIGIN}/readyz?scope=host")

        shop.wait_until_uploaded(*others)
        verified = others[0].run(f"{shop.CARTNET} backup --verify {BUCKET}")
        assert f"{len(orders):,} orders, 1 uploaded picture" in verified
        folders = [each.path("/var/lib/cartnet/backups") for each in others]
        eventually(
            lambda: [file for each in folders for file in each.glob("*.backup")],
            "a scheduled backup on a new host",
        )

        # A host that has lost its disk copies from the others, not from the bucket.
        again = internet.server(0)
        output = Workstation(tmp_path / "later", [again]).run(
            f"ssh root@10.0.0.1 mkdir /etc/cartnet\n"
            f"scp {workstation.folder}/hosts/10.0.0.1/* root@10.0.0.1:/etc/cartnet/\n"
            f"ssh root@10.0.0.1 {blocks('Replacing a lost server')[0]}"
        )
        assert "restore" not in output
        eventually(lambda: has_nine_voters(again), "all replicas vote", pause=0.5)
        assert shop.all_orders(again) == orders
