"""The inventory's record of mails that were deferred or have failed."""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from cartnet.shop.machines.results import Nothing
from cartnet.shop.machines.state import Receiver, UndeliveredMail

if TYPE_CHECKING:
    from cartnet.replication.objects.tables import Tables
    from cartnet.shop.machines.inventory_commands import ForgetMail, NoteMail, RetryMail


def note(tables: Tables, command: NoteMail) -> Nothing:
    """Record an undelivered mail and advance its subscriber, in one step.

    A new leader therefore finds the mail in the feed or in this table, never in both.
    """
    receiver = tables.get(Receiver, command.name)
    if receiver is not None:
        tables.put(replace(receiver, place=max(receiver.place, command.place)))
        fields = UndeliveredMail.__struct_fields__
        tables.put(UndeliveredMail(*[getattr(command, name) for name in fields]))
    return Nothing()


def forget(tables: Tables, command: ForgetMail) -> Nothing:
    """Remove the record of a mail."""
    mail = tables.get(UndeliveredMail, (command.name, command.place))
    if mail is not None:
        tables.remove(mail)
    return Nothing()


def retry(tables: Tables, command: RetryMail) -> Nothing:
    """Make undelivered mails due at once.

    A failed mail may be out of date, so it is retried only if its order is named.
    """
    for mail in of_order(tables, command.order):
        if command.order is not None or not mail.failed:
            tables.put(replace(mail, due_at=0, failed=0))
    return Nothing()


def of_order(tables: Tables, order: str | None) -> list[UndeliveredMail]:
    """Return the undelivered mails of one order, or of all orders, oldest first."""
    if order is None:
        return tables.select(UndeliveredMail, "TRUE ORDER BY place, name")
    return tables.select(UndeliveredMail, "order_id = ? ORDER BY place, name", order)


def of_receiver(tables: Tables, name: str) -> list[UndeliveredMail]:
    """Return the undelivered mails of one subscriber, oldest first."""
    return tables.select(UndeliveredMail, "name = ? ORDER BY place", name)


def due(tables: Tables, name: str, now: int) -> list[UndeliveredMail]:
    """Return a subscriber's mails that are due to be retried or forgotten.

    Mails that are behind another one (:func:`is_behind`) are left out.
    """
    condition = """
        name = ? AND due_at <= ? AND NOT EXISTS (
          SELECT 1 FROM undelivered_mails other
          WHERE other.order_id = undelivered_mails.order_id
            AND other.name = undelivered_mails.name
            AND other.place < undelivered_mails.place AND other.failed = 0)
        ORDER BY place
    """
    return tables.select(UndeliveredMail, condition, name, now)


def is_behind(tables: Tables, mail: UndeliveredMail) -> bool:
    """Return whether an earlier mail about the same order is still deferred."""
    return any(
        other.name == mail.name and other.place < mail.place and not other.failed
        for other in of_order(tables, mail.order_id)
    )
