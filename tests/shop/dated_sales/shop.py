"""An inventory with sales, whose log and clock a test controls."""

import msgspec

from cartnet.base import versions
from cartnet.replication.objects import group
from cartnet.shop.catalogue import commands, import_jobs, rules, view
from cartnet.shop.sales import rules as sales
from cartnet.shop.sales.commands import AdvanceSales, PutSale, RemoveSale
from cartnet.shop.settings import rules as settings
from cartnet.shop.settings.commands import SaveSettings
from cartnet.shop.settings.model import Settings
from tests.shop.log_fixture import LogFixture

DAY = 86_400


class HatShop(LogFixture):
    """The demo items, and a hat for 10.00."""

    def __init__(self, version=versions.NEWEST):
        super().__init__("inventory", "stock", version)
        group.require_version(self.replica._tables, version)
        self.put("hat", 1000, category="Men > Hats")

    def put(self, item, price, **fields):
        return self.do(commands.PutItem(None, None, item, item, price, 9, **fields))

    def edit(self, item="hat", price=None, **fields):
        self.do(commands.ChangeItem(None, None, item, None, price, None, **fields))

    def commit_job(self, *items, replace=False):
        batch = f"job{self.index}"
        self.do(commands.BeginImport(None, None, batch, replace))
        self.do(commands.AddImportItems(None, None, batch, 0, items))
        status = self.do(commands.CommitImport(None, None, batch, len(items)))
        assert status.state == "merging"

    def merge(self):
        while self.read(import_jobs.merge_position) is not None:
            self.do(commands.ContinueImport())

    def sale(self, name="sale", percent="20", start=None, end=None, **selection):
        """Put a sale, whose times are in seconds from now."""
        times = [None if each is None else self.time + each for each in (start, end)]
        return self.do(PutSale(None, None, name, percent, *times, **selection))

    def end(self, name="sale"):
        return self.do(RemoveSale(None, None, name))

    def wait(self, seconds):
        self.time += seconds
        self.do(AdvanceSales())

    def show_prior_prices(self, is_on=True):
        saved = self.read(settings.saved)
        text = msgspec.json.encode(
            Settings(name="Shop", currency="EUR", prior_prices=is_on)
        ).decode()
        self.do(SaveSettings(None, None, saved.version if saved else 0, text, "", "x"))

    def item(self, item="hat"):
        return self.read(lambda tables: rules.find(tables, item))

    def row(self, item="hat"):
        return self.read(lambda tables: view.get(tables, item))

    def prices(self, item="hat"):
        found = self.item(item)
        return found.price, found.regular_price, found.compare_at_price

    def states(self):
        return {each.sale: each.state for each in self.read(sales.list_all).sales}
