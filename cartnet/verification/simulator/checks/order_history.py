"""Checks that shards, inventory, order feed and customers agree about each order.

For the manual:

:invariant I3: Stock is reserved only for unpaid orders, and only cancelled or refunded
    items can be waiting to go back into stock.
:invariant I4, I5: The units that a checkout allocates either end up in a placed order
    or go back into stock. Only a cancellation, a refund, a swap or an exchange with
    ``restock_returned`` restocks them, once and for good.
:invariant I7: An unpaid order is cancelled once its payment deadline has passed, as
    measured by the latest timestamp in the Raft log. The cancellation never comes
    before the deadline, and comes at most 2 s after it if the group has a leader. An
    open Stripe session is closed first. Once cancelled, the order is never placed.
:invariant F1: A subscription delivers its events in order, without gaps or repeats, and
    resumes where it stopped after a reconnection. The order event stream contains each
    event of each shard exactly once.
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import Final

from cartnet.verification.simulator.checks.effect_times import EffectTimes
from cartnet.verification.simulator.checks.inventory_model import InventoryModel
from cartnet.verification.simulator.checks.order_model import Purchase
from cartnet.verification.simulator.checks.shard_model import ShardModel
from cartnet.verification.workload import models
from cartnet.verification.workload.findings import Tally
from cartnet.verification.workload.history import OperationHistory
from cartnet.verification.workload.linearizable import TimedStep
from cartnet.verification.workload.order_reader import OrderFeedReader

STATUS_TRANSITIONS: Final = {
    None: ("unpaid", "placed"),
    "unpaid": ("unpaid", "placed", "cancelled"),
    "placed": ("placed", "cancelled"),
    "cancelled": ("cancelled",),
}
"""The statuses that an order may have after an event, by its previous status."""


def check_transitions(model: ShardModel, tally: Tally) -> None:
    """Check that every status change of an order is a legal transition."""
    known: dict[str, str] = {}
    for event in model.orders.events:
        before = known.get(event.order)
        tally.require(
            "I4 I7 an order's status only changes in legal ways",
            event.status in STATUS_TRANSITIONS[before],
            event,
            " came after ",
            before,
        )
        known[event.order] = event.status


def check_restocks(model: ShardModel, inventory: InventoryModel, tally: Tally) -> None:
    """Check that exactly the cancelled orders were restocked.

    The lines of an order with refunds are restocked by those refunds instead.
    """
    for name, order in model.orders.known.items():
        group_id, _, index = name.rpartition("-")
        returned = ((group_id, int(index)), None) in inventory.restocks
        tally.require(
            "I3 I4 I5 exactly the cancelled orders are restocked",
            returned == order.should_restock
            and (order.held_until is None or order.status == "unpaid"),
            name,
            ": ",
            order,
            ", returned: ",
            returned,
        )


def stock_change_steps(
    inventory: InventoryModel, effect_times: EffectTimes
) -> Iterator[TimedStep]:
    """Yield each restock and swap as a step for the inventory's linearizability."""
    for at, order, lines in inventory.stock_changes:
        began, ended = effect_times.interval(at)
        yield TimedStep(
            models.restock_step(lines), began, ended, f"{order} returned {lines}"
        )


def check_cancellations(
    history: OperationHistory,
    inventory: InventoryModel,
    effect_times: EffectTimes,
    tally: Tally,
) -> None:
    """Check that an order was restocked before its cancellation was acknowledged."""
    for operation in history.operations:
        if operation.call != "cancel_order" or operation.outcome != "ok":
            continue
        group_id, _, index = operation.args["order"].rpartition("-")
        restock = inventory.restocks.get(((group_id, int(index)), None))
        ended = None if restock is None else effect_times.interval(restock)[1]
        tally.require(
            "S7 an order is restocked before its cancellation is acknowledged",
            restock is None
            or (ended is not None and ended < (operation.returned or 0)),
            operation,
            ", but it was restocked at ",
            ended,
        )


def check_feed(
    reader: OrderFeedReader,
    inventory: InventoryModel,
    shards: Mapping[str, ShardModel],
    tally: Tally,
) -> None:
    """Check each event read from the order feed against the shard's model."""
    models_by_id = {model.group_id: model for model in shards.values()}
    for offset, order in reader.events.items():
        group_id, number = inventory.feed[offset - 1]
        event = models_by_id[group_id].orders.events[number - 1]
        model = models_by_id[group_id].orders.begun[event.order]
        tally.require(
            "P13 F3 each event in the order feed has the lines of its time",
            Purchase.from_json(order) == model.purchase_after(event.swaps),
            *(order, " at ", offset, ", not ", model),
        )
        received = [order[name] for name in ("id", "status", "delivery")]
        tally.require(
            "F3 each event in the order feed matches its shard's event",
            received == [event.order, event.status, event.delivery or "open"]
            and order.get("tracking") == event.tracking,
            order,
            " at ",
            offset,
            ", not ",
            event,
        )


def check_feed_complete(
    shards: Iterable[ShardModel], inventory: InventoryModel, tally: Tally
) -> None:
    """Check that, after convergence, the order feed has every event of every shard."""
    for model in shards:
        published = [
            number for group, number in inventory.feed if group == model.group_id
        ]
        tally.require(
            "F1 the order feed has each shard's events once and in order",
            published == [*range(1, len(model.orders.events) + 1)],
            model.group_id,
            " has ",
            len(model.orders.events),
            " events, but the feed has ",
            published,
        )
