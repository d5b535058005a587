"""API calls and their arguments for invoices, credit notes and the tax report."""

from datetime import date
from typing import Annotated, Final

from msgspec import Meta

from cartnet.replication.rpc.arguments import Arguments
from cartnet.replication.rpc.field_types import Index
from cartnet.shop.api.annotations import Logged, Trusted
from cartnet.shop.api.arguments import NoArguments
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import (
    Flag,
    GroupId,
    LinkSecret,
    OrdersLimit,
    SingleLine,
)
from cartnet.shop.books import ledger, reports, series, shard_rules
from cartnet.shop.books.commands import (
    FinishDocuments,
    ReconcileLedger,
    StartInvoiceSeries,
)
from cartnet.shop.books.results import (
    AssignedNumber,
    DistanceSales,
    DocumentCounts,
    DocumentTasks,
    LedgerCounts,
    LedgerEntry,
    LedgerPage,
    Letterhead,
    Numbered,
    PartialReport,
    Progress,
    Reconciled,
    SeriesList,
    ShardEntries,
    TaxReport,
)
from cartnet.shop.documents.calls import READ_DOCUMENT, DocumentId, ReadDocumentArgs
from cartnet.shop.documents.results import Document

DOCUMENTS_PER_PAGE_DEFAULT: Final = 100
"""The default number of invoices and credit notes per page of ``list_documents``."""

PREFIX_CHARACTERS_MAX: Final = 20
"""The longest prefix of a series of invoice numbers."""

FIRST_COUNT_MAX: Final = 10**12
"""The highest number with which a series of invoice numbers can start."""

Prefix = Annotated[
    str,
    Meta(
        pattern=rf"\A([A-Za-z0-9#][A-Za-z0-9/._-]{{0,{PREFIX_CHARACTERS_MAX - 1}}})?\Z",
        description=f"at most {PREFIX_CHARACTERS_MAX} characters of A-Z a-z 0-9"
        " / . _ -, starting with a letter, a digit or #",
    ),
]
FirstCount = Annotated[
    int,
    Meta(
        ge=1, le=FIRST_COUNT_MAX, description=f"an integer from 1 to {FIRST_COUNT_MAX}"
    ),
]
Date = Annotated[
    str,
    Meta(
        pattern=r"\A[0-9]{4}-[0-9]{2}-[0-9]{2}\Z",
        description="a date such as 2026-12-31",
        extra_json_schema={"format": "date"},
    ),
]
LedgerCursor = Annotated[
    str,
    Meta(
        pattern=r"\A[0-9]{1,8}-[0-9]{1,18}\Z",
        description="the value of 'next' from the previous page",
    ),
]


class StartInvoiceSeriesArgs(Arguments, frozen=True):
    prefix: Logged[Prefix]
    first: FirstCount = 1
    by: Trusted[SingleLine] | None = None


class GetDocumentArgs(ReadDocumentArgs, frozen=True):
    """The arguments of ``get_document``.

    :ivar document: The ``id`` of one of the order's ``documents``.
    :ivar access_key: The secret of the order's private link. Over HTTP, send it in the
        header ``Access-Key`` instead, because proxies may log queries.
    """

    access_key: LinkSecret | None = None


class PeriodArgs(Arguments, frozen=True):
    """A period of whole days. Null leaves that end open.

    :ivar since: The first day to include.
    :ivar until: The last day to include.
    """

    since: Date | None = None
    until: Date | None = None

    def __post_init__(self) -> None:
        for name, day in (("since", self.since), ("until", self.until)):
            try:
                date.fromisoformat(day or date.min.isoformat())
            except ValueError:
                raise ValueError(f"{name} is not a valid date") from None


class TaxReportArgs(PeriodArgs, frozen=True):
    """The arguments of ``get_tax_report``.

    :ivar by_place: Also splits the rows by ``tax_place``. Fetch a report with thousands
        of places over HTTP, because it may be ``too_large`` for the line protocol.
    """

    by_place: Flag = False


class ListDocumentsArgs(PeriodArgs, frozen=True):
    limit: OrdersLimit = DOCUMENTS_PER_PAGE_DEFAULT
    before: LedgerCursor | None = None
    oldest_first: Flag = False


START_INVOICE_SERIES: Final = Call(
    "start_invoice_series",
    StartInvoiceSeriesArgs,
    "staff",
    "Start a new series of numbers for invoices and credit notes. It counts from"
    " `first`, and its `prefix` must never have been used",
    SeriesList,
    http="POST /invoice-series 201",
    errors=("conflict",),
    right="settings",
    group="inventory",
    command=StartInvoiceSeries,
)

LIST_INVOICE_SERIES: Final = Call(
    "list_invoice_series",
    NoArguments,
    "staff",
    "List the series of invoice numbers, and the next number",
    SeriesList,
    http="GET /invoice-series",
    right="settings",
    group="inventory",
    query=series.list_for_staff,
)

GET_DOCUMENT: Final = Call(
    "get_document",
    GetDocumentArgs,
    "anyone",
    "Get an invoice or a credit note. The caller must be the order's customer, have"
    " its `access_key`, or have the right `orders`",
    Document,
    http="GET /orders/{id=order}/documents/{document}",
    errors=("unauthenticated", "forbidden", "not_found"),
    group="router",
)

