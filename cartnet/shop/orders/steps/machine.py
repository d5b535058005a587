"""The rule that applies an order's step.

A step must always end, because its target waits for it. It is therefore exempt from the
limit on an order's changes, and is deleted without effect if it no longer applies.
"""

from typing import Final, assert_never

from msgspec.structs import replace

from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines.machine import Part
from cartnet.shop.machines.results import NoResult
from cartnet.shop.orders import contacts, copies, corrections, events, invoicing
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.commands import CancelOrder
from cartnet.shop.orders.fulfilment import cancel, previous_tracking
from cartnet.shop.orders.results import ADOPTED
from cartnet.shop.orders.steps import planner
from cartnet.shop.orders.steps.commands import CopiedContact, FollowOrder
from cartnet.shop.orders.steps.tables import (
    CancelExchange,
    CopyContact,
    JoinSuccessor,
    ListAddition,
    OrderStepRow,
    ReplaceTracking,
)
from cartnet.shop.orders.tables import OrderRow
from cartnet.shop.sessions.users import GUEST_PREFIX


def is_ready(tables: Tables, step: OrderStepRow) -> bool:
    """Return whether a step can end now, or must wait for the inventory's decision."""
    target = tables.get(OrderRow, step.log_index)
    source = tables.get(OrderRow, step.source_index)
    if target is None or source is None:
        return True  # The order was rejected, so the step is dropped.
    if isinstance(step.decode_action(), ListAddition):
        return True  # An order also lists its pending additions.
    is_pending = target.placed_at is None or source.placed_at is None
    return not is_pending and target.pending_swap is None


def _follow(
    tables: Tables, index: int, now: int, command: FollowOrder
) -> CommandResult | None:
    """Apply a step and delete it, or do nothing if it is done or not ready."""
    step = tables.get(OrderStepRow, orders.parse_log_index(command.order))
    if step is None or step.step != command.step or not is_ready(tables, step):
        return None
    target, source = (
        orders.by_id(tables, command.order),
        tables.get(OrderRow, step.source_index),
    )
    if target is None or source is None:
        tables.remove(step)
        return None
    if _is_outdated(target, step, command.copied):
        return corrections.OUTDATED_CONTACT
    tables.remove(step)
    result: CommandResult = NoResult()
    match action := step.decode_action():
        case CopyContact():
            assert command.copied is not None, "the command is not outdated"
            if GUEST_PREFIX not in (source.username, target.username):
                corrections.follow(tables, now, target, command.copied, step.by)
        case ReplaceTracking():
            _replace_tracking(tables, now, target, action, step.by)
        case JoinSuccessor():
            adopted = replace(target, added_to=source.log_index)
            events.record(
                tables, now, adopted, ADOPTED, step.by, unmailed=True, followed=True
            )
        case ListAddition():
            tables.put(copies.with_addition(tables, target, source.log_index))
        case CancelExchange():
            assert step.by is not None, "only staff refund"
            ending = CancelOrder(None, None, command.order, action.restock, by=step.by)
            result = cancel(tables, index, now, target, ending, step.by)
        case _:
            assert_never(action)
    return invoicing.write_due(tables, index, now, target, result)


def _is_outdated(
    target: OrderRow, step: OrderStepRow, copied: CopiedContact | None
) -> bool:
    """Return whether the target has changed since the leader built its new contact."""
    if not isinstance(action := step.decode_action(), CopyContact):
        return False
    return (
        copied is None
        or copied.replaces != contacts.digest(target.contact)
        or copied.fields != planner.select_copyable(target, action.fields)
    )


def _replace_tracking(
    tables: Tables, now: int, target: OrderRow, action: ReplaceTracking, by: str | None
) -> None:
    """Replace the number without a mail. The source's mail covers the whole parcel."""
    if planner.has_tracking(target, action.old):
        tracking = action.new or previous_tracking(tables, target)
        tracked = replace(target, tracking=tracking)
        events.record(tables, now, tracked, "tracked", by, unmailed=True, followed=True)


SHARD: Final = Part((OrderStepRow,), (_follow,))
