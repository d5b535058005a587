"""Mutants of copies, successors, exchanges and the discounts that staff give."""

from typing import Any

from msgspec.structs import replace as changed

from cartnet.shop.orders import copies, fulfilment
from cartnet.shop.orders.tables import PaymentRow
from cartnet.shop.pricing import quote
from cartnet.shop.pricing.results import Choice
from cartnet.shop.refunds import moves
from cartnet.shop.staff_orders import follow_ups, machine
from cartnet.shop.staff_orders.draft_terms import Terms
from cartnet.shop.staff_orders.drafts import CopyDrafter
from cartnet.shop.staff_orders.job import PaymentMoveJob
from tests.simulator.mutants.mutant import Replace, mutant


def ignore_promise(replace: Replace, module: Any, name: str) -> None:
    """Hide from one rule that an order's payment is promised to a successor."""

    def rule(tables: Any, now: int, order: Any, command: Any) -> Any:
        payment = tables.get(PaymentRow, order.log_index)
        tables.put(changed(payment, moves_to=None))
        result = original(tables, now, order, command)
        tables.put(changed(payment, due=tables.get(PaymentRow, order.log_index).due))
        return result

    original = replace(module, name, rule)


@mutant("M440", "a pending successor does not keep out a second one")
def _(replace: Replace) -> None:
    def find_copies(*args: Any) -> Any:
        return [row for row in original(*args) if row.placed_at is not None]

    original = replace(copies, "find_copies", find_copies)


@mutant("M441", "only an order's own successors keep it from being replaced")
def _(replace: Replace) -> None:
    replace(machine, "check_not_replaced", lambda _: None)


@mutant("M442", "a promised payment can be refunded")
def _(replace: Replace) -> None:
    ignore_promise(replace, fulfilment, "confirm_refund")


@mutant("M443", "a promised payment can be moved to another order")
def _(replace: Replace) -> None:
    ignore_promise(replace, moves, "move")


@mutant("M444", "no job finishes an interrupted move")
def _(replace: Replace) -> None:
    async def serve(self: Any, shard: Any) -> bool:
        return False

    replace(PaymentMoveJob, "serve", serve)


@mutant("M445", "only the draft checks whether an order can be replaced")
def _(replace: Replace) -> None:
    replace(machine, "_check_follow_up", lambda *_: None)


@mutant("M446", "an exchange overlooks the earlier ones")
def _(replace: Replace) -> None:
    def check_exchange(order: Any, returned: Any) -> Any:
        return original(changed(order, copies=(), unit_counts=()), returned)

    original = replace(follow_ups, "check_exchange", check_exchange)


@mutant("M447", "staff can record a payment on a replaced order without being asked")
def _(replace: Replace) -> None:
    replace(fulfilment, "_check_late_payment", lambda *_: None)


@mutant("M448", "a copy loses an agreed shipping price")
def _(replace: Replace) -> None:
    replace(Terms, "set_shipping_price", lambda *_: None)


@mutant("M449", "a discount by staff goes to the wrong lines")
def _(replace: Replace) -> None:
    def staff_shares(amounts: Any, given: Any) -> Any:
        return original(amounts, changed(given, amounts=given.amounts[::-1]))

    original = replace(quote, "_staff_shares", staff_shares)


@mutant("M450", "the code that a successor inherits is checked again")
def _(replace: Replace) -> None:
    replace(Choice, "applied_code", property(lambda choice: choice.discount_code))


@mutant("M451", "a copy loses its discount")
def _(replace: Replace) -> None:
    def draft_copy(self: Any) -> Any:
        draft = original(self)
        for line in draft.arguments["lines"]:
            line.pop("discount", None)
        return draft

    original = replace(CopyDrafter, "draft", draft_copy)
