"""``cartnet check`` finds damaged books, but not what the shop repairs by itself."""

import pytest

from cartnet.base import versions
from cartnet.verification import document_checks, ledger_checks, shop_checks
from cartnet.verification.report import CheckReport
from tests.shop.books.bookshop import Bookshop
from tests.shop.staff_orders.entries import MUG, enter
from tests.verification.replays import replayed

INTERRUPT = ("it", "UPDATE books SET interrupted_at = 1")
OLD_LEDGER = (
    ("it", "DELETE FROM ledger WHERE count > 4"),
    ("it", "UPDATE invoice_series SET last_count = 4, entries = 4"),
)
GAP = (
    ("it", "DELETE FROM ledger WHERE count IN (2, 3)"),
    ("it", "UPDATE invoice_series SET entries = entries - 2"),
)


@pytest.fixture(scope="module")
def sold():
    """The tables of a shop that has numbered seven documents.

    On s1, INV-1 is partly refunded by INV-2, and INV-3 is replaced through INV-4 by
    INV-5. On s2, INV-6 is cancelled by INV-7.
    """
    shop = Bookshop()
    refunded, replaced = shop.pay(shop.buy()), shop.buy()
    shop.refund(refunded, lines=[{"item": "book", "quantity": 1}], amount=7)
    for _ in range(2):
        shop.staff("issue_invoice", order=replaced["id"], replace=True)
    shop.journal()
    shop.staff("cancel_order", order=shop.pay(shop.buy(shop.bob))["id"])
    assert len(shop.journal()) == 7
    shop.stop()
    return shop


@pytest.fixture
def groups(sold):
    groups = replayed(sold)
    for group in groups.values():
        group.cursor.execute("SAVEPOINT test")
    yield groups
    for group in groups.values():
        group.cursor.execute("ROLLBACK TO test")


def check(groups, *edits, shards=("s1", "s2")):
    for name, statement in edits:
        assert groups[name].cursor.execute(statement).rowcount, statement
    report, present = CheckReport(), [groups[name] for name in shards]
    ledger_checks.check(present, groups["it"], report)
    document_checks.check(present, report)
    return report


def edit(number, path, value):
    """Change a field of one of s1's documents."""
    return "s1", (
        f"UPDATE documents SET content = json_set(content, '$.{path}', {value})"
        f" WHERE json_extract(content, '$.number') = 'INV-{number}'"
    )


def notes(report):
    return [note for section in report.sections.values() for note in section.notes]


def test_sound_books(groups):
    report = check(groups)
    assert (report.clean, notes(report)) == (True, [])
    assert [report[name].summary for name in ("B1", "B2", "B3")] == [
        "7 numbers, 1 series",
        "7 documents",
        "3 orders in the books",
    ]


def test_files_from_before_staff_entered_orders(groups):
    groups["s1"].cursor.execute("ALTER TABLE orders RENAME staff_entry TO other")

    problems = check(groups, ("s1", "DELETE FROM documents"))["B3"].problems

    assert "has no invoice" in problems[0]


@pytest.mark.parametrize("refunded", [1, 2])
@pytest.mark.parametrize("is_shipped", [False, True])
def test_free_exchange_needs_an_invoice_only_for_shipped_goods(refunded, is_shipped):
    shop, mugs = Bookshop(), [{**MUG, "quantity": 2}]
    original = shop.pay(shop.buy(units={"mug": 2}))["id"]
    shop.staff("mark_order", order=original, delivery="shipped")
    quote = shop.staff("quote_exchange", order=original, returned=mugs, lines=mugs)
    free = enter(shop, quote["arguments"])
    shop.refund(free, lines=[{**MUG, "quantity": refunded}])
    if is_shipped:
        shop.staff("mark_order", order=free["id"], delivery="shipped")
    shop.journal()
    shop.stop()
    groups = replayed(shop)

    assert check(groups).clean
    problems = check(groups, ("s1", "DELETE FROM documents"))["B3"].problems
    assert len(problems) == (2 if is_shipped and refunded == 1 else 1)


