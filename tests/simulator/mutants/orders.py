"""Mutants of payments, restocking and the order feed."""

from __future__ import annotations

from itertools import count
from typing import Any

import msgspec

from cartnet.base.errors import ApiError
from cartnet.shop.accounts.rights import RightsChecker
from cartnet.shop.checkout import allocation
from cartnet.shop.checkout.commands import Restock
from cartnet.shop.checkout.coordinator import Coordinator
from cartnet.shop.checkout.tables import RestockRow, ShardProgressRow
from cartnet.shop.orders import feed_offsets, fulfilment
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.tables import FeedOffsetsRow, HoldRow, OrderRow, PaymentRow
from tests.simulator.mutants.mutant import Replace, mutant

changed = msgspec.structs.replace


@mutant("M92", "stock goes back as often as it is asked for")
def _(replace: Replace) -> None:
    def take_back(tables: Any, index: int, now: int, command: Any) -> Any:
        known = tables.get(RestockRow, (command.group_id, command.index))
        if known is not None:
            tables.remove(known)
        return original(tables, index, now, command)

    original = replace(allocation, "restock", take_back)


@mutant("M93", "an order's time is over when the replica's own clock says so")
def _(replace: Replace) -> None:
    clock = count()

    def expire(tables: Any, now: int, order: Any) -> Any:
        return original(tables, now - 1 + next(clock) % 2, order)

    original = replace(fulfilment, "expire", expire)


@mutant("M94", "an order that is paid after its time is placed all the same")
def _(replace: Replace) -> None:
    def confirm(tables: Any, now: int, order: Any, *rest: Any) -> Any:
        if order.status == "cancelled":
            tables.put(HoldRow(order.log_index, now))
            order = changed(order, status="unpaid")
        return original(tables, now, order, *rest)

    original = replace(fulfilment, "confirm_payment", confirm)


@mutant("M95", "an order that is cancelled holds its stock until its time is over")
def _(replace: Replace) -> None:
    def cancel(tables: Any, now: int, order: Any, *rest: Any, **named: Any) -> None:
        hold = tables.get(HoldRow, order.log_index)
        original(tables, now, order, *rest, **named)
        if hold is not None:
            tables.put(hold)

    original = replace(fulfilment, "_cancel", cancel)


@mutant("M96", "an event that is reported twice gets two places in the feed")
def _(replace: Replace) -> None:
    def place(tables: Any, command: Any) -> Any:
        known = tables.get(ShardProgressRow, command.group_id)
        if known is not None and known.events == command.events:
            tables.put(changed(known, events=known.events - 1))
        return original(tables, command)

    original = replace(feed_offsets, "assign", place)


@mutant("M97", "who has read a part of some places at once goes on behind all of them")
def _(replace: Replace) -> None:
    def parts(tables: Any, place: int, limit: int) -> Any:
        for each in tables.select(
            FeedOffsetsRow, "place > ? ORDER BY place LIMIT 1", place
        ):
            if each.place - each.count < place:
                place = each.place
        return original(tables, place, limit)

    original = replace(feed_offsets, "ranges_after", parts)


@mutant("M98", "what was paid too late is nobody's to pay back")
def _(replace: Replace) -> None:
    def confirm(tables: Any, now: int, order: Any, *rest: Any) -> Any:
        answer = original(tables, now, order, *rest)
        paid = tables.get(PaymentRow, order.log_index)
        if paid is not None:
            tables.put(changed(paid, due=0))
        return answer

    original = replace(fulfilment, "confirm_payment", confirm)


@mutant("M99", "nobody looks for orders whose time is over")
def _(replace: Replace) -> None:
    replace(orders, "due_for_restock", lambda tables, now: ())


@mutant("M100", "who cancels an order is told so while its stock is on its way back")
def _(replace: Replace) -> None:
    async def give_back(self: Any, saga: Any) -> None:
        command = saga.next()
        if not isinstance(command, Restock):
            await original(self, saga)
            return
        self._ask(command).addErrback(lambda failure: failure.trap(ApiError))
        saga.on_restocked()

    original = replace(Coordinator, "_restock_step", give_back)


@mutant("M101", "a number is given to two orders now and then")
def _(replace: Replace) -> None:
    def number(tables: Any) -> int:
        return (original(tables) + 1) // 2

    original = replace(allocation, "_next_order_number", number)


@mutant("M102", "an event shows its order as it is, not as it was")
def _(replace: Replace) -> None:
    def then(tables: Any, event: Any) -> Any:
        return orders.to_response(tables, tables.get(OrderRow, event.order_index))

    replace(orders, "order_at_event", then)


@mutant("M103", "any token allows everything")
def _(replace: Replace) -> None:
    async def require(self: Any, session: Any, right: str, deadline: float) -> Any:
        return await self.find(session, deadline)

    replace(RightsChecker, "require", require)


@mutant("M104", "an order that was cancelled can be marked as shipped")
def _(replace: Replace) -> None:
    def mark(tables: Any, now: int, order: Any, command: Any) -> Any:
        return original(tables, now, changed(order, status=None), command)

    original = replace(fulfilment, "mark", mark)
