"""The job that flags withdrawn orders, and has holds announced."""

from functools import wraps
from types import SimpleNamespace

import pytest
from twisted.internet.defer import fail

from cartnet.base.errors import ApiError
from cartnet.shop.orders.fulfilment import APP_CHANGES_MAX
from cartnet.shop.orders.holds import sync
from cartnet.shop.orders.holds.flags import OrderFlagsRow
from cartnet.shop.withdrawals import holds_job, queries

pytestmark = pytest.mark.standard


def in_shop(test):
    @wraps(test)
    def run(shop, **fixtures):
        shop.do(shop.change_settings(withdrawal_holds=True))
        shop.do(test(shop, **fixtures))

    return run


async def levels(shop, order):
    await shop.run_job()
    return [each["level"] for each in (await shop.get(order))["shipping_holds"]]


async def announced(shop, order):
    await shop.run_job()
    changes = (await shop.get(order))["changes"]
    return [f"{c['what']} {c['note']}" for c in changes if c["by"] is None]


def flags(shop):
    shards = [shop.market.groups[name] for name in ("s1", "s2")]
    return [
        row
        for s in shards
        for row in s.query(lambda t: t.select(OrderFlagsRow, "TRUE"))
    ]


def count_writes(shop, monkeypatch):
    """Return a list that gets each command that a shard's leader proposes."""
    proposed = []
    for name in "s1", "s2":
        store = shop.market.groups[name].members[f"{name}r0"]
        monkeypatch.setattr(store, "propose", proposed.append)
    return proposed


@in_shop
async def test_hold_ends_with_the_last_statement_and_not_with_a_release(shop):
    order = await shop.paid()
    statements = [await shop.withdraw(order, shard=name) for name in ("s1", "s2")]
    assert await announced(shop, order) == ["held withdrawal"]

    await shop.staff("release_order", order=order)
    await shop.staff("resolve_withdrawal", withdrawal=statements[0])
    assert await levels(shop, order) == ["manual"]
    with pytest.raises(ApiError) as refused:
        await shop.ask("ship_order", shop.app, order=order)
    assert (refused.value.code, refused.value.details) == (
        "conflict",
        {"reason": "withdrawn"},
    )

    await shop.staff("resolve_withdrawal", withdrawal=statements[1])
    assert await announced(shop, order) == ["held withdrawal", "released withdrawal"]
    assert (await levels(shop, order), flags(shop)) == ([], [])


@in_shop
async def test_warnings_cause_no_event(shop):
    await shop.change_settings(withdrawal_holds=False)
    own, named = await shop.paid(), await shop.paid()
    await shop.withdraw(own)
    junk = await shop.withdraw(named, verified=False)
    assert [await levels(shop, each) for each in (own, named)] == [["warning"]] * 2

    await shop.staff("discard_withdrawals", withdrawals=[junk])

    assert await levels(shop, named) == []
    assert [await announced(shop, each) for each in (own, named)] == [[], []]


@in_shop
async def test_mark_outlasts_a_silent_shard_but_not_the_setting_or_a_loss(shop):
    guest_orders = [await shop.paid() for _ in range(4)]
    first = (await shop.tell_shard("s1", "list_marks"))["group_id"]
    order = next(each for each in guest_orders if each.startswith(first))
    await shop.withdraw(order, shard="s2")
    await shop.withdraw(order, verified=False, shard="s1")
    await shop.run_job()
    down = ApiError("unavailable", "s2 has no reachable leader")
    shop.clients["s2"] = SimpleNamespace(call=lambda *_, **__: fail(down))
    assert await levels(shop, order) == ["manual"]

    await shop.change_settings(withdrawal_holds=False)
    assert await levels(shop, order) == ["warning"]
    await shop.change_settings(withdrawal_holds=True)
    assert await levels(shop, order) == ["manual"]

    shop.job._shards._configured = ("s1",)  # The shard is declared lost.
    assert await levels(shop, order) == ["warning"]


@in_shop
async def test_shard_that_refuses_is_logged_once(shop):
    refusal = ApiError("internal", "the disk is full")
    shop.clients["s2"] = SimpleNamespace(call=lambda *_, **__: fail(refusal))
    await shop.run_job()
    await shop.run_job()

    assert [(event["task"], event["why"]) for event in shop.log] == [
        ("flag the withdrawn orders of shard s2", "the disk is full")
    ]


@in_shop
async def test_each_hold_of_an_exchange_has_its_own_events(shop):
    free = await shop.exchange(original := await shop.shipped())
    statement = await shop.withdraw(original)
    await shop.staff("cancel_order", order=original, returned=True)
    await shop.run_job()
    assert await announced(shop, free) == ["held exchange", "held withdrawal"]

    settled = [["exchange_settled", '"original_refunded"']]
    await shop.staff("annotate_order", order=free, meta=settled)
    await shop.staff("resolve_withdrawal", withdrawal=statement)
    await shop.run_job()

    assert (await announced(shop, free))[2:] == [
        "released exchange",
        "released withdrawal",
    ]
    assert (await announced(shop, original), flags(shop)) == ([], [])


@in_shop
async def test_shipping_ends_an_announced_hold_without_an_event(shop):
    free = await shop.exchange(original := await shop.shipped())
    await shop.staff("cancel_order", order=original, returned=True)
    await shop.run_job()

    await shop.staff("mark_order", order=free, delivery="shipped")

    assert (await announced(shop, free), flags(shop)) == (["held exchange"], [])


@in_shop
async def test_limit_of_changes_stops_only_the_event_of_a_new_hold(shop):
    order = await shop.paid()
    statement = await shop.withdraw(order)
    await shop.run_job()
    for number in range(APP_CHANGES_MAX):
        await shop.staff(
            "mark_order", order=order, delivery="open", tracking=f"T{number}"
        )
    await shop.staff("resolve_withdrawal", withdrawal=statement)
    await shop.run_job()

    await shop.withdraw(order)

    assert await levels(shop, order) == ["manual"]
    assert await announced(shop, order) == ["held withdrawal", "released withdrawal"]


@in_shop
async def test_statements_and_marks_are_read_in_pages(shop, monkeypatch):
    monkeypatch.setattr(queries, "_NAMED_ORDERS_PER_PAGE", 2)
    monkeypatch.setattr(sync, "_FLAGS_PER_PAGE", 2)
    orders = [await shop.paid() for _ in range(7)]
    statements = [await shop.withdraw(order) for order in orders]
    await shop.run_job()
    assert len(flags(shop)) == len(orders)

    for statement in statements:
        await shop.staff("resolve_withdrawal", withdrawal=statement)
    await shop.run_job()

    assert flags(shop) == []


@in_shop
async def test_job_writes_nothing_at_rest(shop, monkeypatch):
    order = await shop.paid()
    await shop.withdraw(order)
    await shop.withdraw(f"{order}99")  # A restore has dropped this order.
    unmatched = {
        "name": "Eve",
        "email": "eve@example.com",
        "contract": "x",
        "mailbox": "x",
    }
    named = await shop.paid()
    await shop.tell_shard(
        "s1", "store_withdrawal", withdrawal="f" * 16, order=named, **unmatched
    )
    shop.job.on_elected()
    shop.market.run(holds_job.PASS_SECONDS + 1)
    assert len(flags(shop)) == 1

    proposed = count_writes(shop, monkeypatch)
    shop.market.run(3 * holds_job.PASS_SECONDS)
    shop.job.on_step_down()

    assert proposed == []
