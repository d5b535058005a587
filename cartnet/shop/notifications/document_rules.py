"""The inventory's queue of the invoices and credit notes that are still to be mailed.

The log entry that numbers a document also queues its mail, so a failover loses none.
"""

from msgspec.structs import replace

from cartnet.replication.objects import group
from cartnet.replication.objects.tables import Tables
from cartnet.shop.checkout import clients
from cartnet.shop.documents import rules as documents
from cartnet.shop.machines import old_rules
from cartnet.shop.machines.results import NoResult
from cartnet.shop.notifications.commands import DeferDocumentMail, RemoveDocumentMail
from cartnet.shop.notifications.results import Recipient
from cartnet.shop.notifications.tables import DocumentMailRow
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.steps.tables import FOLLOWING, awaits_email
from cartnet.shop.sessions.users import GUEST_PREFIX


def defer(tables: Tables, command: DeferDocumentMail) -> NoResult:
    """Record that an attempt to mail an invoice or a credit note has failed."""
    mail = tables.get(DocumentMailRow, (command.order, command.document))
    if mail is not None:
        why, due_at, failed = command.why, command.due_at, int(command.failed)
        tables.put(replace(mail, why=why, due_at=due_at, failed=failed))
    return NoResult()


def remove(tables: Tables, command: RemoveDocumentMail) -> NoResult:
    mail = tables.get(DocumentMailRow, (command.order, command.document))
    if mail is not None:
        tables.remove(mail)
    return NoResult()


def retry(tables: Tables, order: str | None) -> None:
    """Make one order's undelivered mails due again, even those that were given up.

    If ``order`` is None, do this for all orders, but only for mails that await a retry.
    """
    condition = "failed = 0" if order is None else "order_id = ?"
    values = () if order is None else (order,)
    for mail in _undelivered(
        tables, f"{condition} ORDER BY order_id, document", *values
    ):
        tables.put(replace(mail, due_at=0, failed=0))


def due(tables: Tables, now: int, limit: int) -> list[DocumentMailRow]:
    """Return up to ``limit`` mails that are due to be sent or deleted.

    A mail that has failed permanently becomes due when it is time to delete it.
    """
    # Sort by the id's length too, because a shorter id belongs to an older document.
    ordering = "ORDER BY due_at, queued_at, LENGTH(document), document LIMIT ?"
    return _select(tables, f"due_at <= ? {ordering}", now, limit)


def newest(tables: Tables, order: str | None, limit: int) -> list[DocumentMailRow]:
    """Return the newest undelivered mails of one order, or of all orders."""
    condition = "TRUE" if order is None else "order_id = ?"
    values = () if order is None else (order,)
    ordering = "ORDER BY queued_at DESC, order_id, document LIMIT ?"
    return _undelivered(tables, f"{condition} {ordering}", *values, limit)


def deferred(tables: Tables) -> list[DocumentMailRow]:
    """Return the undelivered mails that will be retried, oldest first."""
    return _undelivered(tables, "failed = 0 ORDER BY queued_at, order_id, document")


def unsent(tables: Tables, limit: int) -> list[DocumentMailRow]:
    """Return the next mails to be sent, beginning with those that were never tried."""
    return _select(tables, "failed = 0 ORDER BY due_at, queued_at LIMIT ?", limit)


def count_failed(tables: Tables) -> int:
    """Count the failed mails without loading them, as there may be many."""
    if not _has_table(tables):
        return 0
    tables.flush()
    tables.cursor.execute("SELECT COUNT(*) FROM document_mails WHERE failed = 1")
    return int(tables.cursor.fetchone()[0])


def recipient(shard: Tables, order_id: str) -> Recipient:
    """Return an order's current e-mail address and the secret of its private link.

    The result is empty if the customer has been deleted.

    :raises ApiError: ``unavailable`` while the order awaits a new address.
    """
    if (row := orders.by_id(shard, order_id)) is None:
        return Recipient()
    if awaits_email(shard, row):
        FOLLOWING.raise_()
    order = orders.to_response(shard, row)
    if order.user == GUEST_PREFIX or order.contact is None:
        return Recipient()
    index, unmailed = row.log_index, None
    if order.staff_entry and not order.staff_entry.notify:
        unmailed = next(
            (each.id for each in documents.summaries(shard, index, 0)), None
        )
    origin = clients.find(shard, index)
    client = None if origin is None else origin.client
    return Recipient(order.contact.email or "", order.access_key, client, unmailed)


def _undelivered(
    tables: Tables, condition: str, *values: str | int
) -> list[DocumentMailRow]:
    """Select among the mails that have been tried at least once."""
    return _select(tables, f"why IS NOT NULL AND {condition}", *values)


def _select(
    tables: Tables, condition: str, *values: str | int
) -> list[DocumentMailRow]:
    return (
        tables.select(DocumentMailRow, condition, *values) if _has_table(tables) else []
    )


def _has_table(tables: Tables) -> bool:
    return old_rules.BOOKS.is_available(group.version(tables))
