"""The migration ends the same, however it is interrupted or repeated."""

import pytest

from cartnet.base import versions
from cartnet.shop.customers import migration
from cartnet.shop.customers.migration_job import PAUSE_SECONDS, OrderMigrationJob
from cartnet.shop.orders.tables import OrderRow
from tests.shop.books.bookshop import ADDRESS, Bookshop
from tests.shop.customers.copied_orders import CopiedOrders
from tests.shop.staff_orders.entries import MUG, begin_cash_sale, enter, reread

pytestmark = pytest.mark.full


@pytest.fixture
def shop():
    shop = Bookshop(version=versions.V14)
    yield shop
    shop.stop()


@pytest.fixture
def copied(shop):
    def call(name, args, session=shop.operator):
        key = shop.environment.token_bytes(8).hex()
        return shop.ask(name, session, key=key, **args)

    copied = CopiedOrders(call)
    copied.fill()
    shop.run(3)
    return copied


def upgrade(shop):
    for group in shop.groups.values():
        group.upgrade(versions.NEWEST)


def owners(copied):
    return {label: order["user"] for label, order in copied.read().items()}


def propose(shop, name, command):
    return shop.wait(shop.groups[name].members[f"{name}r0"].propose(command))


def test_job_migrates_the_orders_of_an_older_release(shop, copied):
    upgrade(shop)
    job = OrderMigrationJob(shop.job_context(shop.logged))

    job.on_elected()
    shop.run(PAUSE_SECONDS["waiting"] + 1)
    job.on_step_down()

    assert owners(copied) == copied.owners
    assert all(shop.groups[name].query(migration.is_finished) for name in shop.shards)
    assert shop.logged == []


@pytest.mark.parametrize("per_read", [1, 3, 2_000])
def test_new_leader_after_every_command(shop, copied, monkeypatch, per_read):
    """The former leaders' commands arrive late, and change nothing any more."""
    monkeypatch.setattr(migration, "_ORDERS_PER_READ", per_read)
    upgrade(shop)
    applied = []
    for name in shop.shards:
        while batch := shop.groups[name].query(migration.plan_batch):
            propose(shop, name, batch[0])
            applied.append((name, batch[0]))
    assert owners(copied) == copied.owners

    erased = {"order": copied.orders["erased"]["id"]}
    shop.staff("note_order", internal_note="After the upgrade", **erased)
    shop.staff("cancel_order", order=copied.orders["open addition"]["id"])
    finished = copied.read()
    for name, command in applied:
        propose(shop, name, command)
    assert copied.read() == finished


def test_pending_order_is_waited_for(shop):
    begun = propose(shop, "s1", begin_cash_sale("key", "mug"))
    upgrade(shop)

    assert shop.groups["s1"].query(migration.plan_batch) == []
    assert not shop.groups["s1"].query(migration.is_finished)

    shop.run(15)
    rows = shop.groups["s1"].query(lambda tables: tables.select(OrderRow, "TRUE"))
    assert [(row.order_id, bool(row.placed_at)) for row in rows] == [
        (begun.order, True)
    ]
    assert shop.groups["s1"].query(migration.plan_batch) != []


def test_new_shop_has_nothing_to_migrate(request):
    shop = Bookshop()
    request.addfinalizer(shop.stop)
    shop.buy()

    assert shop.groups["s1"].query(migration.plan_batch) == []


@pytest.mark.parametrize("is_invoiced", [False, True])
@pytest.mark.parametrize("email", ["ADA@example.com", "bob@example.com", None])
def test_only_an_invoice_shows_that_a_copy_is_the_erased_buyers(
    shop, email, is_invoiced
):
    first = shop.pay(shop.buy()) if is_invoiced else shop.buy()
    buyer = {"address": ADDRESS, "contact": {"email": email} if email else {}}
    link = {"copied_from": first["id"], "ships_with": first["id"]}
    addition = shop.pay(enter(shop, {"lines": [MUG], **buyer, **link}))
    shop.staff("mark_order", order=addition["id"], delivery="shipped")
    if is_invoiced:
        shop.staff("mark_order", order=first["id"], delivery="shipped")
    else:
        shop.staff("cancel_order", order=first["id"])
    shop.run(3)
    shop.ask("delete_account", shop.ada, password="correct horse")

    upgrade(shop)
    for command in shop.groups["s1"].query(migration.plan_batch):
        propose(shop, "s1", command)

    is_erased = reread(shop, addition)["user"] == "~"
    assert is_erased == (is_invoiced and email == "ADA@example.com")
