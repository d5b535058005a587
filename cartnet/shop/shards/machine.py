"""The part of the directory's state machine that maintains the shard map."""

from typing import Final

from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines.machine import Part
from cartnet.shop.shards import rules
from cartnet.shop.shards.commands import (
    MapCommand,
)
from cartnet.shop.shards.tables import ShardRow


def _apply(tables: Tables, index: int, now: int, command: MapCommand) -> CommandResult:
    return rules.apply(tables, command)


DIRECTORY: Final = Part((ShardRow,), (_apply,))
