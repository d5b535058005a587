"""Applies a state machine command inside a PostgreSQL transaction.

With Raft, a checkout, a restock or a swap is a saga across the logs of a shard and the
inventory group. In PostgreSQL, both groups' steps run in one transaction, so nobody
sees them half done.
"""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any, Final

import msgspec
from msgspec.structs import replace

from cartnet.config.shop import Terms
from cartnet.postgres import backlog, restores, sequences
from cartnet.postgres.dialect import GroupCursor
from cartnet.postgres.locks import (
    changes_order,
    lock,
    lock_for_checkout,
    lock_for_restock,
    lock_for_swap,
    prefetch,
)
from cartnet.postgres.objects import TransactionObjects
from cartnet.replication.cluster.topology import INVENTORY, Group, Topology
from cartnet.replication.objects.commands import (
    Command,
    CommandRejected,
    InitGroup,
    RecordClockSkew,
    TimestampedCommand,
)
from cartnet.replication.objects.group import GroupRow, group_id
from cartnet.replication.objects.machine import CommandResult, Machine
from cartnet.replication.objects.tables import Tables
from cartnet.shop.assembly.machines import machine_for
from cartnet.shop.checkout import allocation, messages
from cartnet.shop.checkout.commands import Decision, FinishRestock
from cartnet.shop.checkout.coordinator import SagaBegun
from cartnet.shop.checkout.results import CheckoutBegun, RestockBegun
from cartnet.shop.orders.next_number import SetNextOrderNumber
from cartnet.shop.orders.tables import InventoryCountersRow, ShardCountersRow
from cartnet.shop.swaps import messages as swap_messages
from cartnet.shop.swaps.commands import SwapBegun, SwapDecision
from cartnet.shop.unsubscribes.commands import RecordUnsubscribe
lazy from cartnet.postgres.transaction import Transaction

_SET_ORDER_NUMBER: Final = f"""
INSERT INTO order_counts (id, numbers, places)
VALUES (1, setval('"{INVENTORY}".order_number', ?, false) - 1, 0)
ON CONFLICT (id) DO UPDATE SET numbers = excluded.numbers
"""

_NO_EVENT: Final = 2**63 - 1
"""Stands for the next event's number in a command that must not create an event."""

_encode = msgspec.json.encode


@dataclass(frozen=True)
class _Participant:
    """One group's state machine and objects within a transaction.

    :ivar index: the log index at which commands are applied.
    """

    machine: Machine
    objects: TransactionObjects
    index: int
    now: int

    def apply(self, command: Command) -> CommandResult:
        payload = _encode(TimestampedCommand(self.now, command))
        return self.machine.apply(self.objects, self.index, payload)


