"""Random codes in random layouts, none of which may be stored more generously."""

from dataclasses import replace
from datetime import UTC, date, datetime, timedelta
from decimal import Decimal
from itertools import count
from random import Random

import pytest

from cartnet.importer.uploads.discount_plan import plan_upload
from cartnet.shop.discounts.results import Discount
from cartnet.shop.settings.model import Settings
from tests import cases
from tests.importer.uploads.layouts import Cell, Page, as_csv, as_ods, as_xlsx

pytestmark = pytest.mark.standard

SHOP = Settings(currency="EUR", timezone="UTC")
TITLES = {
    "code": ["Code", "Promo code", "Gutscheincode"],
    "discount": ["Discount", "Rabatt"],
    "percent": ["Percent", "Discount %"],
    "amount": ["Amount", "Betrag"],
    "minimum": ["Minimum", "Mindestbestellwert"],
    "limit": ["Usage limit", "Max uses"],
    "used": ["Used", "Redeemed"],
    "spent": ["Spent", "Redeemed", "Eingelöst"],
    "day": ["Last day", "Gültig bis"],
    "note": ["Note", "Bemerkung"],
}
STRANGE_TITLES = {
    "code": "Card",
    **dict.fromkeys(("discount", "percent", "amount"), "Worth"),
    "minimum": "Basket",
    "limit": "Times",
    "used": "Gone",
    "spent": "Gone",
    "day": "Deadline",
    "note": "For",
}
NUMBERED_TITLES = ["1st use", "Q1 notes", "2027 campaign"]
CLEAR_DATES = [
    "{:%Y-%m-%d}",
    "{0.day}.{0.month}.{0.year}",
    "{:%d.%m.%y}",
    "{:%d %b %Y}",
]
SLASHED_DATES = ["{:%d/%m/%Y}", "{:%m/%d/%y}"]


class RandomFile:
    """A file of codes, and what its author means.

    :ivar meant: each code's terms, or None if the code must not be created.
    :ivar doubtful: the codes that may be skipped.
    :ivar remarks: for each code, the texts that may restrict it.
    """

    def __init__(self, seed, save, is_plain):
        self.random, self.is_plain = Random(seed), is_plain
        self.is_workbook = save is not as_csv
        self.meant, self.doubtful, self.remarks = {}, set(), {}
        self._numbers = count(100)
        sheets = self.random.randint(1, 3) if self.is_workbook else 1
        self.pages = [self._make_page(n) for n in range(sheets)]
        self.data = save(*self.pages)

    def _happens(self, chance=0.25):
        return self.random.random() < chance

    def _goes_wrong(self, chance=0.1):
        return not self.is_plain and self._happens(chance)

    def _make_remark(self):
        return f"Only for customer {next(self._numbers)}"

    def _make_page(self, n):
        is_named = self.is_workbook and self._happens()
        page = Page([], self._make_remark() if is_named else f"Sheet{n + 1}")
        uses = self.random.choice([["limit"], ["used"], ["limit", "spent"]])
        optional = ["minimum", *uses, "day", "note"]
        width = self.random.randint(0, len(optional))
        for table in range(self.random.randint(1, 3)):
            value = self.random.choice(["discount", "percent", "amount"])
            columns = ["code", value, *self.random.sample(optional, width)]
            if self._happens():
                self.random.shuffle(columns)
            remarks = [page.name] if is_named else []
            page.rows += [[]] * self.random.randint(0, 2)
            if self._happens():
                remarks.append(self._make_remark())
                page.rows.append([Cell(remarks[-1], width=len(columns))])
            is_strange = table > 0 and self._goes_wrong(0.3)
            page.rows.append([self._make_title(each, is_strange) for each in columns])
            if self._happens():
                page.rows[-1].append(self.random.choice(NUMBERED_TITLES))
            for _ in range(self.random.randint(1, 3)):
                self._add_codes(page, columns, remarks, is_strange)
        return page

    def _make_title(self, column, is_strange):
        if not is_strange:
            return self.random.choice(TITLES[column])
        title = STRANGE_TITLES[column]
        return f"2027 {title.lower()}" if self._happens() else title

    def _add_codes(self, page, columns, remarks, is_strange):
        """Add a few codes with the same terms, some of whose cells are merged."""
        height = self.random.randint(1, 3)
        terms, cells = {}, {}
        for column in (each for each in columns if each not in ("code", "note")):
            cells[column] = self._make_term(column, terms)
            if self._goes_wrong(0.05):
                cells[column], terms["is_void"] = Cell("#N/A"), True
        if "spent" in columns:
            terms.setdefault("uses", 1)
        merged = [each for each in cells if self.is_workbook and self._happens()]
        is_doubtful = terms.pop("is_doubtful", False) or is_strange
        is_void = terms.pop("is_void", False)
        for n in range(height):
            code, own = f"CODE{next(self._numbers)}", self._make_remark()
            row = cells | {"code": Cell(code), "note": Cell()}
            for each in merged:
                row[each] = Cell() if n else replace(cells[each], height=height)
            self.meant[code] = None if is_void else Discount(code, **terms)
            self.remarks[code] = remarks
            if "note" in columns and self._happens():
                row["note"], self.remarks[code] = Cell(own), [*remarks, own]
            elif self.is_workbook and self._happens(0.1):
                row["code"], self.remarks[code] = (
                    Cell(code, comment=own),
                    [*remarks, own],
                )
            if self.is_workbook and self._goes_wrong():
                self.meant[code] = None
                if self._happens(0.5):
                    page.hidden_rows.add(len(page.rows) + 1)
                else:
                    row["code"] = Cell(code, is_struck=True)
            if is_doubtful:
                self.doubtful.add(code)
            page.rows.append([row[each] for each in columns])

    def _make_term(self, column, terms):
        """Return a random cell, and add its meaning to ``terms``."""
        number = self.random.choice([2, 10, 75, Decimal("12.5")])
        if column in ("minimum", "limit", "day") and self._happens():
            return Cell()
        if column == "limit":
            terms["uses"] = self.random.randint(1, 50)
            return Cell(terms["uses"])
        if column == "used":
            word = self.random.choice(["no", "nein", "", "yes", "x"])
            terms["uses"] = 1
            if word in ("yes", "x"):
                terms["is_void"] = True
            return Cell(word)
        if column == "spent":
            if self._happens(0.5):
                return Cell(self.random.choice([0, "0.00"]))
            terms["is_void"] = True
            return Cell(self.random.choice([30, "50.00", "12.50"]))
        if column == "day":
            day = date(2040, 1, 1) + timedelta(self.random.randrange(999))
            end = datetime(day.year, day.month, day.day, tzinfo=UTC) + timedelta(1)
            terms["ends_at"] = int(end.timestamp())
            if self._goes_wrong(0.3):
                terms["is_doubtful"] = True
                return Cell(self.random.choice(SLASHED_DATES).format(day))
            text = self.random.choice(CLEAR_DATES).format(day)
            return Cell(day if self._happens() else text)
        if column == "percent" or (column == "discount" and self._happens(0.5)):
            unit, terms["percent"] = "%", str(number)
        else:
            unit = "€"
            terms["minimum" if column == "minimum" else "amount"] = int(number * 100)
            if self._goes_wrong():
                unit, terms["is_void"] = self.random.choice(["$", "items"]), True
        if unit in "%€" and column != "discount" and self._happens(0.5):
            unit = ""
        cell = Cell(number, unit)
        return Cell(cell.shown.replace(".", ",")) if self._happens() else cell


