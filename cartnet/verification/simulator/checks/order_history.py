"""Checks that shards, inventory, order feed and customers agree about each order."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from cartnet.verification.workload import models
from cartnet.verification.workload.linearizable import Timed

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Mapping

    from cartnet.verification.simulator.checks.inventory_model import InventoryBook
    from cartnet.verification.simulator.checks.moments import Moments
    from cartnet.verification.simulator.checks.shard_model import ShardBook
    from cartnet.verification.workload.bookkeeper import Bookkeeper
    from cartnet.verification.workload.findings import Tally
    from cartnet.verification.workload.history import History

BECOMES: Final = {
    None: ("unpaid", "placed"),
    "unpaid": ("placed", "cancelled"),
    "placed": ("placed", "cancelled"),
    "cancelled": ("cancelled",),
}
"""The statuses that an order may have after an event, by its previous status."""


def check_ends(book: ShardBook, tally: Tally) -> None:
    """Check that every status change of an order is a legal transition."""
    known = dict.fromkeys(book.orders.before_events, "placed")
    for event in book.orders.events:
        before = known.get(event.order)
        tally.require(
            "I4 I7 an order that is cancelled, or placed, stays so",
            event.status in BECOMES[before],
            event,
            " came after ",
            before,
        )
        known[event.order] = event.status


def check_returned(book: ShardBook, inventory: InventoryBook, tally: Tally) -> None:
    """Check that exactly the cancelled orders were restocked, and no hold is left."""
    for name, order in book.orders.known.items():
        group_id, _, index = name.rpartition("-")
        returned = (group_id, int(index)) in inventory.returned
        tally.require(
            "I3 I4 I5 stock goes back for what is cancelled, and for nothing else",
            returned == order.goes_back and order.held_until is None,
            name,
            ": ",
            order,
            ", returned: ",
            returned,
        )


def steps_back(inventory: InventoryBook, moments: Moments) -> Iterator[Timed]:
    """Yield a step of the inventory's history for each restock."""
    for order, at in inventory.returned.items():
        lines = [(item, count) for item, count, _ in inventory.takings[order].lines]
        began, ended = moments.of(at)
        yield Timed(models.returns(lines), began, ended, f"{order} was taken back")


def check_answers(
    history: History, inventory: InventoryBook, moments: Moments, tally: Tally
) -> None:
    """Check that an order was restocked before its cancellation was acknowledged."""
    for operation in history.operations:
        if operation.call != "cancel_order" or operation.ending != "ok":
            continue
        group_id, _, index = operation.args["order"].rpartition("-")
        at = inventory.returned.get((group_id, int(index)))
        ended = None if at is None else moments.of(at)[1]
        tally.require(
            "S7 stock is back before anybody is told so",
            at is None or (ended is not None and ended < (operation.returned or 0)),
            operation,
            ", but its stock was back at ",
            ended,
        )


def check_feed(
    bookkeeper: Bookkeeper,
    inventory: InventoryBook,
    shards: Mapping[str, ShardBook],
    tally: Tally,
) -> None:
    """Check each event read from the order feed against the shard's model."""
    books = {book.group_id: book for book in shards.values()}
    for place, order in bookkeeper.events.items():
        group_id, number = inventory.places[place - 1]
        event = books[group_id].orders.events[number - 1]
        told = [order[name] for name in ("id", "status", "delivery")]
        tally.require(
            "F3 each event in the feed is as its shard has it",
            told == [event.order, event.status, event.delivery or "open"]
            and order.get("tracking") == event.tracking,
            order,
            " at ",
            place,
            ", not ",
            event,
        )


def check_places(
    shards: Iterable[ShardBook], inventory: InventoryBook, tally: Tally
) -> None:
    """Check that, after convergence, the order feed has every event of every shard."""
    for book in shards:
        placed = [
            number for group, number in inventory.places if group == book.group_id
        ]
        tally.require(
            "F1 each event of each shard has one place in the feed, in its order",
            placed == [*range(1, len(book.orders.events) + 1)],
            book.group_id,
            " has ",
            len(book.orders.events),
            " events, the feed ",
            placed,
        )
