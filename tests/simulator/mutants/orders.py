"""Mutants of payments, restocking and the order feed."""

from itertools import count
from typing import Any

import msgspec

from cartnet.base.errors import ApiError
from cartnet.shop.checkout import allocation, restocks
from cartnet.shop.checkout.commands import Restock
from cartnet.shop.checkout.coordinator import Coordinator
from cartnet.shop.checkout.messages import call_arguments
from cartnet.shop.checkout.tables import RestockRow, ShardProgressRow
from cartnet.shop.orders import feed_offsets, fulfilment
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.tables import FeedOffsetsRow, HoldRow, OrderRow, PaymentRow
from cartnet.shop.routing.rights import RightsChecker
from tests.simulator.mutants.mutant import Replace, mutant

changed = msgspec.structs.replace


@mutant("M92", "a repeated restock returns the stock again")
def _(replace: Replace) -> None:
    def restock(tables: Any, index: int, now: int, command: Any) -> Any:
        known = tables.get(RestockRow, (command.group_id, command.index))
        if known is not None:
            tables.remove(known)
        return original(tables, index, now, command)

    original = replace(restocks, "restock", restock)


@mutant("M93", "an order expires by each replica's own clock")
def _(replace: Replace) -> None:
    clock = count()

    def expire(tables: Any, now: int, order: Any) -> Any:
        return original(tables, now - 1 + next(clock) % 2, order)

    original = replace(fulfilment, "expire", expire)


@mutant("M94", "a late payment revives a cancelled order")
def _(replace: Replace) -> None:
    def confirm(tables: Any, now: int, order: Any, *rest: Any) -> Any:
        if order.status == "cancelled":
            tables.put(HoldRow(order.log_index, now))
            order = changed(order, status="unpaid")
        return original(tables, now, order, *rest)

    original = replace(fulfilment, "confirm_payment", confirm)


@mutant("M95", "a cancelled order holds its stock until it expires")
def _(replace: Replace) -> None:
    def cancel(tables: Any, now: int, order: Any, *rest: Any, **kwargs: Any) -> None:
        hold = tables.get(HoldRow, order.log_index)
        original(tables, now, order, *rest, **kwargs)
        if hold is not None:
            tables.put(hold)

    original = replace(fulfilment, "_cancel", cancel)


@mutant("M96", "an event that is reported twice gets two feed offsets")
def _(replace: Replace) -> None:
    def assign(tables: Any, command: Any) -> Any:
        known = tables.get(ShardProgressRow, command.group_id)
        if known is not None and known.events == command.events:
            tables.put(changed(known, events=known.events - 1))
        return original(tables, command)

    original = replace(feed_offsets, "assign", assign)


@mutant("M97", "a reader that stopped within a range of offsets skips the rest")
def _(replace: Replace) -> None:
    def ranges_after(tables: Any, place: int, limit: int) -> Any:
        for each in tables.select(
            FeedOffsetsRow, "place > ? ORDER BY place LIMIT 1", place
        ):
            if each.place - each.count < place:
                place = each.place
        return original(tables, place, limit)

    original = replace(feed_offsets, "ranges_after", ranges_after)


@mutant("M98", "a late payment is never due for a refund")
def _(replace: Replace) -> None:
    def confirm(tables: Any, now: int, order: Any, *rest: Any) -> Any:
        answer = original(tables, now, order, *rest)
        paid = tables.get(PaymentRow, order.log_index)
        if paid is not None:
            tables.put(changed(paid, due=0))
        return answer

    original = replace(fulfilment, "confirm_payment", confirm)


@mutant("M99", "expired orders are never restocked")
def _(replace: Replace) -> None:
    replace(orders, "due_for_restock", lambda tables, now: ())


@mutant("M100", "a cancellation is acknowledged before its stock is returned")
def _(replace: Replace) -> None:
    async def restock_step(self: Any, saga: Any) -> None:
        command = saga.next()
        if not isinstance(command, Restock):
            await original(self, saga)
            return
        sent = self._call_inventory("take_back", call_arguments(command))
        sent.addErrback(lambda failure: failure.trap(ApiError))
        saga.on_restocked()

    original = replace(Coordinator, "_restock_step", restock_step)


@mutant("M101", "two orders get the same number")
def _(replace: Replace) -> None:
    def number(tables: Any) -> int:
        return (original(tables) + 1) // 2

    original = replace(allocation, "_next_order_number", number)


@mutant("M102", "an event shows its order's current state, not the past one")
def _(replace: Replace) -> None:
    def order_at_event(tables: Any, event: Any) -> Any:
        return orders.to_response(tables, tables.get(OrderRow, event.order_index))

    replace(orders, "order_at_event", order_at_event)


@mutant("M103", "any token allows everything")
def _(replace: Replace) -> None:
    async def require(self: Any, session: Any, right: str, deadline: float) -> Any:
        return await self.find(session, deadline)

    replace(RightsChecker, "require", require)


@mutant("M104", "a cancelled order can be marked as shipped")
def _(replace: Replace) -> None:
    def mark(tables: Any, now: int, order: Any, command: Any) -> Any:
        return original(tables, now, changed(order, status=None), command)

    original = replace(fulfilment, "mark", mark)
