"""Mutants of the state machines, both deterministic and nondeterministic."""

from itertools import count
from typing import Any

import msgspec

from cartnet.replication.objects import group
from cartnet.replication.objects.group import GroupRow
from cartnet.shop.accounts import directory
from cartnet.shop.accounts import rules as accounts
from cartnet.shop.accounts.results import AccountCreated, SessionClosed
from cartnet.shop.accounts.tables import AccountRow, ShardAssignmentRow
from cartnet.shop.assembly import machines as inventory
from cartnet.shop.carts import rules as carts
from cartnet.shop.carts.tables import CartLineRow, CartRow
from cartnet.shop.catalogue import imports, view
from cartnet.shop.catalogue import rules as catalogue
from cartnet.shop.catalogue.tables import ItemRow
from cartnet.shop.checkout import allocation
from cartnet.shop.checkout.commands import Allocated
from cartnet.shop.checkout.results import BatchDecided
from cartnet.shop.machines import idempotency
from cartnet.shop.machines.tables import IdempotencyKeyRow
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.tables import OrderRow
from tests.simulator.mutants.mutant import Replace, mutant

changed = msgspec.structs.replace


@mutant("M8", "a repeated allocation takes the stock again")
def _(replace: Replace) -> None:
    def decided(tables: Any, group_id: str, order_index: int) -> Any:
        decision = original(tables, group_id, order_index)
        if isinstance(decision, Allocated):
            sold = [(line.item, line.quantity) for line in decision.lines]
            catalogue.sell(tables, view.revision(tables), sold)
        return decision

    original = replace(allocation, "_stored_decision", decided)


