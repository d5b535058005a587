"""Series of numbers, and the job that hands them out under faults."""

from random import Random

import pytest

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.replication.objects.commands import CommandRejected
from cartnet.shop.books import series
from cartnet.shop.books.commands import (
    NumberDocuments,
    ReconcileLedger,
    StartInvoiceSeries,
)
from cartnet.shop.books.tables import LedgerRow
from tests.shop.books.bookshop import Bookshop
from tests.shop.books.entries import entry
from tests.shop.log_fixture import inventory

pytestmark = pytest.mark.standard


def numbers(entries):
    return [each["number"] for each in entries]


def number(ledger, *entries, date="2026-12-31"):
    assigned = ledger.do(NumberDocuments(date, entries))
    return [each.number for each in assigned.numbers]


def interrupt(ledger):
    series.interrupt(ledger.replica._tables, ledger.time)


def test_known_document_keeps_its_number_and_dates_never_fall():
    ledger = inventory()
    assert number(ledger, entry(5), entry(7), entry(5)) == ["INV-1", "INV-2", "INV-1"]
    late = ledger.do(NumberDocuments("2026-12-30", (entry(7), entry(9))))
    assert [(each.number, each.date) for each in late.numbers] == [
        ("INV-2", "2026-12-31"),
        ("INV-3", "2026-12-31"),
    ]


def test_reused_key_with_other_amounts_gets_a_new_number():
    ledger = inventory()
    assert number(ledger, entry(5)) + number(ledger, entry(5, 999)) == [
        "INV-1",
        "INV-2",
    ]


def test_test_payments_use_no_real_number():
    found = number(inventory(), entry(1, test=True), entry(2), entry(3, test=True))
    assert found == ["TEST-1", "INV-1", "TEST-2"]


@pytest.mark.parametrize("prefix", ["R-", "r-", "R-2", "TEST-", "legacy", "test"])
def test_prefix_that_could_repeat_a_number_is_refused(prefix):
    ledger = inventory()
    assert ledger.do(StartInvoiceSeries(None, None, "R-", 100)).next_number == "R-100"
    assert isinstance(
        ledger.do(StartInvoiceSeries(None, None, prefix)), CommandRejected
    )
    assert number(ledger, entry(1)) == ["R-100"]


def test_each_interruption_starts_one_series_that_is_named_from_the_clock():
    ledger = inventory()
    ledger.do(StartInvoiceSeries(None, None, "R-"))
    assert number(ledger, entry(1)) == ["R-1"]
    interrupt(ledger)
    assigned = ledger.do(NumberDocuments("2026-12-31", (entry(1), entry(2), entry(3))))
    assert assigned.new_series == "R-231114-221320-"
    assert [each.number for each in assigned.numbers] == [
        "R-1",
        "R-231114-221320-1",
        "R-231114-221320-2",
    ]
    interrupt(ledger)
    assert number(ledger, entry(4)) == ["R-231114-221321-1"]
    interrupt(ledger)
    ledger.do(StartInvoiceSeries(None, None, "B-", 7))
    assert number(ledger, entry(5)) == ["B-7"]


def test_row_that_is_newer_than_the_shards_list_is_not_lost():
    ledger = inventory()
    number(ledger, entry(1), entry(2))
    assert ledger.do(ReconcileLedger("shard", 1, ())).lost == 1
    assert [LedgerRow(*r).lost for r in ledger.replica.rows("ledger")] == [1, 0]
    ledger.do(ReconcileLedger("shard", 2, (entry(1), entry(2))))
    assert [LedgerRow(*r).lost for r in ledger.replica.rows("ledger")] == [0, 0]


@pytest.mark.parametrize("seed", range(3))
def test_lost_responses_and_two_leaders_leave_no_gap(shop, seed):
    random, rival, orders = Random(seed), shop.make_job(), []
    rival.on_elected()
    for _ in range(12):
        orders.append(shop.pay(shop.buy(random.choice([shop.ada, shop.bob]))))
        shop.refund(orders[-1], amount=1)
        faulty = shop.groups[random.choice(["it", "s1", "s2"])]
        faulty.answers_lost = 1
        shop.run(random.uniform(0, 1.5))
        faulty.answers_lost = 0
        job = random.choice([shop.job, rival])
        job.on_step_down()
        job.on_elected()
    rival.on_step_down()
    shop.run(4)
    journal = shop.journal()
    assert numbers(journal) == [f"INV-{count}" for count in range(1, 25)]
    stored = [each for order in orders for each in shop.documents(order)]
    assert {(e["order"], e["id"], e["number"]) for e in stored} == {
        (e["order"], e["id"], e["number"]) for e in journal if not e.get("lost")
    }


def test_shard_that_is_down_delays_no_other(shop):
    shop.pay(shop.buy(shop.bob))
    shop.groups["s2"].elect(None)
    order = shop.pay(shop.buy())
    assert numbers(shop.documents(order)) == ["INV-1"]
    shop.groups["s2"].elect("s2r0")
    shop.run(4)
    assert numbers(shop.journal()) == ["INV-1", "INV-2"]


def test_backlog_is_numbered_in_requests_that_fit(shop):
    shop.job.on_step_down()
    for _ in range(10):
        order = shop.buy(units={"mug": 1})
        for _ in range(10):
            shop.staff("issue_invoice", order=order["id"], replace=True)
    shop.job.on_elected()
    assert numbers(shop.journal(limit=1000)) == [f"INV-{n}" for n in range(1, 191)]


