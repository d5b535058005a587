"""The table of the steps that orders have yet to take."""

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Final

import msgspec

from cartnet.replication.objects import group
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.layout import stored
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines import old_rules
from cartnet.shop.orders.tables import OrderRow

FOLLOWING: Final = CommandRejected(
    "unavailable",
    "A change is being copied between this order and a linked one. Try again in a"
    " moment.",
)


class CopyContact(msgspec.Struct, frozen=True, tag="copy_contact"):
    """Copy some fields of the source's contact. The step holds no personal data."""

    fields: tuple[str, ...]


class ReplaceTracking(msgspec.Struct, frozen=True, tag="replace_tracking"):
    """Replace the latest tracking number, or remove it if ``new`` is empty."""

    old: str
    new: str


class JoinSuccessor(msgspec.Struct, frozen=True, tag="join_successor"):
    """Become an addition to the source, which succeeds the target's first order."""


class ListAddition(msgspec.Struct, frozen=True, tag="list_addition"):
    """List the source, which succeeds one of the target's additions, as an addition."""


class CancelExchange(msgspec.Struct, frozen=True, tag="cancel_exchange"):
    """Cancel a free order, because the units that came back for it are refunded."""

    restock: bool


Action = CancelExchange | CopyContact | ReplaceTracking | JoinSuccessor | ListAddition

_decode_action: Final = msgspec.json.Decoder[Action](Action).decode


@stored("order_steps", "log_index")
class OrderStepRow(msgspec.Struct, frozen=True, gc=False):
    """A change that an order has yet to take over from another. It has at most one.

    :ivar log_index: The log index of the target.
    :ivar step: The log index of the command that stored the step.
    :ivar source_index: The log index of the order that has changed.
    :ivar action: The :data:`Action` as JSON.
    :ivar by: The user who changed the source.
    """

    log_index: int
    step: int
    source_index: int
    action: str
    by: str | None = None

    def decode_action(self) -> Action:
        return _decode_action(self.action)


def can_store(tables: Tables) -> bool:
    """Return whether every process that writes to the shard obeys steps."""
    return old_rules.ORDER_STEPS.is_available(group.writers_version(tables))


def store(
    tables: Tables,
    index: int,
    source: OrderRow,
    target: OrderRow,
    action: Action,
    by: str | None,
) -> None:
    """Store a step. The caller has asked :func:`can_store` and :func:`check_idle`.

    On PostgreSQL, the command must hold ``Lock.FOLLOW_UPS``.
    """
    encoded = msgspec.json.encode(action).decode()
    tables.add(OrderStepRow(target.log_index, index, source.log_index, encoded, by))


def find(tables: Tables, target: OrderRow) -> OrderStepRow | None:
    """Return an order's step. An order without links has none, and costs no query."""
    if target.is_linked and old_rules.ORDER_STEPS.is_available(group.version(tables)):
        return tables.get(OrderStepRow, target.log_index)
    return None


def find_all(tables: Tables) -> list[OrderStepRow]:
    """Return a shard's steps, oldest first. Most of the time there are none."""
    return tables.select(OrderStepRow, "TRUE ORDER BY step, log_index")


def awaits_email(tables: Tables, order: OrderRow) -> bool:
    """Return whether an order is about to get a new email address.

    Its mails must wait until then, because the old address may be a stranger's.
    """
    action = step.decode_action() if (step := find(tables, order)) else None
    return isinstance(action, CopyContact) and "email" in action.fields


def check_idle(tables: Tables, *orders: OrderRow) -> CommandRejected | None:
    """Return ``unavailable`` if any of some orders has a step to take."""
    return FOLLOWING if any(find(tables, order) for order in orders) else None


@contextmanager
def set_aside(tables: Tables) -> Iterator[None]:
    """Hide a shard's steps while a restore repeats changes that they would block.

    The steps resume once the shop runs, and then check whether they still apply.
    """
    hidden = find_all(tables)
    for step in hidden:
        tables.remove(step)
    yield
    for step in hidden:
        tables.put(step)