@mutant("M9", "log time comes from each replica's own clock")
def _(replace: Replace) -> None:
    clock = count()

    def advance(tables: Any, stamped: int) -> Any:
        return original(tables, stamped + next(clock) // 50)

    original = replace(group, "advance", advance)


@mutant("M10", "the operator can reduce stock below zero")
def _(replace: Replace) -> None:
    def set_stock(tables: Any, index: int, item: Any, stock: int) -> None:
        old = tables.get(ItemRow, item.id)
        put_in = old.operator_changes + stock - old.stock
        new = changed(old, stock=stock, operator_changes=put_in, revision=index)
        catalogue._write(tables, old, new)

    replace(catalogue, "set_stock", set_stock)


@mutant("M12", "a second request for a username reassigns its shard")
def _(replace: Replace) -> None:
    def assign(tables: Any, index: int, command: Any) -> Any:
        tables.remove(ShardAssignmentRow(command.username, ""))
        return original(tables, index, command)

    original = replace(directory, "assign", assign)


@mutant("M30", "creating an existing account overwrites it")
def _(replace: Replace) -> None:
    def create(tables: Any, now: int, command: Any) -> Any:
        tables.remove(AccountRow(command.username, "", None, 0))
        original(tables, now, command)
        return AccountCreated(command.username)

    original = replace(accounts, "create_account", create)


@mutant("M31", "idempotency keys are forgotten at once")
def _(replace: Replace) -> None:
    replace(idempotency, "find_outcome", lambda tables, keyed, now: None)


@mutant("M32", "the stock of a removed item is not accounted for")
def _(replace: Replace) -> None:
    def remove(tables: Any, index: int, item: str) -> None:
        old = tables.get(ItemRow, item)
        catalogue._write(tables, old, changed(old, removed=1, revision=index, stock=0))

    replace(catalogue, "remove", remove)


@mutant("M33", "a checkout ignores the expected total")
def _(replace: Replace) -> None:
    def evaluate(tables: Any, now: int, command: Any) -> Any:
        return original(tables, now, changed(command, expected_total=None))

    original = replace(allocation, "_evaluate", evaluate)


@mutant("M34", "a cart can be changed during its checkout")
def _(replace: Replace) -> None:
    def with_quantity(cart: Any, index: int, item: str, *units: Any) -> Any:
        return original(changed(cart, pending=None), index, item, *units)

    original = replace(carts, "with_quantity", with_quantity)


@mutant("M35", "a placed order leaves its lines in the cart")
def _(replace: Replace) -> None:
    replace(carts, "empty", carts.unfreeze)


@mutant("M36", "a rejected checkout leaves its cart frozen")
def _(replace: Replace) -> None:
    replace(carts, "unfreeze", lambda tables, username: None)


@mutant("M37", "each login ends the user's previous session")
def _(replace: Replace) -> None:
    replace(accounts, "SESSIONS_PER_USER_MAX", 1)


@mutant("M38", "orders are shown without their last line")
def _(replace: Replace) -> None:
    def to_response(*args: Any) -> Any:
        found = original(*args)
        return changed(found, lines=found.lines[:-1])

    original = replace(orders, "to_response", to_response)


@mutant("M39", "log time goes backwards if a leader's clock is behind")
def _(replace: Replace) -> None:
    def advance(tables: Any, stamped: int) -> Any:
        tables.put(changed(tables.get(GroupRow, 1), log_time=stamped))
        return stamped, False

    replace(group, "advance", advance)


@mutant("M58", "an order's total is not the sum of its lines")
def _(replace: Replace) -> None:
    def evaluate(tables: Any, now: int, command: Any) -> Any:
        decision = original(tables, now, command)
        if isinstance(decision, Allocated):
            return changed(decision, total=decision.total + 1)
        return decision

    original = replace(allocation, "_evaluate", evaluate)


@mutant("M59", "an empty cart has a line with quantity zero")
def _(replace: Replace) -> None:
    def find(tables: Any, username: str) -> Any:
        cart = original(tables, username)
        return changed(cart, lines=cart.lines or (CartLineRow("i1", 0, 0),))

    original = replace(carts, "find", find)


@mutant("M60", "a placed order resets its cart's version")
def _(replace: Replace) -> None:
    def empty(tables: Any, username: str) -> None:
        tables.put(CartRow(username, 1))

    replace(carts, "empty", empty)


@mutant("M71", "orders are listed oldest first")
def _(replace: Replace) -> None:
    def listing(*args: Any) -> Any:
        found = original(*args)
        return changed(found, orders=found.orders[::-1])

    original = replace(orders, "list_page", listing)


@mutant("M72", "an idempotency key matches even with other arguments")
def _(replace: Replace) -> None:
    def find_outcome(tables: Any, keyed: Any, now: int) -> Any:
        key = tables.get(IdempotencyKeyRow, (keyed.username, keyed.key))
        if key is not None:
            keyed = changed(keyed, call=key.call, arguments=key.arguments)
        return original(tables, keyed, now)

    original = replace(idempotency, "find_outcome", find_outcome)


@mutant("M73", "a logout does not end the session")
def _(replace: Replace) -> None:
    replace(accounts, "close_session", lambda *_: SessionClosed())


@mutant("M67", "a retry of a rejected call succeeds")
def _(replace: Replace) -> None:
    def find_outcome(tables: Any, keyed: Any, now: int) -> Any:
        outcome = original(tables, keyed, now)
        if isinstance(outcome, idempotency.StoredOutcome):
            return changed(outcome, refusal=None)
        return outcome

    original = replace(idempotency, "find_outcome", find_outcome)


@mutant("M77", "a sale reduces stock one log entry late")
def _(replace: Replace) -> None:
    def sell(tables: Any, index: int, lines: Any) -> None:
        original(tables, index, [(item, 0) for item, _ in lines])
        tables.notes["sold"] = lines

    def apply(self: Any, tables: Any, index: int, payload: Any) -> Any:
        for item, quantity in tables.notes.pop("sold", ()):
            old = tables.get(ItemRow, item)
            tables.put(changed(old, stock=old.stock - quantity))
        return applied(self, tables, index, payload)

    original = replace(catalogue, "sell", sell)
    applied = replace(inventory.InventoryMachine, "apply", apply)


@mutant("M78", "changing a quantity moves the line to the end of its cart")
def _(replace: Replace) -> None:
    def with_quantity(cart: Any, index: int, item: str, *units: Any) -> Any:
        found = original(cart, index, item, *units)
        if not isinstance(found, CartRow):
            return found
        rest = [line for line in found.lines if line.item != item]
        moved = [
            changed(line, added_index=index)
            for line in found.lines
            if line.item == item
        ]
        return changed(found, lines=(*rest, *moved))

    original = replace(carts, "with_quantity", with_quantity)


@mutant("M79", "placing an order raises the prices of earlier orders")
def _(replace: Replace) -> None:
    def place(tables: Any, *args: Any) -> Any:
        for old in tables.select(OrderRow, "placed_at IS NOT NULL"):
            dearer = [changed(line, price=line.price + 1) for line in old.lines]
            tables.put(changed(old, lines=tuple(dearer)))
        return original(tables, *args)

    original = replace(orders, "place", place)


@mutant("M105", "a catalogue import loses its last part")
def _(replace: Replace) -> None:
    original = replace(imports, "_items_of", lambda staged: original(staged[:-1]))


@mutant("M170", "each order of a batch is decided against the stock before the batch")
def _(replace: Replace) -> None:
    def decide_batch(tables: Any, index: int, now: int, command: Any) -> Any:
        items = [line.item for take in command.takes for line in take.lines]
        before, decisions = view.get_many(tables, items), ()
        for take in command.takes:
            for item in before:
                tables.put(item)
            alone = changed(command, takes=(take,))
            decisions += original(tables, index, now, alone).decisions
        return BatchDecided(decisions)

    original = replace(allocation, "decide_batch", decide_batch)