class CommandRunner:
    """Applies the commands of one group."""

    def __init__(self, group: Group, topology: Topology, terms: Terms) -> None:
        """
        :param topology: all groups. Its inventory allocates stock for checkouts.
        :param terms: the terms of sale that are recorded in each order.
        """
        self._group = group
        self._machine = machine_for(group.kind)
        self._inventory = topology.inventory
        self._inventory_machine = machine_for("inventory")
        self._terms = terms
        self._behind_conditions = {
            with_orders: sequences.behind_condition(
                topology, group.name, with_orders=with_orders
            )
            for with_orders in (False, True)
        }
        # A cache of each group's metadata row. Once the group has an id, only its
        # minimum version changes, which `writers_version` reads afresh.
        self._group_rows: dict[str, GroupRow] = {}

    def apply(self, command: Any, now: int, transaction: Transaction) -> CommandResult:
        """Apply a command. If it begins a saga, also update the inventory.

        :raises ApiError: if the transaction must be rolled back.
        :raises cartnet.postgres.restores.UncheckedServer: if the database may have been
            restored from a backup. Nothing has been changed.
        """
        changes_group_row = isinstance(command, InitGroup | RecordClockSkew)
        objects = self._objects(
            transaction, self._group, now, changes_group_row=changes_group_row
        )
        lock(objects, command)
        # Take the index after the lock, so that a user's later command gets a higher
        # one.
        fetch_index = restores.queue_next_index(
            objects.cursor,
            self._group.name,
            self._behind_conditions[changes_order(command)],
        )
        fetch_base = self._queue_event_base(objects.cursor, command)
        prefetch(objects, command)
        index, event = fetch_index(), _NO_EVENT
        if base := fetch_base():
            objects.entry, event = backlog.Entry(), base[0][0] + index
        objects.cache(ShardCountersRow(events=event - 1))
        if isinstance(command, RecordUnsubscribe):
            _cache_last_order_number(objects)
        participant = _Participant(self._machine, objects, index, now)
        if isinstance(command, SetNextOrderNumber):
            result = _set_next_order_number(command, participant)
        else:
            result = participant.apply(command)
        if isinstance(result, SagaBegun):
            result = self._complete_saga(result, participant, transaction)
        objects.flush()
        last = objects.get(ShardCountersRow, 1)
        assert last is not None, "the row is cached above"
        assert last.events <= event, "a command creates at most one event"
        if objects.entry is not None:
            objects.entry.event = event if last.events == event else None
            objects.entry.insert(objects.cursor, group_id(objects), index)
        else:
            assert last.events < event, "only a change of an order creates an event"
        return result

    def _queue_event_base(
        self, cursor: GroupCursor, command: Command
    ) -> Callable[[], list[Any]]:
        """Queue a query for the shard's event counter, if the command changes an order.

        The number of an event in the backlog is that counter plus the command's log
        index. Both are read after the order is locked, so an order's later events get
        higher numbers.
        """
        if not changes_order(command):
            return list
        return cursor.queue("SELECT revision FROM counters")

    def _complete_saga(
        self,
        begun: SagaBegun,
        shard: _Participant,
        transaction: Transaction,
    ) -> CommandResult:
        """Finish a saga: first in the inventory, then in the shard."""
        stock = self._objects(transaction, self._inventory, shard.now)
        stock.entry = shard.objects.entry
        inventory = _Participant(self._inventory_machine, stock, shard.index, shard.now)
        if isinstance(begun, CheckoutBegun):
            result = self._check_out(begun, shard, inventory)
        elif isinstance(begun, RestockBegun):
            result = _restock(begun, shard, inventory)
        else:
            result = _swap(begun, shard, inventory)
        # Write the inventory's rows last, since they may lock the revision counter.
        shard.objects.flush()
        # The inventory need not record a rejection: no coordinator will retry the step.
        if not isinstance(result, CommandRejected):
            stock.flush()
        return result

    def _check_out(
        self, begun: CheckoutBegun, shard: _Participant, inventory: _Participant
    ) -> CommandResult:
        stock, shard_id = inventory.objects, group_id(shard.objects)
        assert shard_id is not None, (
            "a shard must have an id before it begins a checkout"
        )
        lock_for_checkout(stock, begun)
        allocation.cache_no_decisions(stock, shard_id)
        command = messages.allocate_command(shard_id, begun, 0, self._terms)
        decision = inventory.apply(
            allocation.with_lookups(
                stock, command, begun.postcode, begun.email, begun.text_hashes
            )
        )
        if isinstance(decision, CommandRejected):
            decision.raise_()
        assert isinstance(decision, Decision)
        return shard.apply(messages.finish_command(begun, decision, self._terms))

    def objects(self, transaction: Transaction, now: int) -> TransactionObjects:
        return self._objects(transaction, self._group, now)

    def _objects(
        self,
        transaction: Transaction,
        group: Group,
        now: int,
        *,
        changes_group_row: bool = False,
    ) -> TransactionObjects:
        tables = GroupCursor(transaction, group.name)
        group_row = None if changes_group_row else self._group_rows.get(group.name)
        if changes_group_row:
            tables.execute("SELECT id FROM machine FOR UPDATE")
        if group_row is None:
            group_row = Tables(tables).get(GroupRow, 1)
            assert group_row is not None, "the group's row is created with its schema"
            if group_row.group_id is not None:
                self._group_rows[group.name] = group_row
        if not changes_group_row:
            group_row = replace(group_row, log_time=now + group_row.ahead)
        return TransactionObjects(tables, group_row)


def _cache_last_order_number(inventory: TransactionObjects) -> InventoryCountersRow:
    """Cache the counters' row with the last order number, for a rule to read.

    Checkouts draw their numbers from a sequence, so the stored row is out of date.
    """
    row = InventoryCountersRow(numbers=restores.last_order_number(inventory.cursor))
    inventory.cache(row)
    return row


def _set_next_order_number(
    command: SetNextOrderNumber, inventory: _Participant
) -> CommandResult:
    """Apply the command to the sequence, and to the row from which backups restore it.

    The command holds the lock on the terms of sale, so no checkout draws a number.
    """
    objects = inventory.objects
    before = _cache_last_order_number(objects)
    result = inventory.apply(command)
    after = objects.get(InventoryCountersRow, 1) or before
    objects.cursor.execute(_SET_ORDER_NUMBER, (after.numbers + 1,))
    return result


def _restock(
    begun: RestockBegun, shard: _Participant, inventory: _Participant
) -> CommandResult:
    command = messages.restock_command(begun)
    lock_for_restock(inventory.objects, command)
    result = inventory.apply(command)
    if isinstance(result, CommandRejected):
        result.raise_()
    return shard.apply(FinishRestock(begun.order, begun.refund))


def _swap(
    begun: SwapBegun, shard: _Participant, inventory: _Participant
) -> CommandResult:
    command = swap_messages.stock_command(begun)
    lock_for_swap(inventory.objects, command)
    decision = inventory.apply(command)
    if isinstance(decision, CommandRejected):
        decision.raise_()
    assert isinstance(decision, SwapDecision)
    return shard.apply(swap_messages.finish_command(begun, decision))