LIST_DOCUMENTS: Final = Call(
    "list_documents",
    ListDocumentsArgs,
    "staff",
    "List a period's numbered invoices and credit notes, by default newest first."
    " Documents of tests are included, and marked `test`",
    LedgerPage,
    http="GET /documents",
    right="payments",
    is_large=True,
    group="inventory",
    query=reports.list_documents,
)

GET_TAX_REPORT: Final = Call(
    "get_tax_report",
    TaxReportArgs,
    "staff",
    "Sum a period's invoices and credit notes by currency, country, region and tax"
    " rate. Documents of tests are left out",
    TaxReport,
    http="GET /tax-report",
    right="payments",
    group="router",
)

GET_DISTANCE_SALES: Final = Call(
    "get_distance_sales",
    NoArguments,
    "staff",
    "Compare this and last year's sales to other EU countries with the threshold up to"
    " which the shop may charge its own VAT rates. If those years have thousands of"
    " documents, the sums can be an hour old",
    DistanceSales,
    http="GET /distance-sales",
    right="payments",
    group="router",
)


# --- Internal calls to the inventory -------------------------------------------------


class NumberDocumentsArgs(Arguments, frozen=True):
    entries: Annotated[tuple[LedgerEntry, ...], Meta(min_length=1)]
    legacy_times: dict[str, int]


class SumLedgerArgs(PeriodArgs, frozen=True):
    after: LedgerCursor | None = None
    by_place: Flag = False


class CountLedgerArgs(Arguments, frozen=True):
    group_id: GroupId


class ReconcileLedgerArgs(Arguments, frozen=True):
    group_id: GroupId
    position: Index
    entries: tuple[LedgerEntry, ...]
    after: DocumentId | None = None
    through: DocumentId | None = None


NUMBER_DOCUMENTS: Final = Call(
    "number_documents",
    NumberDocumentsArgs,
    "replica",
    response=Numbered,
    group="inventory",
)

SUM_LEDGER: Final = Call(
    "sum_ledger",
    SumLedgerArgs,
    "replica",
    response=PartialReport,
    is_large=True,
    group="inventory",
    query=reports.sum_page,
)

COUNT_LEDGER: Final = Call(
    "count_ledger",
    CountLedgerArgs,
    "replica",
    response=LedgerCounts,
    group="inventory",
    query=lambda tables, args: ledger.counts(tables, args.group_id),
)

RECONCILE_LEDGER: Final = Call(
    "reconcile_ledger",
    ReconcileLedgerArgs,
    "replica",
    response=Reconciled,
    group="inventory",
    command=ReconcileLedger,
)


# --- Internal calls to a shard -------------------------------------------------------


class FinishDocumentsArgs(Arguments, frozen=True):
    group_id: GroupId
    numbers: tuple[AssignedNumber, ...]
    letterhead: Letterhead


class StoreLegacyDocumentsArgs(Arguments, frozen=True):
    """See :class:`cartnet.shop.orders.commands.StoreLegacyDocuments`."""

    country: str | None = None
    region: str | None = None
    taxed_by_region: tuple[str, ...] = ()


class ListShardEntriesArgs(Arguments, frozen=True):
    after: DocumentId | None = None


class EraseBuyersArgs(Arguments, frozen=True):
    before: Date


LIST_DOCUMENT_TASKS: Final = Call(
    "list_document_tasks",
    NoArguments,
    "replica",
    response=DocumentTasks,
    is_large=True,
    group="shard",
    query=lambda tables, _: shard_rules.list_tasks(tables),
)

FINISH_DOCUMENTS: Final = Call(
    "finish_documents",
    FinishDocumentsArgs,
    "replica",
    group="shard",
    command=FinishDocuments,
)

STORE_LEGACY_DOCUMENTS: Final = Call(
    "store_legacy_documents",
    StoreLegacyDocumentsArgs,
    "replica",
    response=Progress,
    group="shard",
)

COUNT_DOCUMENTS: Final = Call(
    "count_documents",
    NoArguments,
    "replica",
    response=DocumentCounts,
    group="shard",
    query=lambda tables, _: shard_rules.count(tables),
)

LIST_SHARD_ENTRIES: Final = Call(
    "list_shard_entries",
    ListShardEntriesArgs,
    "replica",
    response=ShardEntries,
    is_large=True,
    group="shard",
    query=lambda tables, args: shard_rules.list_entries(tables, args.after),
)

ERASE_BUYERS: Final = Call(
    "erase_buyers", EraseBuyersArgs, "replica", response=Progress, group="shard"
)

CALLS: Final = (
    START_INVOICE_SERIES,
    LIST_INVOICE_SERIES,
    GET_DOCUMENT,
    LIST_DOCUMENTS,
    GET_TAX_REPORT,
    GET_DISTANCE_SALES,
    NUMBER_DOCUMENTS,
    SUM_LEDGER,
    COUNT_LEDGER,
    RECONCILE_LEDGER,
    READ_DOCUMENT,
    LIST_DOCUMENT_TASKS,
    FINISH_DOCUMENTS,
    STORE_LEGACY_DOCUMENTS,
    COUNT_DOCUMENTS,
    LIST_SHARD_ENTRIES,
    ERASE_BUYERS,
)
