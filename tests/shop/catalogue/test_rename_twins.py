"""A shop that renames categories charges what its twin does, which renames none."""

from functools import partial
from unittest.mock import patch

import msgspec
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import replace

from cartnet.base.categories import path_and_ancestors
from cartnet.base.errors import ApiError
from cartnet.replication.objects.commands import CommandRejected
from cartnet.shop.catalogue import commands, import_jobs, rules, view
from cartnet.shop.catalogue.renaming import rename_rules
from cartnet.shop.catalogue.sale_periods import SalePeriods
from cartnet.shop.discounts.commands import PutDiscount
from cartnet.shop.pricing.order_prices import quote_cart
from cartnet.shop.pricing.results import Choice
from cartnet.shop.sales import rules as sales
from cartnet.shop.settings.model import Settings
from cartnet.verification import catalogue_checks
from cartnet.verification.report import ReportSection
from cartnet.verification.shop_checks import ReplayedGroup
from tests.shop.dated_sales.shop import DAY, HatShop

ITEMS = ("0", "B", "cap", "hat", "zip")
CODES = ("ONE", "TWO")
USED = ("Men", "Men", "Men > Hats", "Men > Hats > Wool", "Mend", "Kids", "Kids > Hats")
SPARE = ("Gents", "Gents > Hats", "Men > Caps", "Männer")

paths = st.sampled_from(USED * 2 + SPARE)
some_paths = st.lists(paths, max_size=2)
items = st.sampled_from(ITEMS)
percent = st.sampled_from(("10", "20", "50"))
price = st.sampled_from((500, 800, 1000))
sale = st.sampled_from(("a", "b", "c"))
days = st.sampled_from((None, DAY, 5 * DAY))


def action(name, *arguments):
    return st.tuples(st.just(name), *arguments)


puts = action("put", items, price, paths, some_paths)
offers = st.one_of(
    action("sale", sale, percent, days, days, some_paths, some_paths),
    action("exclude", sale, paths),
    action("end", sale),
    action("code", st.sampled_from(CODES), some_paths),
)
waits = action("wait", st.sampled_from((1, DAY, 4 * DAY, 29 * DAY)))
edits = st.one_of(
    puts,
    action("edit", items, price, st.booleans()),
    action("remove", items),
    action("stock", items),
)
changes = st.one_of(offers, waits, edits)
renames = st.tuples(
    st.integers(0, 9),
    st.sampled_from(("Gents", "Caps", "Männer", "Men", "Hats", "Kids")),
    st.sampled_from((None, None, None, "", "Kids > ")),
    st.lists(st.one_of(changes, action("step")), max_size=8),
)


class Twins:
    """Sends each change to both shops, and compares them after every log entry.

    :ivar swaps: The committed renamings. They translate a name for the twin.
    :ivar moved_past: The parents that a category has left or entered. They have no
        equivalent in the twin.
    """

    def __init__(self):
        self.shop, self.twin = HatShop(), HatShop()
        self.swaps, self.moved_past, self.pending = [], set(), None
        self.both(lambda shop, _: shop.show_prior_prices())

    def in_twin(self, path):
        for old, new in reversed(self.swaps):
            for one, other in ((old, new), (new, old)):
                if f"{path} > ".startswith(f"{one} > "):
                    path = other + path[len(one) :]
                    break
        return path

    def both(self, change):
        results = [
            change(self.shop, tuple),
            change(self.twin, lambda names: tuple(map(self.in_twin, names))),
        ]
        mine, other = (isinstance(each, CommandRejected) for each in results)
        assert mine == other, results
        self.compare()

    def selectable(self, names):
        return [each for each in names if each not in self.moved_past]

    def put(self, item, price, category, extra):
        self.both(
            lambda shop, names: shop.put(
                item,
                price,
                category=names([category])[0],
                extra_categories=names(extra),
            )
        )

    def edit(self, item, price, hidden):
        self.both(lambda shop, _: shop.edit(item, price, hidden=hidden))

    def remove(self, item):
        self.both(lambda shop, _: shop.do(commands.RemoveItem(None, None, item)))

    def stock(self, item):
        self.both(lambda shop, _: shop.do(commands.ChangeStock(None, None, item, 1)))

    def sale(self, name, percent, start, days, selected, excluded):
        self.both(
            lambda shop, names: shop.sale(
                *(name, percent, start, days and (start or 0) + days),
                categories=names(self.selectable(selected)),
                excluded_categories=names(self.selectable(excluded)),
            )
        )

    def exclude(self, name, path):
        if old := self.shop.read(partial(sales.find, name=name)):
            excluded = self.selectable([*old.excluded_categories, path])
            self.both(
                lambda shop, names: shop.sale(
                    name, old.percent, excluded_categories=names(excluded)
                )
            )

    def end(self, name):
        self.both(lambda shop, _: shop.end(name))

    def code(self, code, selected):
        command = PutDiscount(None, None, code, "25")
        self.both(
            lambda shop, names: shop.do(
                replace(command, categories=names(self.selectable(selected)))
            )
        )

    def wait(self, seconds):
        self.both(lambda shop, _: shop.wait(seconds))

    def step(self):
        self.shop.do(commands.ContinueImport())
        self.compare()

    def rename(self, number, name, parent, meanwhile):
        rows = self.shop.read(lambda tables: view.page(tables, "", 99))
        used = [a for row in rows for a in path_and_ancestors(row.category or "")]
        if not used or self.moved_past:
            return
        old = used[number % len(used)]
        own_parent = old.removesuffix(old.rpartition(" > ")[2])
        new = (own_parent if parent is None else parent) + name
        if f"{new} > ".startswith(f"{old} > "):
            return
        started = self.shop.do(commands.RenameCategory(None, None, old, new))
        self.pending = None if isinstance(started, CommandRejected) else (old, new)
        self.compare()
        self.run(meanwhile)
        while self.shop.read(import_jobs.merge_position) is not None:
            self.step()

    def run(self, actions):
        for name, *arguments in actions:
            getattr(self, name)(*arguments)

    def compare(self):
        if self.pending:
            self.follow_job(*self.pending)
        seen = self.shop.read(partial(observe, self.shop.time, self.in_twin))
        assert seen == self.twin.read(partial(observe, self.twin.time, str))
        section, cursor = ReportSection(), self.shop.replica.cursor
        catalogue_checks.check(ReplayedGroup("it", cursor, 0, True), section)
        assert not section.problems

    def follow_job(self, old, new):
        state = self.shop.read(partial(import_jobs.status, batch=None)).state
        if state == "merging":
            self.swaps.append((old, new))
            before, after = ({*path_and_ancestors(each)[:-1]} for each in (old, new))
            self.moved_past = before ^ after
        if state != "staging":
            self.pending = None


