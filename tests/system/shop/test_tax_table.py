"""Uploads of tax tables while the inventory's leader dies, with real processes."""

from concurrent.futures import ThreadPoolExecutor

from tests.shop.tax_table.ohio import COLUMBUS, SETTINGS
from tests.system import failpoint
from tests.system.bookkeeping import OPERATOR, bookkeeper, upload_tax_table
from tests.system.clusters import temporary_cluster

GROUPS = {"lb": 1, "s1": 1, "it": 3}
STAGE = "cartnet.shop.tax_table.handlers:TaxTableHandlers._stage"
FILES = [
    b"Country,State,ZIP,Rate\nUS,OH,10000...49999,7",
    b"Country,State,ZIP,Rate\nUS,OH,43000...92999,8",
]


def test_overlapping_uploads_survive_a_failover(tmp_path):
    folder = tmp_path / "shop"
    with temporary_cluster(folder, GROUPS, console=True, extra=OPERATOR) as cluster:
        cluster.start("console", "--role", "console", "--admin", "none")
        cluster.start_each(failpoint.wrapper(STAGE))
        cluster.wait_for_output("console", "console  http")
        with bookkeeper(cluster) as shop, ThreadPoolExecutor() as pool:
            shop.open_shop()
            shop.change_settings(**SETTINGS)
            cluster.wait_until_leads("it0")
            # Each upload sends one part at a time, so at least one is staged by then.
            failpoint.arm(cluster, "it0", after_calls=len(FILES))
            uploads = [
                pool.submit(upload_tax_table, cluster, shop.session, file)
                for file in FILES
            ]
            cluster.wait_until_killed("it0")
            for each in uploads:
                each.result()

            expected = {40_000: "7", 50_000: "8"}[shop.staff("get_tax_table")["rows"]]
            for postcode in ("43001", "45999"):
                order = shop.buy(address={**COLUMBUS, "postcode": postcode})
                assert [each["rate"] for each in order["taxes"]] == [expected]
