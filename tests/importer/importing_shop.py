"""Imports files into a whole shop in memory, with the real course of an import."""

from contextlib import closing
from io import BytesIO
from itertools import count

import msgspec

from cartnet.base import versions
from cartnet.base.currencies import Currency
from cartnet.base.errors import ApiError
from cartnet.importer.fields.columns.headers import parse_column_map
from cartnet.importer.fields.context import ImportOptions
from cartnet.importer.importer import Importer, read_plan
from cartnet.shop.catalogue.results import DescribedItems
from cartnet.tools.operator_client import call_directly, run_blocking
from cartnet.web.files.plan_runners import PlanHost
from tests.importer.files import TODAY, export_csv, items
from tests.shop.market import Market


class ImportingShop(Market):
    """A shop that has one item of its own, so that no import replaces the demo.

    :ivar today: the day on which files are read.
    """

    def __init__(self, version=versions.NEWEST):
        super().__init__(version=version)
        self.today = TODAY
        self._runs = count()
        self.import_text("id,name,price\nown,Own,1.00\n")

    def import_text(self, text, columns="", *, replace=False, **options):
        """Import a file, assert that it has no errors, and return the report."""
        chosen = ImportOptions(parse_column_map(columns) if columns else {}, **options)
        file = BytesIO(text.encode() if isinstance(text, str) else text)
        plan = PlanHost(file, chosen, Currency(None, 2), self.today, call_directly)
        with closing(plan):
            run_blocking(read_plan(plan, lambda _: None))
            importer = Importer(self, plan, f"run{next(self._runs)}", lambda _: None)
            running = importer.run("items.csv", replace=replace, dry_run=False)
            report = run_blocking(running).report
        assert report.errors == ()
        return report

    def import_as_before(self, text, columns=""):
        """Store a file's items without their further options, as 0.11.0 did."""
        chosen = ImportOptions(parse_column_map(columns) if columns else {})
        staged = [{"stock": 0} | msgspec.to_builtins(i) for i in items(text, chosen)]
        batch = f"run{next(self._runs)}"
        self.ask("stage_items", self.operator, batch=batch, part=0, items=staged)
        self.ask("import_items", self.operator, batch=batch, parts=1)

    async def call_all(self, calls):
        responses = []
        for each in calls:
            args = msgspec.json.decode(msgspec.json.encode(each.args))
            try:
                response = self.ask(each.name, self.operator, **args)
                responses.append(msgspec.json.encode(response))
            except ApiError as error:
                responses.append(error)
        return responses

    async def pause(self, seconds):
        self.run(seconds)

    @property
    def items(self):
        """The imported items, by id."""
        found, args = {}, {}
        while args.get("after", "") is not None:
            response = self.ask("list_items", self.operator, **args)
            page = msgspec.convert(response, DescribedItems)
            found |= {each.id: each for each in page.items if each.id != "own"}
            args = {"after": page.next}
        return found

    def export(self):
        return export_csv(list(self.items.values()), 2)


def texts(report):
    return " ".join(each.text for each in report.notices)
