"""Create the state machine for each kind of group."""

from __future__ import annotations

from typing import TYPE_CHECKING, assert_never

from cartnet.replication.objects.machine import Machine
from cartnet.shop.accounts.directory import Directory
from cartnet.shop.assembly.inventory_machine import InventoryMachine
from cartnet.shop.assembly.shard_machine import ShardMachine

if TYPE_CHECKING:
    from cartnet.replication.cluster.topology import Kind


def machine_for(kind: Kind) -> Machine:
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
