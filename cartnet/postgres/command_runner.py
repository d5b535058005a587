"""What a command does within its transaction, in its group and in the inventory.

On replicas a checkout or a return is entries of two logs, and a coordinator passes on
what one group has to say to the other. Here nobody ever sees either half done.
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

# Whoever has counted on holds the row, so that places are committed in their order.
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
    """A group's part in a transaction.

    :ivar index: at which commands are applied.
    """

    machine: Machine
    objects: Objects
    index: int
    now: int

    def apply(self, command: Command) -> Answer:
        payload = _encode(Stamped(self.now, command))
        return self.machine.apply(self.objects, self.index, payload)


class Applying:
    """Does a group's commands."""

    def __init__(
        self, group: topology.Group, inventory: topology.Group, terms: Terms
    ) -> None:
        """
        :param inventory: what a shard's checkouts are taken from.
        :param terms: what each order is sold on.
        """
        self._group = group
        self._machine = machine_for(group.kind)
        self._inventory = inventory
        self._stock = machine_for("inventory")
        self._terms = terms
        # Never written again once the group has its id.
        self._found: dict[str, Group] = {}

    def apply(self, command: Any, now: int, transaction: Transaction) -> Answer:
        """Do a command, and what follows from it at once.

        :raises Refused: nothing is to be done.
        :raises cartnet.postgres.restores.UncheckedServer: nothing was done yet.
        """
        founds = isinstance(command, Found | NoteAhead)
        objects = self._objects(transaction, self._group, now, founds=founds)
        lock(objects, command)
        # Behind the lock: of one user's commands the later one has the higher index.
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
        if last is not None and last.events == NEXT:  # No command has two events.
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
        """Do the inventory's part, and end what the shard has begun."""
        stock = self._objects(transaction, self._inventory, shard.now)
        inventory = _Part(self._stock, stock, shard.index, shard.now)
        if isinstance(begun, CheckoutBegun):
            answer = self._check_out(begun, shard, inventory)
        else:
            answer = _take_back(begun, shard, inventory)
        # The inventory's come last: everybody waits for the catalogue's revision.
        shard.objects.flush()
        if not isinstance(answer, Refusal):  # Nobody will ask again for the reason.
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
        """The group's objects as a transaction begins."""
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
