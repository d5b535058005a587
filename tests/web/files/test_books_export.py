"""The journal and the tax report as CSV files."""

import csv
import io
from collections import Counter
from decimal import Decimal
from random import Random

import pytest

from cartnet.web.files import books_export
from tests.web.http_harness import ConsoleHarness, asset_folder

GROUP = "0123456789abcdef"
FILES = ("documents.csv", "tax-report.csv")


@pytest.fixture
def console(tmp_path):
    harness = ConsoleHarness(asset_folder(tmp_path))
    yield harness
    harness.stop()


def entry(index, *taxes, **fields):
    """Return a ledger entry with the given rates, net amounts and taxes."""
    total = sum(net + tax for _, net, tax in taxes)
    return {
        "id": f"{index}-0",
        "kind": "invoice" if total >= 0 else "credit_note",
        "order": f"{GROUP}-{index}",
        "order_number": index,
        "currency": "EUR",
        "decimals": 2,
        "country": "DE",
        "total": total,
        "taxes": [{"rate": rate, "net": net, "tax": tax} for rate, net, tax in taxes],
        **fields,
    }


def call(console, name, **args):
    """Make a call at the inventory, as the books' job would."""
    results = []
    console.shop.send(console.shop.inventory.leader, name, args).addBoth(results.append)
    assert not isinstance(getattr(results[0], "value", None), Exception), results[0]


def enter(console, entries, **legacy_times):
    call(console, "number_documents", entries=entries, legacy_times=legacy_times)


def download(console, path, separator=","):
    """Return a file's name and rows. The standard library reads the response."""
    wire = console.connect()
    wire.send("GET", f"/api/v1/{path}", Authorization=f"Bearer {console.operator()}")
    response = wire.open_response()
    text = response.read().decode("utf-8-sig")
    assert response.status == 200, text
    rows = csv.DictReader(io.StringIO(text), delimiter=separator)
    return response.headers.get_filename(), list(rows)


def test_plain_sums_equal_the_tax_report(console, monkeypatch):
    """Test documents and lost ones add nothing, and lost ones leave no gap."""
    monkeypatch.setattr(books_export, "DOCUMENTS_PER_EXPORT_PAGE", 7)
    random, entries = Random(1), []
    for index in range(1, 61):
        sign = random.choice([1, 1, -1])
        taxes = [
            (rate, sign * random.choice([1, 99, 12_345]), sign * random.randrange(30))
            for rate in random.sample(["19", "8.875", None], random.randint(1, 3))
        ]
        currency, decimals = random.choice([("EUR", 2), ("JPY", 0), ("KWD", 3)])
        money = {"currency": currency, "decimals": decimals}
        entries.append(entry(index, *taxes, **money, test=random.random() < 0.2))
    enter(console, entries)
    kept = entries[:50]
    call(console, "reconcile_ledger", group_id=GROUP, position=60, entries=kept)

    expected = Counter()
    for each in entries:
        columns = ("Net", "Tax") if each in kept else ("Lost net", "Lost tax")
        for part in () if each["test"] else each["taxes"]:
            for column, amount in zip(columns, (part["net"], part["tax"]), strict=True):
                key = each["currency"], part["rate"] or "", column
                expected[key] += Decimal(amount).scaleb(-each["decimals"])
    journal, report = [download(console, name)[1] for name in FILES]
    for rows in (journal, report):
        sums = Counter()
        for row in rows:
            assert Decimal(row["Gross"]) == Decimal(row["Net"]) + Decimal(row["Tax"])
            for column in ("Net", "Tax", "Lost net", "Lost tax"):
                sums[row["Currency"], row["Rate"], column] += Decimal(row[column] or 0)
        assert sums == expected
    numbers = list(dict.fromkeys(row["Number"] for row in journal))
    real = [each for each in entries if not each["test"]]
    assert numbers == [f"INV-{n + 1}" for n in range(len(real))]


def test_cells(console):
    """A spreadsheet reads amounts as numbers, and no number or region as a date."""
    legacy = {"series": "legacy", "region": "=1+1"}
    entries = [
        entry(1, ("8.875", 1000, 89), number="1024", **legacy),
        entry(2, ("8.875", -5, 0), number="2024-2", **legacy),
    ]
    enter(console, entries, **{"1-0": 1_700_000_000, "2-0": 1_700_100_000})

    _, rows = download(console, "documents.csv?separator=;&decimal=,", ";")

    assert ["|".join(row.values()) for row in rows] == [
        "2023-11-14|1024|invoice|1|EUR|DE|'=1+1|8,875|10,00|0,89|10,89||",
        "2023-11-16|'2024-2|credit_note|2|EUR|DE|'=1+1|8,875|-0,05|0,00|-0,05||",
    ]


@pytest.mark.parametrize("file", FILES)
def test_period(console, file):
    entries = [entry(n, (None, n, 0), series="legacy", number=str(n)) for n in (1, 2)]
    enter(console, entries, **{"1-0": 1_700_000_000, "2-0": 1_700_100_000})

    name, rows = download(console, f"{file}?since=2023-11-15&until=2023-11-16")

    assert name == file.replace(".", "-2023-11-15-2023-11-16.")
    assert [row["Net"] for row in rows] == ["0.02"]


@pytest.mark.parametrize("file", FILES)
def test_refusals(console, file):
    def status(query="", **headers):
        return console.api("GET", f"/{file}?{query}", **headers).status_and_code[0]

    operator = f"Bearer {console.operator()}"
    assert status() == 401
    assert status(Authorization=f"Bearer {console.token()}") == 403
    assert status(Authorization=operator, Origin="http://elsewhere.example") == 403
    for query in ("since=%22%0A", "until=2026-02-30", "separator=x", "before=1-1"):
        assert status(query, Authorization=operator) == 400, query


def test_tax_report_by_place(console):
    places = enumerate(["Kent", "=1+1", "Kent", None], 1)
    enter(console, [entry(n, ("7", 100, 7), tax_place=name) for n, name in places])
    _, rows = download(console, "tax-report.csv?by_place=true")
    expected = [("", "0.07"), ("'=1+1", "0.07"), ("Kent", "0.14")]
    assert [(row["Place"], row["Tax"]) for row in rows] == expected
    _, (row,) = download(console, "tax-report.csv")
    assert (row["Tax"], "Place" in row) == ("0.28", False)


@pytest.mark.full
def test_tax_report_may_exceed_the_size_of_a_line(console):
    names = [f"{n:04}{96 * '町'}" for n in range(1_000)]
    taxes = [(rate, 100, int(rate)) for rate in "567"]
    entries = [entry(n, *taxes, tax_place=name) for n, name in enumerate(names, 1)]
    for start in range(0, len(entries), 20):
        enter(console, entries[start : start + 20])
    _, rows = download(console, "tax-report.csv?by_place=true")
    assert [row["Place"] for row in rows] == sorted(3 * names)
