"""The part of the inventory's state machine that stores pages, such as the terms."""

from typing import Final

from cartnet.replication.objects.commands import (
    CommandRejected,
)
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines import idempotency
from cartnet.shop.machines.machine import Part
from cartnet.shop.pages import rules
from cartnet.shop.pages.commands import PutPage, RemovePage
from cartnet.shop.pages.tables import PageRow


def _put(
    tables: Tables, index: int, now: int, command: PutPage
) -> CommandRejected | None:
    return idempotency.apply_staff_command(
        tables, index, now, command, command.by, lambda: rules.put(tables, command)
    )


def _remove(
    tables: Tables, index: int, now: int, command: RemovePage
) -> CommandRejected | None:
    return idempotency.apply_staff_command(
        tables, index, now, command, command.by, lambda: rules.remove(tables, command)
    )


INVENTORY: Final = Part((PageRow,), (_put, _remove))
