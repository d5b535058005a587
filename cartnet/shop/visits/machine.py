"""The visits' part of the inventory's state machine."""

from typing import Final

from cartnet.replication.objects import group
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines.machine import Part
from cartnet.shop.machines.results import NoResult
from cartnet.shop.visits import rules
from cartnet.shop.visits.commands import RecordVisits
from cartnet.shop.visits.tables import VisitCountRow, VisitWriterRow


def _record(tables: Tables, index: int, now: int, command: RecordVisits) -> NoResult:
    rules.record(tables, group.to_wall_time(tables, now), command)
    return NoResult()


INVENTORY: Final = Part((VisitCountRow, VisitWriterRow), (_record,))
