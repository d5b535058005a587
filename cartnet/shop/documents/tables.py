"""A shard's table of documents, and the inventory's record that books are kept."""

from __future__ import annotations

import msgspec

from cartnet.replication.objects.layout import stored


@stored(
    "documents",
    "log_index",
    "part",
    indexes=(
        "documents_of_order ON documents (order_index)",
        "documents_to_number ON documents (log_index, part) WHERE day IS NULL",
        "documents_with_buyer ON documents (day) WHERE buyer IS NOT NULL",
    ),
)
class DocumentRow(msgspec.Struct, frozen=True, gc=False):
    """An invoice or a credit note.

    :ivar log_index: The log index of the command that wrote it. A restore skips
        indexes, so no key is ever used twice. A document of the series ``legacy`` has
        the index of its order or refund.
    :ivar part: 0 or 1, because one command can write two documents.
    :ivar content: The document as JSON, without its buyer.
    :ivar buyer: The buyer as JSON, or null.
    :ivar written_by_change: The order shows the document once its ``changes`` has
        reached this value, so that the order at a past event always reads the same.
    :ivar numbered_by_change: The order shows the document's number and date once its
        ``changes`` has reached this value.
    :ivar day: Its date as YYYYMMDD; null until it is numbered.
    """

    log_index: int
    part: int
    order_index: int
    content: str
    buyer: str | None
    written_by_change: int
    numbered_by_change: int | None = None
    day: int | None = None


@stored("books", "id", kept=True, caches_absence=True)
class BooksRow(msgspec.Struct, frozen=True, gc=False):
    """The state of the books, in the inventory.

    :ivar series: The prefix of the series in use; null before the first.
    :ivar interrupted_at: The time of a restore or recovery that may have lost numbers.
        While it is set, the next document starts a new series.
    """

    id: int = 1
    series: str | None = None
    interrupted_at: int | None = None