@pytest.mark.parametrize(
    ("guarantee", "problem", "edits"),
    [
        ("B1", "the ledger lacks INV-2 to INV-3", GAP),
        ("B1", "counts 7 documents, but the ledger has 5", [GAP[0], INTERRUPT]),
        ("B1", "lacks INV-8", [("it", "UPDATE invoice_series SET last_count = 8")]),
        (
            "B1",
            "INV-7 does not fit",
            [("it", "UPDATE invoice_series SET last_count = 6")],
        ),
        ("B1", "'INV-' was never started", [("it", "DELETE FROM invoice_series")]),
        (
            "B1",
            "2 documents have the number INV-1",
            [("it", "UPDATE ledger SET count = 1, number = 'INV-1' WHERE count = 6")],
        ),
        (
            "B2",
            "ledger row in: tax_place",
            [("it", "UPDATE ledger SET tax_place = 'Kent' WHERE count = 2")],
        ),
        (
            "B1",
            "INV-3 is dated before",
            [("it", "UPDATE ledger SET day = day + 1 WHERE count = 2")],
        ),
        ("B2", "ledger row in: date", [edit(1, "date", "'2020-01-01'")]),
        ("B2", "ledger row in: amounts", [edit(2, "taxes[0].net", 1)]),
        ("B2", "has had 2 documents, but 0 are", [("s2", "DELETE FROM documents")]),
        ("B2", "is not in the books", [("s2", "UPDATE orders SET invoice_at = NULL")]),
        ("B3", "rates do not add up", [edit(1, "total", 1)]),
        ("B3", "its credit notes show 5", [edit(4, "fee", 5)]),
        ("B3", "INV-4, which names none", [edit(4, "invoice.number", "'INV-5'")]),
        ("B3", "net at 7 % after its refunds", [("s1", "DELETE FROM refunds")]),
        ("B3", "has no invoice", [("s1", "DELETE FROM documents")]),
        (
            "B3",
            "comes to 0 tax at 19 %",
            [("s2", "DELETE FROM documents WHERE part = 1")],
        ),
        ("B3", "cannot be read", [("s2", "UPDATE documents SET content = '{'")]),
        ("B4", "INV-5 of s1 is not in the ledger", OLD_LEDGER),
    ],
)
def test_damage(groups, guarantee, problem, edits):
    assert problem in " ".join(check(groups, *edits)[guarantee].problems)


@pytest.mark.parametrize(
    ("note", "edits"),
    [
        ("2 documents of s2 missing from the ledger", [*OLD_LEDGER, INTERRUPT]),
        ("the ledger lacks INV-2 to INV-3", [*GAP, INTERRUPT]),
        ("5 documents of s1 missing from", [("it", "UPDATE ledger SET lost = 1")]),
        (
            "2 documents of s2 only in the ledger",
            [
                ("s2", "DELETE FROM documents"),
                ("s2", "UPDATE orders SET documents = 0"),
            ],
        ),
        (
            "2 documents of s2 not numbered yet",
            [("s2", "UPDATE documents SET content = json_remove(content, '$.date')")],
        ),
    ],
)
def test_what_a_restore_leaves_is_only_noted(groups, note, edits):
    report = check(groups, *edits)
    assert report.clean, "\n".join(report.lines())
    assert note in " ".join(notes(report))


def test_rows_of_a_lost_shard_stay_in_the_books(groups):
    report = check(groups, shards=["s1"])
    assert (report.clean, notes(report)) == (True, [])


def test_order_of_a_shard_that_was_upgraded_later_matches_its_allocation():
    shop = Bookshop()
    shop.groups["s1"].version = versions.V7
    member = shop.groups["s1"].members["s1r0"]
    member.cursor.execute("UPDATE machine SET version = 7")
    member._tables.clear_cache()
    assert "documents" not in shop.buy()
    groups, section = replayed(shop), CheckReport()["S8"]
    shop_checks.check_checkouts([groups["s1"]], groups["it"], section, all_shards=False)
    shop.stop()
    assert section.problems == []
