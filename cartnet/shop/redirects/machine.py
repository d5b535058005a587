"""The redirects' part of the inventory's state machine."""

from typing import Final

from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines import idempotency
from cartnet.shop.machines.machine import Part
from cartnet.shop.redirects import rules
from cartnet.shop.redirects.commands import ClearRedirects, PutRedirects, RemoveRedirect
from cartnet.shop.redirects.results import RedirectTotal
from cartnet.shop.redirects.tables import RedirectRow, RedirectSummaryRow


def _change(
    tables: Tables,
    index: int,
    now: int,
    command: PutRedirects | RemoveRedirect | ClearRedirects,
) -> RedirectTotal | CommandRejected:
    def apply() -> CommandRejected | None:
        if isinstance(command, PutRedirects):
            return rules.put(tables, index, command)
        if isinstance(command, RemoveRedirect):
            return rules.remove(tables, index, command.digest)
        rules.remove_first(tables, index)
        return None

    rejection = idempotency.apply_staff_command(
        tables, index, now, command, command.by, apply
    )
    return rejection or RedirectTotal(rules.summary(tables).total)


INVENTORY: Final = Part((RedirectRow, RedirectSummaryRow), (_change,))
