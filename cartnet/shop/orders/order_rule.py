"""The steps that surround a change of an order in a shard's state machine."""

from collections.abc import Callable
from enum import Enum, auto
from functools import wraps
from typing import Any, Final

from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines import idempotency
from cartnet.shop.machines.machine import Rule
from cartnet.shop.machines.results import NoResult
from cartnet.shop.orders import invoicing
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.fulfilment import SWAPPING, check_not_busy
from cartnet.shop.orders.tables import OrderRow

type Change = Callable[[Tables, int, int, OrderRow, Any], CommandResult | None]
"""A rule that also gets its command's order, after the time."""


class Wait(Enum):
    """The unfinished work on an order during which a rule responds ``unavailable``."""

    NOTHING = auto()
    SWAP = auto()
    SWAP_AND_STEP = auto()

    def check(self, tables: Tables, order: OrderRow) -> CommandRejected | None:
        if self is Wait.SWAP_AND_STEP:
            return check_not_busy(tables, order)
        is_swapping = self is Wait.SWAP and order.pending_swap is not None
        return SWAPPING if is_swapping else None


NOTHING: Final = Wait.NOTHING
SWAP: Final = Wait.SWAP
SWAP_AND_STEP: Final = Wait.SWAP_AND_STEP


def order_rule(
    *,
    waits_for: Wait,
    keyed: bool,
    writes_documents: bool,
    if_missing: CommandResult | None,
    respond: Callable[[Tables, OrderRow], CommandResult] = orders.to_response,
) -> Callable[[Change], Rule]:
    """Turn a change of the order ``command.order`` into a rule.

    The rule finds the order, returns any stored outcome, waits, applies the change,
    stores the outcome, and writes the documents that are due. Only ``respond`` has a
    default. The others are decisions, and old logs must replay with the same ones.

    :param keyed: Whether it is a change by staff whose idempotency key stores the
        outcome. The change then returns only a rejection or None, and the rule responds
        with the order.
    :param if_missing: The result if the order does not exist.
    :param respond: Builds a keyed rule's response from the changed order.
    """

    def decorate(change: Change) -> Rule:
        @wraps(change)  # The state machine reads the annotation of `command`.
        def rule(
            tables: Tables, index: int, now: int, command: Any
        ) -> CommandResult | None:
            order = orders.by_id(tables, command.order)
            if order is None or (keyed and command.by is None):
                return if_missing

            def apply() -> Any:
                wait = waits_for.check(tables, order)
                return wait or change(tables, index, now, order, command)

            result: CommandResult | None
            if keyed:  # A stored outcome is returned even while the order is busy.
                result = idempotency.apply_staff_command(
                    tables, index, now, command, command.by, apply
                ) or respond(tables, orders.reload(tables, order))
            elif wait := waits_for.check(tables, order):
                return wait
            else:
                result = change(tables, index, now, order, command)
            if not writes_documents:
                return result
            return invoicing.write_due(tables, index, now, order, result or NoResult())

        return rule

    return decorate