def lose(shop, group, *statements):
    """Change a group's tables as a recovery would, and let a new leader find that."""
    member = next(iter(shop.groups[group].members.values()))
    for statement in statements:
        member.cursor.execute(statement)
    member._tables.clear_cache()
    shop.job.on_step_down()
    shop.job.on_elected()


def test_ledger_rows_of_lost_documents_are_totalled_separately(shop):
    orders = [shop.pay(shop.buy(units={"mug": count})) for count in (1, 2)]
    lost_index = shop.documents(orders[1])[0]["id"].partition("-")[0]
    lose(shop, "s1", f"DELETE FROM documents WHERE log_index = {lost_index}")
    assert [each.get("lost", False) for each in shop.journal()] == [False, True]
    report = shop.staff("get_tax_report")
    for rows, order in zip((report["rows"], report["lost"]), orders, strict=True):
        assert sum(row["net"] + row["tax"] for row in rows) == order["total"]
    assert "has lost 1 invoices" in shop.logged[-1]["line"]


def test_old_ledger_is_rebuilt_before_a_number_is_repeated(shop):
    for session in (shop.ada, shop.ada, shop.bob, shop.ada):
        shop.documents(shop.pay(shop.buy(session)))
    before = shop.journal()
    waiting = shop.pay(shop.buy(shop.bob))
    lost_index = before[1]["id"].partition("-")[0]
    shop.groups["s1"].members["s1r0"].cursor.execute(
        f"DELETE FROM documents WHERE log_index = {lost_index}"
    )
    lose(
        shop,
        "it",
        "DELETE FROM ledger WHERE position > 1",
        "UPDATE invoice_series SET last_count = 1, entries = 1",
    )
    *rebuilt, new = shop.journal()
    assert sorted(rebuilt, key=lambda each: each["number"]) == [before[0], *before[2:]]
    assert new["order"] == waiting["id"]
    assert new["number"].startswith("INV-231114-")
    assert shop.staff("get_tax_report")["missing_numbers"] == ["INV-2"]


@pytest.fixture
def upgraded():
    """A shop that was created by release 0.6.0, and has just been upgraded."""
    shop = Bookshop(version=versions.V7)
    yield shop
    shop.stop()


def upgrade(shop):
    for group in shop.groups.values():
        group.upgrade(versions.NEWEST)


def test_older_orders_keep_the_numbers_that_browsers_printed(upgraded):
    shop = upgraded
    refunded, cancelled = shop.pay(shop.buy()), shop.pay(shop.buy(shop.bob))
    abandoned, unpaid = shop.buy(), shop.buy(shipping_method="pickup", address=None)
    shop.refund(refunded, amount=100)
    shop.skip(24 * 3600)
    shop.refund(refunded, shipping=True)
    for order in (cancelled, abandoned):
        shop.staff("cancel_order", order=order["id"])
    upgrade(shop)
    shop.run(2)
    assert "documents" not in shop.buy(units={"mug": 1})
    assert not shop.staff("get_tax_report")["keeps_books"]
    assert shop.staff("list_invoice_series")["next_number"] is None
    with pytest.raises(ApiError, match="not in the books"):
        shop.staff("issue_invoice", order=unpaid["id"])
    for prefix in ("", "3-"):
        with pytest.raises(ApiError, match="1024-2"):
            shop.staff("start_invoice_series", prefix=prefix, first=2)

    shop.staff("start_invoice_series", prefix="2026-", first=100)
    new = shop.pay(shop.buy())
    shop.run(3)
    shop.refund(refunded, amount=1)

    assert numbers(shop.documents(new)) == ["2026-100"]
    assert [(e["number"], e["date"], e["total"]) for e in shop.documents(refunded)] == [
        ("1", "2023-11-14", 8158),
        ("1-1", "2023-11-14", 100),
        ("1-2", "2023-11-15", 490),
        ("2026-101", "2023-11-15", 1),
    ]
    assert numbers(shop.documents(cancelled)) == ["2", "2-1"]
    assert shop.documents(abandoned) == []
    assert [(e["number"], e["country"]) for e in shop.documents(unpaid)] == [
        ("4", "DE")
    ]


def test_report_says_while_older_orders_are_missing(upgraded):
    shop = upgraded
    shop.pay(shop.buy())
    upgrade(shop)
    shop.run(2)
    assert not shop.staff("get_tax_report")["awaits_older_orders"]

    shop.staff("start_invoice_series", prefix="2026-", first=1)

    seen = set()
    for _ in range(20):
        report = shop.staff("get_tax_report")
        seen.add((report["awaits_older_orders"], bool(report["rows"])))
        shop.run(0.25)
    assert seen == {(True, False), (False, True)}


def test_shard_below_version_8_stores_what_older_replicas_store(shop):
    shop.groups["s1"].version = versions.V7
    shop.groups["s1"].members["s1r0"].cursor.execute("UPDATE machine SET version = 7")
    shop.groups["s1"].members["s1r0"]._tables.clear_cache()
    assert "documents" not in shop.pay(shop.buy())
    cursor = shop.groups["s1"].members["s1r0"].cursor
    (breakdown,) = cursor.execute("SELECT breakdown FROM orders").fetchone()
    assert "invoice_at" not in breakdown
    assert "country" not in breakdown
