"""A shard's bookkeeping rules for its documents (invoices and credit notes).

They list the documents, store their numbers, and erase deleted customers' details.
"""

from collections.abc import Sequence
from typing import Final

import msgspec
from msgspec.structs import replace

from cartnet.base.limits import JSON_DELIMITERS_MAX
from cartnet.replication.objects import group
from cartnet.replication.objects.tables import Tables
from cartnet.shop.books.commands import FinishDocuments
from cartnet.shop.books.letterhead import has_untaxed_part, with_letterhead
from cartnet.shop.books.results import (
    DocumentCounts,
    DocumentTasks,
    LedgerEntry,
    Progress,
    ShardEntries,
)
from cartnet.shop.documents import days
from cartnet.shop.documents import rules as documents
from cartnet.shop.documents.results import LEGACY_SERIES, Document, RateTotal
from cartnet.shop.documents.tables import DocumentRow
from cartnet.shop.machines import old_rules
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.tables import OrderRow
from cartnet.shop.sessions.users import GUEST_PREFIX

DOCUMENTS_AT_ONCE_MAX: Final = 256
"""The most documents, or older orders without documents, that one step of the numbering
job handles.
"""

_ENTRY_DELIMITERS_MAX: Final = JSON_DELIMITERS_MAX * 9 // 10
"""The most JSON quotes, commas and brackets in the ledger entries of one request."""

_LEGACY_ORDERS: Final = (
    "invoice_at IS NULL AND placed_at IS NOT NULL ORDER BY log_index LIMIT ?"
)

_ERASABLE: Final = (
    "buyer IS NOT NULL AND day < ? AND EXISTS (SELECT 1 FROM orders"
    " WHERE orders.log_index = documents.order_index AND username = ?)"
    " ORDER BY day, log_index, part LIMIT ?"
)


def find(tables: Tables, order_id: str, document_id: str) -> Document | None:
    """Return one of an order's documents."""
    order = orders.by_id(tables, order_id)
    row = tables.get(DocumentRow, documents.parse_id(document_id))
    if order is None or row is None or row.order_index != order.log_index:
        return None
    return documents.to_document(row)


def to_entry(document: Document) -> LedgerEntry:
    sign = 1 if document.kind == "invoice" else -1
    taxes = [RateTotal(t.rate, sign * t.net, sign * t.tax) for t in document.taxes]
    return LedgerEntry(
        id=document.id,
        kind=document.kind,
        number=document.number,
        date=document.date,
        order=document.order,
        order_number=document.order_number,
        currency=document.currency,
        decimals=document.decimals,
        total=sign * document.total,
        taxes=tuple(taxes),
        country=document.country,
        region=document.region,
        tax_place=document.tax_place,
        series=document.series,
        test=document.test,
    )


def _fitting(rows: Sequence[DocumentRow]) -> list[Document]:
    """Return the first documents, as many as fit in one request as ledger entries."""
    found, delimiters_left = [], _ENTRY_DELIMITERS_MAX
    for document in map(documents.to_document, rows[:DOCUMENTS_AT_ONCE_MAX]):
        encoded = msgspec.json.encode(to_entry(document))
        delimiters_left -= sum(map(encoded.count, b'",[]{}')) + 1
        if delimiters_left < 0:
            break
        found.append(document)
    return found


def list_tasks(tables: Tables) -> DocumentTasks:
    """Return the oldest unnumbered documents. An invoice precedes its credit notes."""
    condition = "day IS NULL ORDER BY log_index, part LIMIT ?"
    rows = tables.select(DocumentRow, condition, DOCUMENTS_AT_ONCE_MAX + 1)
    found = _fitting(rows)
    return DocumentTasks(
        tuple(map(to_entry, found)),
        {each.id: each.written_at for each in found if each.series == LEGACY_SERIES},
        has_more=len(found) < len(rows),
        has_legacy_orders=bool(tables.select(OrderRow, _LEGACY_ORDERS, 1)),
    )