def observe(now, translate, tables):
    """Return all that depends on categories, with their names as the twin has them."""
    seen = []
    for row in view.page(tables, "", 99):
        item = rules.find(tables, row.item)
        names = [item.category or "", *(item.extra_categories or ())]
        seen += [
            [translate(each) for each in names],
            replace(item, category=None, extra_categories=None),
            row.price_history,
            SalePeriods(tables, now).find(row),
        ]
    cart, shop = [(item, 1) for item in ITEMS], Settings(name="Shop", currency="EUR")
    for code in (None, *CODES):
        try:
            quote = quote_cart(tables, now, 0, cart, shop, Choice(discount_code=code))
            seen.append(msgspec.json.encode(quote))
        except ApiError as error:
            seen.append(error.code)
    return seen


def compare_twins(stock, past, jobs, future):
    """Run a history in both shops, and return the renamings that took effect."""
    with (
        patch.object(rename_rules, "SCAN_STEP_ROWS", 2),
        patch.object(import_jobs, "IMPORT_STEP_ROWS", 2),
    ):
        twins = Twins()
        twins.run([*stock, *past])
        for job in jobs:
            twins.rename(*job)
        # A new sale makes every item show the prior price that its past gives it.
        twins.run([*future, ("wait", 1), ("sale", "all", "90", None, None, [], [])])
    return twins.swaps


HISTORIES = (
    st.lists(puts, min_size=2, max_size=5),
    st.lists(st.one_of(offers, waits, changes), min_size=4, max_size=14),
    st.lists(renames, min_size=1, max_size=3),
    st.lists(changes, max_size=4),
)


@pytest.mark.full
@given(*HISTORIES)
@settings(max_examples=100, deadline=None)
def test_no_price_ever_differs(stock, past, jobs, future):
    compare_twins(stock, past, jobs, future)


def test_dated_exclusion_and_ended_sale_survive_there_and_back():
    stock = [
        ("put", "0", 500, "Men", []),
        ("put", "zip", 800, "Kids", ["Men > Hats > Wool"]),
    ]
    past = [
        ("sale", "a", "50", None, DAY, ["Gents"], []),
        ("sale", "b", "20", None, None, ["Men"], []),
        ("code", "ONE", ["Men > Hats"]),
        ("wait", 4 * DAY),
        ("exclude", "b", "Men > Hats > Wool"),
        ("wait", DAY),
    ]
    meanwhile = [("step",), ("put", "B", 500, "Men", []), ("remove", "0")]
    jobs = [(0, "Gents", None, meanwhile), (0, "Men", None, [("stock", "zip")])]
    swaps = compare_twins(stock, past, jobs, [])
    assert swaps == [("Men", "Gents"), ("Gents", "Men")]
