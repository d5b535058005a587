"""The settings' part of the inventory's state machine."""

from typing import Final

from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines import idempotency
from cartnet.shop.machines.machine import Part
from cartnet.shop.settings import rules
from cartnet.shop.settings.commands import SaveSettings, StartClosed
from cartnet.shop.settings.tables import SettingsRow


def _save(
    tables: Tables, index: int, now: int, command: SaveSettings
) -> CommandResult | None:
    rejection = idempotency.apply_staff_command(
        tables,
        index,
        now,
        command,
        command.by,
        lambda: rules.save(tables, now, command),
    )
    return rejection or rules.saved(tables)


def _start_closed(tables: Tables, index: int, now: int, command: StartClosed) -> None:
    rules.start_closed(tables)


INVENTORY: Final = Part((SettingsRow,), (_save,), opening_rules=(_start_closed,))
