"""The directory, shard and inventory state machines, built from the shop's features."""

from collections.abc import Iterator
from typing import Final, assert_never

import msgspec

from cartnet.base.dbapi import Cursor
from cartnet.replication.cluster.topology import Kind
from cartnet.replication.objects import group
from cartnet.replication.objects.commands import Command
from cartnet.replication.objects.layout import LAYOUTS
from cartnet.replication.objects.machine import CommandResult, ReadAhead
from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts import rules as accounts
from cartnet.shop.assembly.features import FEATURES
from cartnet.shop.carts import read_ahead
from cartnet.shop.checkout import clients
from cartnet.shop.machines.machine import Part, RuleTable
from cartnet.shop.sales import rules as sales
from cartnet.shop.settings.commands import SaveSettings

_DIRECTORY_PARTS: Final = [each.directory for each in FEATURES]
_SHARD_PARTS: Final = [each.shard for each in FEATURES]
_INVENTORY_PARTS: Final = [each.inventory for each in FEATURES]


def _tables_of(parts: list[Part], first: str) -> tuple[type, ...]:
    """Return the parts' row types, beginning with the tables named in ``first``.

    The order of the tables decides the layout of database files and backups. It
    therefore also decides which pages the simulator damages for a given seed. ``first``
    preserves the existing layout, and new tables need not be added to it.
    """
    rows = {LAYOUTS[row].table.name: row for part in parts for row in part.tables}
    return tuple(rows[name] for name in dict.fromkeys([*first.split(), *rows]))


class Directory:
    """The state machine of the balancers: the username directory and the shard map."""

    kinds = _tables_of(_DIRECTORY_PARTS, "machine homes shards")
    rules = RuleTable(_DIRECTORY_PARTS)

    def plan_read_ahead(self, cursor: Cursor) -> None:
        """Preload no rows: this state machine does not warm its cache at start-up."""

    def apply(
        self, tables: Tables, index: int, payload: msgspec.Raw | bytes
    ) -> CommandResult:
        """Apply the command in the log entry at ``index``, and return its result."""
        stamped = self.rules.decode(payload)
        now, _ = group.advance(tables, stamped.time)
        return self.rules.apply(tables, index, now, stamped.command)


class ShardMachine:
    """A shard's state machine: its users' accounts, sessions, carts and orders."""

    kinds = _tables_of(
        _SHARD_PARTS,
        "machine accounts sessions remembered_keys carts orders last_order order_events"
        " holds payments look_alikes resets recorded_currency refunds payment_sessions"
        " epoch released_names",
    )
    rules = RuleTable(_SHARD_PARTS)

    def plan_read_ahead(self, cursor: Cursor) -> ReadAhead | None:
        return read_ahead.plan(cursor)

    def apply(
        self, tables: Tables, index: int, payload: msgspec.Raw | bytes
    ) -> CommandResult:
        """Apply the command in the log entry at ``index``, and return its result."""
        stamped = self.rules.decode(payload)
        before = group.time_at(tables, 0)
        now = accounts.advance(tables, stamped.time)
        if now > before:
            clients.delete_expired(tables, now)
        return self.rules.apply(tables, index, now, stamped.command)


class InventoryMachine:
    """The inventory's state machine: items, stock, settings and the staff."""

    kinds = _tables_of(
        _INVENTORY_PARTS,
        "machine recorded_currency accounts sessions remembered_keys items takings"
        " refused_takes finished_orders returns order_counts places receivers tokens"
        " descriptions staged_items staff undelivered_mails settings discounts"
        " partial_returns unmatched_payments catalogue catalogue_reload import_jobs"
        " import_rows pages recent_mails",
    )
    rules = RuleTable(_INVENTORY_PARTS)

    def plan_read_ahead(self, cursor: Cursor) -> None:
        """Preload no rows: this state machine does not warm its cache at start-up."""

    def apply(
        self, tables: Tables, index: int, payload: msgspec.Raw | bytes
    ) -> CommandResult:
        """Apply the command in the log entry at ``index``, and return its result."""
        stamped = self.rules.decode(payload)
        now, command = accounts.advance(tables, stamped.time), stamped.command
        is_opening = type(command) in self.rules.opening_commands
        if not is_opening and group.group_id(tables) is None:
            # The initial items do not exist before the group's first command.
            return group.NOT_BOOTSTRAPPED
        result = self.rules.apply(tables, index, now, command)
        if isinstance(command, SaveSettings):
            # The settings' own rule cannot do this: the catalogue builds on them.
            sales.follow_settings(tables, index)
        return result


def machine_for(kind: Kind) -> Directory | ShardMachine | InventoryMachine:
    """Return the state machine for a balancer, shard or inventory group."""
    match kind:
        case "balancer":
            return Directory()
        case "shard":
            return ShardMachine()
        case "inventory":
            return InventoryMachine()
        case _:
            assert_never(kind)


_ROW_TYPES: Final = (*Directory.kinds, *ShardMachine.kinds, *InventoryMachine.kinds)

TABLES: Final = {
    table.name: table
    for row_type in _ROW_TYPES
    for table in (LAYOUTS[row_type].table, LAYOUTS[row_type].lines)
    if table is not None
}
"""The SQL tables of all state machines, by name, including the child tables that hold
the lines of carts, orders and allocations.
"""

COMMANDS: Final = tuple(
    Directory.rules.rules | ShardMachine.rules.rules | InventoryMachine.rules.rules
)
"""The commands that at least one state machine applies."""


def _tagged_commands(base: type[Command]) -> Iterator[type[Command]]:
    """Yield the subclasses of ``base``, except those that are only base classes.

    A base class declares no tag, so its tag is its class name.
    """
    for command in base.__subclasses__():
        if command.__struct_config__.tag != command.__name__:
            yield command
        yield from _tagged_commands(command)


def check_completeness() -> None:
    """Fail if the shop defines a command or table that no feature lists.

    An unlisted command could be written to the log, but no replica could apply it, so
    they would all stop.
    """
    for each in (*_tagged_commands(Command), *LAYOUTS):
        if each.__module__.startswith("cartnet.shop."):
            assert each in COMMANDS or each in _ROW_TYPES, (
                f"{each.__name__} is in no Part: add it to its feature's machine.py"
            )
    for call in (call for feature in FEATURES for call in feature.calls):
        for kind in call.kinds if call.command else ():
            assert call.command in machine_for(kind).rules.rules, (
                f"the {kind} has no rule for the command of {call.name}"
            )


check_completeness()