@pytest.mark.parametrize("save", [as_xlsx, as_ods, as_csv])
@pytest.mark.parametrize("is_plain", [True, False])
def test_codes_are_stored_as_written_or_skipped_for_a_reason(save, is_plain):
    for seed in range(cases(150)):
        file = RandomFile(seed, save, is_plain)
        report = plan_upload(file.data, SHOP, set(), 0, False, None)
        created = {each.code: each for each in report.discounts}
        context = seed, report, file.pages
        assert created.keys() <= file.meant.keys(), context
        for code, meant in file.meant.items():
            if code in created or code not in file.doubtful:
                assert created.get(code) == meant, (code, *context)
            for remark in file.remarks[code] if code in created else ():
                assert remark in str(report.notices), (code, *context)


def test_a_formula_without_a_result_is_not_an_empty_limit():
    rows = [
        ["Code", "Discount", "Usage limit"],
        ["A", "10%", "=2*3"],
        ["B", "10%", '=""'],
    ]

    report = plan_upload(as_xlsx(Page(rows)), SHOP, set(), 0, False, None)

    assert [each.code for each in report.discounts] == ["B"]
    assert "save it again" in "".join(report.skipped)


@pytest.mark.parametrize("save", [as_xlsx, as_ods])
@pytest.mark.parametrize(
    ("rows", "terms"),
    [
        ([["A", 10, Cell(50, width=2)]], {"minimum": 5000}),
        ([["A", Cell(10, width=2)]], {}),
        (
            [["A", 10, Cell(50, "€ or more"), Cell(3, "x")]],
            {"minimum": 5000, "uses": 3},
        ),
        (
            [["A", 10, "", "", Cell("1970-01-02", width=2)]],
            {"starts_at": 86_400, "ends_at": 2 * 86_400},
        ),
        ([[Cell("A", height=2), Cell(10, height=2)], [*[""] * 6, "Flyer"]], {}),
        (
            [
                ["B", "", *[""] * 4, Cell("2027 campaign", height=2)],
                ["Amount", "Code"],
                [10, "A"],
            ],
            {},
        ),
    ],
)
def test_merged_cells_and_formats_change_no_other_term(save, rows, terms):
    titles = ["Code", "Amount", "Minimum", "Usage limit", "Start", "Last day", "Note"]
    report = plan_upload(save(Page([titles, *rows])), SHOP, set(), 0, False, None)
    assert report.discounts == [Discount("A", amount=1000, **terms)]
