"""Stores and reads a shard's documents: invoices and credit notes.

It also decides whether the shop stores such documents for new orders.
"""

from typing import Final

import msgspec
from msgspec.structs import replace

from cartnet.replication.objects import group
from cartnet.replication.objects.tables import Tables
from cartnet.shop.documents.results import Buyer, Document, DocumentSummary
from cartnet.shop.documents.tables import BooksRow, DocumentRow
from cartnet.shop.machines import old_rules

BY_ORDER: Final = "order_index = ? ORDER BY log_index, part"
"""The SQL condition that selects all documents of one order, oldest first."""

_encode = msgspec.json.Encoder().encode
_decode = msgspec.json.Decoder(Document).decode
_decode_buyer = msgspec.json.Decoder(Buyer).decode
_decode_summary = msgspec.json.Decoder(DocumentSummary).decode


def keeps_books(inventory: Tables) -> bool:
    """Return whether the shop's new orders get stored invoices and credit notes.

    A new shop stores them from the start. An upgraded shop does so once its owner has
    started a series of invoice numbers, because that step shuts out the processes of
    older releases.
    """
    if not old_rules.BOOKS.is_available(group.version(inventory)):
        return False
    if old_rules.BOOKS.is_available(group.first_version(inventory)):
        return True
    books = inventory.get(BooksRow, 1)
    return books is not None and books.series is not None


def invoices_in_advance(shard: Tables) -> bool:
    """Return whether every process that writes to a shard has advance invoices."""
    return old_rules.ADVANCE_INVOICES.is_available(group.writers_version(shard))


def make_id(log_index: int, part: int) -> str:
    return f"{log_index}-{part}"


def parse_id(document_id: str) -> tuple[int, int]:
    """Split a valid document id into its log index and its number within that entry."""
    log_index, _, part = document_id.partition("-")
    return int(log_index), int(part)


def rows_of(tables: Tables, order_index: int) -> list[DocumentRow]:
    """Return an order's documents, oldest first."""
    rows: list[DocumentRow] | None = tables.notes.get((DocumentRow, order_index))
    return tables.select(DocumentRow, BY_ORDER, order_index) if rows is None else rows


def cache(tables: Tables, order_index: int, rows: list[DocumentRow]) -> None:
    """Cache an order's documents, which the caller has read with :data:`BY_ORDER`."""
    tables.note((DocumentRow, order_index), rows)


def add(tables: Tables, order_index: int, document: Document, change: int) -> None:
    """Store a new document.

    :param change: The document's position in the order's history of changes. Earlier
        versions of the order do not list the document.
    """
    buyer = None if document.buyer is None else _encode(document.buyer).decode()
    row = DocumentRow(
        *parse_id(document.id), order_index, encode_content(document), buyer, change
    )
    tables.add(row)
    cached = tables.notes.get((DocumentRow, order_index))
    if cached is not None:
        cache(tables, order_index, [*cached, row])


def encode_content(document: Document) -> str:
    return _encode(replace(document, buyer=None)).decode()


def to_document(row: DocumentRow) -> Document:
    document = _decode(row.content)
    if row.buyer is None:
        return document
    return replace(document, buyer=_decode_buyer(row.buyer))


def summarise(document: Document) -> DocumentSummary:
    return DocumentSummary(
        document.id, document.kind, document.total, document.number, document.date
    )


def summaries(
    tables: Tables, order_index: int, changes: int | None = None
) -> tuple[DocumentSummary, ...]:
    """List an order's documents.

    If ``changes`` is given, list them as they were after that many changes to the
    order.
    """

    def has_happened(change: int | None) -> bool:
        return change is not None and (changes is None or change <= changes)

    listed = []
    for row in rows_of(tables, order_index):
        if has_happened(row.written_by_change):
            summary = _decode_summary(row.content)
            if not has_happened(row.numbered_by_change):
                summary = replace(summary, number=None, date=None)
            listed.append(summary)
    return tuple(listed)
