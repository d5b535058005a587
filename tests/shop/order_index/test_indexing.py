"""Filling the index of orders, and erasing addresses from it."""

import pytest

from cartnet.base import versions
from cartnet.shop.machines import old_rules
from cartnet.shop.order_index import indexer, machine
from cartnet.shop.order_index.job import INDEX_SECONDS, OrderIndexJob
from cartnet.shop.orders.tables import MAY_OWE_ON_DELIVERY
from tests.shop.order_index.indexed_shop import IndexedShop


@pytest.fixture
def shop():
    shop = IndexedShop()
    yield shop
    shop.stop()


def read_batch(shop):
    return shop.wait(shop.store().read(indexer.read_batch))[0]


def delete_ada(shop, order):
    shop.staff("cancel_order", order=order["id"])
    shop.ask("delete_account", shop.ada, password="correct horse")


def test_order_is_indexed_again_after_each_change(shop):
    order = shop.sell("Zoë@Example.ORG")
    shop.index()
    assert (shop.emails(), shop.terms()) == (["zoë@example.org"], ["mug"])

    shop.pay(order)
    (invoice,) = shop.documents(order)
    for tracking in ("RR1", "RR2"):
        shop.staff("ship_order", order=order["id"], tracking=tracking)
        assert shop.waiting() == 1
        shop.index()

    terms = ["bank", "mug", "rr1", "rr2", invoice["number"].lower()]
    assert (shop.waiting(), shop.terms()) == (0, sorted(terms))


def test_order_waits_for_its_invoice_number_without_further_entries(shop):
    shop.job.on_step_down()
    order = shop.sell("ada@example.com", shop.ada)
    shop.pay(order)
    shop.index()
    assert (shop.waiting(), read_batch(shop).entries) == (1, ())

    shop.job.on_elected()
    (invoice,) = shop.documents(order)
    shop.index()

    assert shop.waiting() == 0
    assert invoice["number"].lower() in shop.terms()


def test_orders_that_wait_for_numbers_do_not_hide_older_ones(shop, monkeypatch):
    monkeypatch.setattr(indexer, "BATCH_ORDERS_MAX", 1)
    shop.job.on_step_down()
    shop.sell("old@example.com", shop.ada)
    shop.pay(shop.sell("new@example.com", shop.ada))

    buyers = shop.staff("find_buyers")["buyers"]

    assert [each["email"] for each in buyers] == ["new@example.com", "old@example.com"]


def test_lookups_of_an_order_that_lost_its_revision_enter_the_digest_once(shop):
    """PostgreSQL can store such an order, and a restore can bring it to replicas."""
    shop.sell("ada@example.com", shop.ada)
    shop.index()

    def index_again(tables):
        tables.cursor.execute("UPDATE orders SET lookup_revision = 0")
        machine._index(tables, 0, 0, indexer.read_batch(tables)[0])
        return tables.take_changes()[machine.LookupRow]

    ((old, new),) = shop.groups["s1"].query(index_again)
    assert old == new


def test_erasure_clears_the_address(shop):
    order = shop.sell("ada@example.com", shop.ada)
    shop.index()
    delete_ada(shop, order)
    assert shop.emails() == [None]


def test_erasure_after_the_read_is_not_undone(shop):
    order = shop.sell("ada@example.com", shop.ada)
    shop.staff("cancel_order", order=order["id"])
    command = read_batch(shop)
    shop.ask("delete_account", shop.ada, password="correct horse")

    shop.wait(shop.store().propose(command))

    assert (shop.emails(), shop.waiting()) == ([None], 0)


def test_correction_after_the_read_is_not_missed(shop):
    order = shop.sell("ada@example.com", shop.ada)
    command = read_batch(shop)
    shop.staff("correct_order", order=order["id"], contact={"email": "b@example.com"})

    shop.wait(shop.store().propose(command))
    assert (shop.emails(), shop.waiting()) == ([None], 1)
    shop.index()
    assert shop.emails() == ["b@example.com"]


def test_repeated_command_changes_nothing(shop):
    shop.sell("ada@example.com", shop.ada)
    command = read_batch(shop)
    for _ in range(2):
        shop.wait(shop.store().propose(command))
        assert (shop.terms(), shop.waiting()) == (["mug"], 0)


@pytest.mark.parametrize("limit", ["BATCH_ORDERS_MAX", "_BATCH_BYTES"])
def test_job_follows_a_full_batch_with_the_next_and_then_rests(
    shop, monkeypatch, limit
):
    monkeypatch.setattr(indexer, limit, 1)
    for _ in range(3):
        shop.sell("ada@example.com", shop.ada)
    assert len(read_batch(shop).entries) == 1
    job = OrderIndexJob(shop.job_context(shop.logged))
    job.on_elected()
    shop.run(1)
    assert shop.waiting() == 0

    shop.sell("ada@example.com", shop.ada)
    shop.run(2)
    assert shop.waiting() == 1
    shop.skip(INDEX_SECONDS)
    assert shop.waiting() == 0
    job.on_step_down()


def test_payments_that_an_older_release_recorded_leave_the_owed_orders(
    shop, monkeypatch
):
    shop.change_settings(payment_methods=[{"id": "on_delivery"}])
    paid, owed = shop.sell("ada@example.com"), shop.sell("bob@example.com")
    with monkeypatch.context() as older:
        older.setattr(old_rules, "SETTLED_ORDERS", versions.Capability(99))
        shop.pay(paid)
    candidates = f"SELECT order_id FROM orders WHERE {MAY_OWE_ON_DELIVERY}"
    assert len(shop.rows(candidates)) == 2

    shop.index()
    shop.index()

    assert shop.rows(candidates) == [(owed["id"],)]
    assert read_batch(shop).order_indexes == []
