"""A shard's table of invoices and credit notes, and the inventory's numbering state."""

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
    :ivar part: 0 or 1. It tells apart two documents that one command wrote.
    :ivar content: The document as JSON, without its buyer.
    :ivar buyer: The buyer as JSON, or null.
    :ivar written_by_change: The value of the order's counter ``changes`` from which the
        order lists this document. A view of the order at an earlier event therefore
        never changes.
    :ivar numbered_by_change: The value of that counter from which the order also shows
        the document's number and date.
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
    """The state of invoice numbering, which the inventory group stores.

    :ivar series: The prefix of the series in use; null until a series is started.
    :ivar interrupted_at: The time of a restore or recovery that may have lost the
        record of some issued invoice numbers. While it is set, the next document starts
        a new series.
    """

    id: int = 1
    series: str | None = None
    interrupted_at: int | None = None
