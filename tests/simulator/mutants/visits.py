"""Mutants of the counting of visits."""

from msgspec.structs import replace as with_fields

from cartnet.shop.visits import rules
from cartnet.shop.visits.tables import VisitWriterRow
from cartnet.shop.visits.tally import VisitTally
from tests.simulator.mutants.mutant import Replace, mutant


@mutant("M580", "the inventory adds a repeated batch of visits again")
def _(replace: Replace) -> None:
    def record(tables, now, batch) -> None:
        if writer := tables.get(VisitWriterRow, batch.writer):
            tables.put(with_fields(writer, sequence=0))
        original(tables, now, batch)

    original = replace(rules, "record", record)


@mutant("M581", "a web server resends a batch of visits under a new number")
def _(replace: Replace) -> None:
    def deliver(self, batch):
        self._sequence += 1
        return original(self, with_fields(batch, sequence=self._sequence))

    original = replace(VisitTally, "_deliver", deliver)
