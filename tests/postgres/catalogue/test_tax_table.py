"""The tax table on PostgreSQL, and its way from one engine to the other."""

from twisted.internet.defer import gatherResults

from cartnet.shop.tax_table.commands import DiscardTaxRates, RemoveTaxTable
from tests.importer.files import excel
from tests.postgres.two_processes import TwoProcessTestCase
from tests.shop.tax_table.ohio import COLUMBUS, SETTINGS
from tests.shop.tax_table.steps import stage, stored_batches, switch
from tests.system.bookkeeping import (
    OPERATOR,
    moved,
    run_tool,
    running,
    upload_tax_table,
    use_engine,
)
from tests.system.clusters import temporary_cluster


class BatchTests(TwoProcessTestCase):
    async def test_concurrent_batches_with_similar_ids_stay_apart(self) -> None:
        await self.open()
        stores = [each.groups["it"] for each in self.processes]
        others = ["A", "a-", "a0", "a_"]
        await gatherResults(
            [s.propose(stage(b, "43215")) for b in ("a", *others) for s in stores]
        )
        self.assertEqual((await stores[0].propose(switch("a", 1))).rows, 1)
        await stores[1].propose(RemoveTaxTable(None, None))
        await gatherResults([each.propose(DiscardTaxRates()) for each in stores])
        self.assertEqual(await stores[0].read(stored_batches), sorted(2 * others))


def test_table_and_places_survive_copies(tmp_path, engine):
    titles = ["State", "ZipCode", "TaxRegionName", "EstimatedCombinedRate"]
    workbook = excel([titles, ["OH", 43215, "Franklin", 0.08]])

    def sell(shop):
        shop.documents(shop.pay(shop.buy(address=COLUMBUS))["id"])
        (row,) = shop.staff("get_tax_report", by_place=True)["rows"]
        return row["tax_place"], row["tax"]

    groups = {"lb": 1, "s1": 1, "it": 1}
    with temporary_cluster(
        tmp_path / "shop", groups, console=True, extra=OPERATOR
    ) as cluster:
        with running(cluster) as shop:
            shop.open_shop()
            shop.change_settings(**SETTINGS)
            upload_tax_table(cluster, shop.session, workbook)
            assert sell(shop) == ("Franklin", 653)
        run_tool(cluster, "copy", "--to", engine)
        use_engine(cluster, engine)
        with running(cluster) as shop:
            assert sell(shop) == ("Franklin", 2 * 653)
        use_engine(cluster, None)
        run_tool(cluster, "copy", "--from", engine, "--data", "back")
        with moved(cluster, "back") as shop:
            assert sell(shop) == ("Franklin", 3 * 653)
        run_tool(cluster, "check")
