"""A restore leaves sound books, wherever each group was cut."""

from collections import Counter
from collections.abc import Callable, Iterator
from random import Random
from typing import Any

import pytest

from cartnet.base import versions
from cartnet.replication.objects import group as groups
from cartnet.shop.books import ledger, series, shard_rules
from cartnet.shop.books.commands import (
    FinishDocuments,
    NumberDocuments,
    ReconcileLedger,
)
from cartnet.shop.books.results import Letterhead
from cartnet.shop.books.tables import LedgerRow
from cartnet.shop.checkout.stock_corrections import shard_id_of
from cartnet.shop.documents import rules as documents
from cartnet.shop.documents.results import Issuer
from cartnet.shop.documents.tables import BooksRow
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.tables import OrderRow
from cartnet.tools.backup.pending_orders import settle_orders
from cartnet.tools.backup.reconcile import after_recovery, after_restore
from cartnet.tools.backup.working_copy import GroupCopy, ShopCopy
from tests.shop.log_fixture import START
from tests.tools.backup.history import History
from tests.verification.offline.trade import TERMS

pytestmark = pytest.mark.standard

LETTERHEAD = Letterhead(Issuer("Shop"), "en", "UTC", None, None)
TODAY = "2026-12-31"


def number(
    shard: Callable[[Any], Any], inventory: Callable[[Any], Any], tasks: Any
) -> Iterator[None]:
    """Take the job's steps for a shard's unnumbered documents."""
    if tasks.entries:
        assigned = inventory(NumberDocuments(TODAY, tasks.entries))
        yield
        shard_id = ledger.group_id_of(tasks.entries[0])
        shard(FinishDocuments(shard_id, assigned.numbers, LETTERHEAD))


class NumberedHistory(History):
    """A shop's history, interleaved with the steps of the books' job."""

    def _life_of_order(self, random: Random) -> Iterator[None]:
        for _ in super()._life_of_order(random):
            yield
            yield from self.number(random.choice(["s1", "s2"]))

    def number(self, shard: str) -> Iterator[None]:
        tasks = self.logs[shard].read(shard_rules.list_tasks)
        return number(self.groups[shard], self.inventory, tasks)


def run_job(shop: ShopCopy) -> None:
    """Compare each shard with the ledger, and then number its documents."""
    inventory = shop.inventory
    for shard in shop.shards:
        shard_id = shard_id_of(shard)
        position = ledger.counts(inventory.objects, shard_id).position
        page = shard_rules.list_entries(shard.objects, None)
        inventory.apply(ReconcileLedger(shard_id, position, page.entries))
    for shard in shop.shards:
        tasks = shard_rules.list_tasks(shard.objects)
        assert not tasks.has_legacy_orders, "a settled order is in the books"
        list(number(shard.apply, inventory.apply, tasks))


def entries(inventory: GroupCopy) -> dict[str, Any]:
    """Return the ledger's entries by number."""
    rows = inventory.objects.select(LedgerRow, "TRUE")
    found = {row.number: ledger.to_entry(row) for row in rows}
    assert len(found) == len(rows), "a number is used twice"
    return found


def assert_books_match_orders(shop: ShopCopy) -> None:
    """Each order's entries that are not lost add up to what its customer has paid."""
    booked, stored = Counter[str](), set()
    intact = [each for each in entries(shop.inventory).values() if not each.lost]
    for entry in intact:
        booked[entry.order] += entry.total
    for shard in shop.shards:
        for row in shard.objects.select(OrderRow, "TRUE"):
            order = orders.to_response(shard.objects, row)
            kept = order.total - sum(refund.amount for refund in order.refunds)
            is_sold = order.payment is not None and order.status != "cancelled"
            assert booked.pop(order.id, 0) == (kept if is_sold else 0)
            for each in documents.summaries(shard.objects, row.log_index):
                stored.add((order.id, each.number))
    assert not booked
    assert stored == {(each.order, each.number) for each in intact}


@pytest.mark.parametrize(
    "seed", [0, *(pytest.param(n, marks=pytest.mark.full) for n in range(1, 12))]
)
def test_random_cuts(seed: int) -> None:
    random, history = Random(seed), NumberedHistory()
    history.play(random, 200)
    with history.copy() as whole:
        issued = entries(whole.inventory)
    assert len(issued) > 3
    for _ in range(4):
        cuts = {name: random.randint(0, history.now) for name in ("s1", "s2", "it")}
        with history.copy(**cuts) as shop:
            after_restore(shop, TERMS, now=START, made_at=START, feed_name="new")
            run_job(shop)

            assert_books_match_orders(shop)
            for each in entries(shop.inventory).values():
                if each.series == series.FIRST_PREFIX:
                    original = issued[each.number]
                    assert (each.order, each.taxes) == (original.order, original.taxes)


def test_order_that_is_cancelled_again_gets_a_credit_note() -> None:
    history = NumberedHistory()
    order = history.pay(history.buy({"A": 1}))
    list(history.number("s1"))
    before_cancellation = history.now
    history.restock(history.cancel(order))

    with history.copy(s1=before_cancellation) as shop:
        notes = after_restore(shop, TERMS, now=START, made_at=START, feed_name="new")
        run_job(shop)

        invoice, credit_note = entries(shop.inventory).values()
        assert (invoice.number, credit_note.total) == ("INV-1", -invoice.total)
        assert f"the next one is {credit_note.number}. Recent sales may" in notes[-1]


def test_rehearsal_is_not_warned_of_double_invoices() -> None:
    with NumberedHistory().copy() as shop:
        groups.mark_as_rehearsal(shop.inventory.objects, "drill")
        notes = after_restore(shop, TERMS, now=START, made_at=START, feed_name="new")

    assert "invoiced twice" not in " ".join(notes)


def test_copy_finishes_a_numbering_without_a_gap() -> None:
    history = NumberedHistory()
    history.pay(history.buy({"A": 1}))
    next(history.number("s1"))
    history.pay(history.buy({"A": 2}))

    with history.copy() as shop:
        settle_orders(shop, TERMS)
        run_job(shop)

        assert_books_match_orders(shop)
        assert list(entries(shop.inventory)) == ["INV-1", "INV-2"]


def test_each_recovery_names_another_series() -> None:
    history, upcoming = NumberedHistory(), set()
    for now in (START, START + 1):
        with history.copy() as shop:
            after_recovery(shop.inventory, now)
            upcoming.add(series.list_series(shop.inventory.objects).next_number)
    assert len(upcoming - {"INV-1"}) == 2


def test_recovery_writes_no_books_before_the_upgrade() -> None:
    """Replicas of an older release may still join, and they lack the table."""
    with NumberedHistory().copy() as shop:
        groups.set_version(shop.inventory.objects, versions.V7)

        assert after_recovery(shop.inventory, START) == []
        assert shop.inventory.objects.get(BooksRow, 1) is None