def legacy_orders(tables: Tables) -> list[str]:
    """Return the ids of the oldest orders that have yet to be added to the books."""
    rows = tables.select(OrderRow, _LEGACY_ORDERS, DOCUMENTS_AT_ONCE_MAX)
    return [order.order_id for order in rows]


def list_entries(tables: Tables, after: str | None) -> ShardEntries:
    """Return a page of the shard's documents, starting after the id ``after``."""
    rows = tables.select(
        DocumentRow,
        "(log_index, part) > (?, ?) ORDER BY log_index, part LIMIT ?",
        *((-1, 0) if after is None else documents.parse_id(after)),
        DOCUMENTS_AT_ONCE_MAX + 1,
    )
    found = _fitting(rows)
    through = found[-1].id if len(found) < len(rows) else None
    return ShardEntries(group.group_id(tables), tuple(map(to_entry, found)), through)


def count(tables: Tables) -> DocumentCounts:
    tables.cursor.execute(
        "SELECT (SELECT COUNT(*) FROM documents),"
        " (SELECT COUNT(*) FROM documents WHERE day IS NULL)"
    )
    total, unnumbered = map(int, tables.cursor.fetchone())
    return DocumentCounts(group.group_id(tables), total - unnumbered, unnumbered)


def finish(tables: Tables, command: FinishDocuments) -> None:
    """Store the numbers and dates that the ledger has assigned to documents.

    A document that has a number never changes again (guarantee B2).
    """
    if command.group_id != group.group_id(tables):
        return  # The numbers are for another group id: this shard has been wiped since.
    version = group.version(tables)
    for assigned in command.numbers:
        row = tables.get(DocumentRow, documents.parse_id(assigned.id))
        if row is None or row.day is not None:
            continue
        document = replace(
            documents.to_document(row),
            series=assigned.series,
            number=assigned.number,
            date=assigned.date,
        )
        if document.invoice is None:
            document = with_letterhead(document, command.letterhead, version)
            if _is_overdue(tables, document.expected_on, assigned.date):
                document = replace(document, overdue=True)
        else:
            document = _like_invoice(tables, document, document.invoice.id)
        if document.replaces is not None:
            replaced = _earlier_invoice(tables, document.replaces.id)
            document = replace(document, replaces=documents.summarise(replaced))
        order = tables.get(OrderRow, row.order_index)
        assert order is not None, "a placed order is never deleted"
        tables.put(
            replace(
                row,
                content=documents.encode_content(document),
                numbered_by_change=order.changes + 1,
                day=days.to_column(assigned.date),
            )
        )


def _is_overdue(tables: Tables, expected_on: str | None, date: str) -> bool:
    """Return whether an invoice must omit its expected date, which has passed."""
    if expected_on is None or expected_on >= date:
        return False
    return old_rules.OVERDUE_INVOICES.is_available(group.writers_version(tables))


def _earlier_invoice(tables: Tables, invoice_id: str) -> Document:
    """Return the already numbered invoice that a later document refers to."""
    row = tables.get(DocumentRow, documents.parse_id(invoice_id))
    assert row is not None, "documents are never deleted"
    return documents.to_document(row)


def _like_invoice(tables: Tables, note: Document, invoice_id: str) -> Document:
    """Copy the seller, language and other shared details of an invoice to its credit
    note.
    """
    invoice = _earlier_invoice(tables, invoice_id)
    return replace(
        note,
        invoice=documents.summarise(invoice),
        seller=invoice.seller,
        language=invoice.language,
        timezone=invoice.timezone,
        note=invoice.note,
        untaxed_note=invoice.untaxed_note if has_untaxed_part(note) else None,
    )


def erasable(tables: Tables, before: str) -> list[DocumentRow]:
    """Return some documents from before a date that still name a deleted customer."""
    limits = days.to_column(before), GUEST_PREFIX, DOCUMENTS_AT_ONCE_MAX
    return tables.select(DocumentRow, _ERASABLE, *limits)


def erase_buyers(tables: Tables, before: str) -> Progress:
    rows = erasable(tables, before)
    for row in rows:
        tables.put(replace(row, buyer=None))
    return Progress(len(rows))
