"""Checks that new commands and tables are declared completely."""

import pytest

from cartnet.replication.objects.commands import InitGroup, RecordClockSkew
from cartnet.replication.objects.layout import LAYOUTS
from cartnet.shop.assembly import machines
from cartnet.shop.assembly.machines import TABLES, machine_for

COMMANDS = [
    command
    for command in machines.COMMANDS
    if command not in (InitGroup, RecordClockSkew)
]


@pytest.mark.parametrize("command", COMMANDS)
def test_command_declares_its_locks_in_lock_order(command):
    locks = list(command.locks or ())
    assert locks == sorted(set(locks))


def test_every_shop_table_belongs_to_a_state_machine():
    listed = {
        row_type
        for kind in ("balancer", "shard", "inventory")
        for row_type in machine_for(kind).kinds
    }
    defined = {each for each in LAYOUTS if each.__module__.startswith("cartnet.")}
    assert listed == defined
    assert {LAYOUTS[each].table.name for each in defined} <= TABLES.keys()
