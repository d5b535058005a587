"""Registers the tax table's rows and commands with the inventory's state machine."""

from typing import Final

from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines import idempotency
from cartnet.shop.machines.machine import Part
from cartnet.shop.tax_table import lookup, rules
from cartnet.shop.tax_table.commands import RemoveTaxTable, SwitchTaxTable
from cartnet.shop.tax_table.results import TaxTable
from cartnet.shop.tax_table.tables import TaxBatchRow, TaxPlaceRow, TaxTableRow


def _replace(
    tables: Tables, index: int, now: int, command: SwitchTaxTable | RemoveTaxTable
) -> TaxTable | CommandRejected:
    def apply() -> CommandRejected | None:
        if isinstance(command, SwitchTaxTable):
            return rules.switch(tables, now, command.batch, command.rows)
        rules.remove(tables)
        return None

    rejection = idempotency.apply_staff_command(
        tables, index, now, command, command.by, apply
    )
    return rejection or lookup.describe(tables)


INVENTORY: Final = Part(
    (TaxTableRow, TaxBatchRow, TaxPlaceRow), (rules.stage, _replace, rules.discard)
)
