"""The tables and commands that every kind of group has."""

from typing import Final

from cartnet.replication.objects import group
from cartnet.replication.objects.commands import (
    InitGroup,
    RecordClockSkew,
)
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines.machine import Part
from cartnet.shop.machines.tables import IdempotencyKeyRow


def _record_clock_skew(
    tables: Tables, index: int, now: int, command: RecordClockSkew
) -> None:
    group.record_clock_skew(tables, command.by)


def _initialise(tables: Tables, index: int, now: int, command: InitGroup) -> None:
    group.initialise(tables, command.group_id)


DIRECTORY: Final = Part((group.GroupRow,), (_initialise, _record_clock_skew))

SHARD: Final = Part(
    (group.GroupRow, IdempotencyKeyRow), (_initialise, _record_clock_skew)
)

# Unlike the other groups, the inventory gets its initialising rule from the catalogue
# feature, because that rule also adds the first items.
INVENTORY: Final = Part(
    (group.GroupRow, IdempotencyKeyRow), opening_rules=(_record_clock_skew,)
)
