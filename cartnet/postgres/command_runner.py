"""Applies a command inside its transaction.

On replicas, a checkout or a restock is a saga across the logs of a shard and the
inventory. Here both groups' steps run in one transaction, so nobody sees them half
done.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, Final

import msgspec
from msgspec.structs import replace

from cartnet.postgres import restores
from cartnet.postgres.dialect import GroupCursor
from cartnet.postgres.locks import know, lock, lock_items
from cartnet.postgres.objects import NEXT, Objects
from cartnet.replication.objects.group import group_id
from cartnet.replication.objects.machine import machine_for
from cartnet.replication.objects.tables import Tables
from cartnet.shop.checkout import allocation, messages
from cartnet.shop.machines import state
from cartnet.shop.machines.commands import (
    Decision,
    FinishReturn,
    Found,
    NoteAhead,
    Stamped,
)
from cartnet.shop.machines.results import CheckoutBegun, Refusal, ReturnBegun
from cartnet.shop.machines.state import Group, LastOrder, OrderCounts

if TYPE_CHECKING:
    from cartnet.config.shop import Terms
    from cartnet.postgres.transaction import Transaction
    from cartnet.replication.cluster import topology
    from cartnet.replication.objects.machine import Machine
    from cartnet.shop.machines.commands import Command
    from cartnet.shop.machines.results import Answer

# This locks the counter's row until the commit, so feed offsets commit in order.
_COUNT_PLACES: Final = """
INSERT INTO order_counts (id, numbers, places) VALUES (1, 0, 1)
ON CONFLICT (id) DO UPDATE SET places = order_counts.places + 1
"""
_PLACE: Final = """
INSERT INTO places (place, group_id, event, count)
SELECT places, ?::text, (SELECT MAX(number) FROM "{}".order_events), 1
FROM order_counts
"""

_encode = msgspec.json.encode


@dataclass(frozen=True)
class _Part:
    """One group's state machine and objects within a transaction.

    :ivar index: the log index at which commands are applied.
    """

    machine: Machine
    objects: Objects
    index: int
    now: int

    def apply(self, command: Command) -> Answer:
        payload = _encode(Stamped(self.now, command))
        return self.machine.apply(self.objects, self.index, payload)


class Applying:
    """Applies the commands of one group."""

    def __init__(
        self, group: topology.Group, inventory: topology.Group, terms: Terms
    ) -> None:
        """:param inventory: the group that allocates stock for a shard's checkouts.
        :param terms: the terms of sale that are recorded in each order.
        """
        self._group = group
        self._machine = machine_for(group.kind)
        self._inventory = inventory
        self._stock = machine_for("inventory")
        self._terms = terms
        # A cache of each group's own row, which is constant once it has an id.
        self._found: dict[str, Group] = {}

    def apply(self, command: Any, now: int, transaction: Transaction) -> Answer:
        """Apply a command, including the inventory's part of a checkout or restock.

        :raises Refused: if the transaction must be rolled back.
        :raises cartnet.postgres.restores.UncheckedServer: if the database may have been
            restored. Nothing has been changed.
        """
        founds = isinstance(command, Found | NoteAhead)
        objects = self._objects(transaction, self._group, now, founds=founds)
        lock(objects, command)
        # Take the index after the lock, so that a user's later command gets a higher
        # one.
        drawn = restores.draw_index(
            objects.cursor, self._group.name, self._inventory.name
        )
        know(objects, command)
        index = drawn()
        objects.know(LastOrder(events=NEXT - 1))
        part = _Part(self._machine, objects, index, now)
        answer = part.apply(command)
        if isinstance(answer, CheckoutBegun | ReturnBegun):
            answer = self._settle(answer, part, transaction)
        objects.flush()
        last = objects.get(LastOrder, 1)
        if last is not None and last.events == NEXT:  # A command has at most one event.
            feed = GroupCursor(transaction, self._inventory.name)
            feed.execute(_COUNT_PLACES)
            feed.execute(_PLACE.format(self._group.name), (group_id(objects),))
        return answer

    def _settle(
        self,
        begun: CheckoutBegun | ReturnBegun,
        shard: _Part,
        transaction: Transaction,
    ) -> Answer:
        """Apply the inventory's step, then finish the shard's checkout or restock."""
        stock = self._objects(transaction, self._inventory, shard.now)
        inventory = _Part(self._stock, stock, shard.index, shard.now)
        if isinstance(begun, CheckoutBegun):
            answer = self._check_out(begun, shard, inventory)
        else:
            answer = _take_back(begun, shard, inventory)
        # Write the inventory's rows last, since they lock the shared revision counter.
        shard.objects.flush()
        if not isinstance(answer, Refusal):  # No retry can follow, so skip the record.
            stock.flush()
        return answer

    def _check_out(
        self, begun: CheckoutBegun, shard: _Part, inventory: _Part
    ) -> Answer:
        stock, shard_id = inventory.objects, group_id(shard.objects)
        assert shard_id is not None, "an order has begun"
        drawn = stock.cursor.draw("order_number")
        lock_items(stock, [line.item for line in begun.lines])
        stock.know(OrderCounts(numbers=drawn() - 1))
        allocation.know_none(stock, shard_id)
        decision = inventory.apply(messages.taking(shard_id, begun, 0, self._terms))
        if isinstance(decision, Refusal):
            decision.raise_()
        assert isinstance(decision, Decision)
        return shard.apply(messages.finishing(begun, decision, self._terms))

    def objects(self, transaction: Transaction, now: int) -> Objects:
        """Return the group's objects for a new transaction."""
        return self._objects(transaction, self._group, now)

    def _objects(
        self,
        transaction: Transaction,
        group: topology.Group,
        now: int,
        *,
        founds: bool = False,
    ) -> Objects:
        tables = GroupCursor(transaction, group.name)
        found = None if founds else self._found.get(group.name)
        if founds:
            tables.execute("SELECT id FROM machine FOR UPDATE")
        if found is None:
            found = Tables(tables).get(Group, 1)
            assert found is not None, "it is there from the start"
            if found.group_id is not None:
                self._found[group.name] = found
        if not founds:
            found = replace(found, log_time=now + found.ahead)
        return Objects(tables, found)


def _take_back(begun: ReturnBegun, shard: _Part, inventory: _Part) -> Answer:
    order = shard.objects.get(state.Order, begun.index)
    assert order is not None, "it has just been cancelled"
    lock_items(inventory.objects, [line.item for line in order.lines])
    answer = inventory.apply(messages.returning(begun))
    if isinstance(answer, Refusal):
        answer.raise_()
    return shard.apply(FinishReturn(begun.order))
