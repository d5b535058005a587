"""Results and API responses for the books. Amounts are in minor units."""

from typing import Annotated

import msgspec

from cartnet.base import versions
from cartnet.replication.objects.layout import Since
from cartnet.shop.documents.results import DocumentKind, Issuer, RateTotal


class LedgerEntry(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """The amounts of an invoice or credit note, without any personal data. A credit
    note's amounts are negative.

    :ivar country: Together with ``region``, the place where the order was taxed.
    :ivar series: The document's number series: normally the prefix of ``number``. It is
        ``legacy`` for a document from before the shop stored any, and ``test`` for a
        test order or a test payment.
    :ivar test: Whether it is for a test order or a test payment. The tax report omits
        it.
    :ivar lost: Whether the document and its sale were lost when a backup was restored.
    :ivar tax_place: The tax table's name for that place, if the table applied, or the
        name of a territory with its own VAT rules, such as ``Canary Islands``.
    """

    id: str
    kind: DocumentKind
    number: str | None = None
    date: str | None = None
    order: str
    order_number: int | None = None
    currency: str | None
    decimals: int
    total: int
    taxes: tuple[RateTotal, ...]
    country: str | None = None
    region: str | None = None
    series: str | None = None
    test: bool = False
    lost: bool = False
    tax_place: Annotated[str | None, Since(versions.V9)] = None


class LedgerPage(msgspec.Struct, frozen=True):
    """A page of numbered documents, in the order of their dates.

    :ivar next: The value of ``before`` for the next page, or null on the last page.
    """

    documents: tuple[LedgerEntry, ...]
    next: str | None


class TaxReportRow(msgspec.Struct, frozen=True, omit_defaults=True):
    """The sum of invoices minus credit notes, for one currency, place and tax rate.

    :ivar rate: Null for untaxed sales, and for orders from before release 0.6.0.
    :ivar tax_place: The name of the tax table's place, or of a territory with its own
        VAT rules. It needs ``by_place``.
    """

    currency: str | None
    decimals: int
    country: str | None
    region: str | None
    rate: str | None
    net: int
    tax: int
    tax_place: str | None = None


class TaxReport(msgspec.Struct, frozen=True):
    """The totals of a period's invoices and credit notes.

    :ivar lost: The sums of the documents that were lost when a backup was restored.
        Customers may still have copies. These sums are not included in ``rows``.
    :ivar missing_numbers: The first few document numbers that were issued, but are in
        neither the ledger nor a shard. The list does not depend on the period.
    :ivar keeps_books: Whether the shop numbers its invoices. In a shop upgraded from an
        older release, it is false until the owner starts a series of numbers.
    :ivar awaits_older_orders: Whether the shop is still adding to the books the orders
        placed before it began to number invoices. If so, the sums are incomplete.
    """

    rows: tuple[TaxReportRow, ...]
    lost: tuple[TaxReportRow, ...]
    missing_numbers: tuple[str, ...]
    keeps_books: bool
    awaits_older_orders: bool = False


class YearSales(msgspec.Struct, frozen=True):
    """One calendar year's sales to other countries of the EU's VAT area.

    :ivar net: The invoices less the credit notes, without tax, in euro cents.
    """

    year: int
    net: int


class DistanceSales(msgspec.Struct, frozen=True):
    """The sales to other EU countries, and their limit for the shop's own VAT rates.

    :ivar threshold: The limit for each year, in euro cents.
    :ivar years: The previous year and the current one. It is empty unless the shop is
        in the EU's VAT area, sells in euros, and numbers its invoices.
    :ivar exceeded: Whether the sales of either year are above ``threshold``.
    :ivar missing_rates: If so, the countries that the shop ships or has sold to, and in
        which it still charges its own rates.
    """

    threshold: int
    years: tuple[YearSales, ...] = ()
    exceeded: bool = False
    missing_rates: tuple[str, ...] = ()


class PartialReport(msgspec.Struct, frozen=True):
    """The tax report's sums for one page of the ledger.

    Only the report for the last page includes ``missing_numbers``.
    """

    report: TaxReport
    next: str | None


class Series(msgspec.Struct, frozen=True):
    """A series of document numbers.

    :ivar first: Its first number, without the prefix.
    :ivar last: Its latest number, without the prefix; ``first - 1`` while it has none.
    :ivar started_at: The time at which it was started, in Unix seconds.
    :ivar after_restore: Whether it was started automatically, after a restore, a
        recovery or a wrong clock.
    """

    prefix: str
    first: int
    last: int
    started_at: int
    after_restore: bool


class SeriesList(msgspec.Struct, frozen=True, omit_defaults=True):
    """The shop's series of document numbers, oldest first.

    :ivar next_number: The number that the next document gets. It is null in an upgraded
        shop until its owner starts a series.
    :ivar was_restored: Whether the shop was ever restored, and so may have used series
        that it no longer knows. Only ``list_invoice_series`` reports this.
    """

    series: tuple[Series, ...]
    next_number: str | None
    was_restored: bool = False


# --- Internal ------------------------------------------------------------------------


class DocumentTasks(msgspec.Struct, frozen=True):
    """One shard's invoices and credit notes that are waiting to be numbered.

    :ivar entries: The oldest unnumbered documents.
    :ivar legacy_times: The timestamps with which to date the entries in the series
        ``legacy`` (documents from before the shop stored any), by document id.
    :ivar has_more: Whether further documents are unnumbered.
    :ivar has_legacy_orders: Whether any order from before the shop began bookkeeping
        still lacks its documents.
    """

    entries: tuple[LedgerEntry, ...] = ()
    legacy_times: dict[str, int] = {}
    has_more: bool = False
    has_legacy_orders: bool = False


class AssignedNumber(msgspec.Struct, frozen=True):
    """The number and date that the ledger has for a document."""

    id: str
    series: str
    number: str
    date: str


class AssignedNumbers(msgspec.Struct, frozen=True):
    """The result of numbering some documents.

    :ivar new_series: The prefix of a series that the command started after a restore.
    :ivar misdated: The prefix of a series that the command ended, because its latest
        date is in the future.
    """

    numbers: tuple[AssignedNumber, ...]
    new_series: str | None = None
    misdated: str | None = None


class Letterhead(msgspec.Struct, frozen=True, omit_defaults=True):
    """The settings that are copied into an invoice when it is numbered.

    :ivar taxed_countries: The countries with a tax rate above 0, or ``*`` for all.
    :ivar default_exempt_note: Stands in for ``exempt_note`` if the XML needs a reason.
    """

    seller: Issuer
    language: str
    timezone: str
    note: str | None
    untaxed_note: str | None
    exempt_note: Annotated[str | None, Since(versions.V9)] = None
    taxed_countries: Annotated[tuple[str, ...], Since(versions.V9)] = ()
    default_exempt_note: Annotated[str | None, Since(versions.V9)] = None


class Numbered(msgspec.Struct, frozen=True):
    """The numbers and the letterhead that a shard must store in its new documents."""

    numbers: tuple[AssignedNumber, ...]
    letterhead: Letterhead


class DocumentCounts(msgspec.Struct, frozen=True):
    """A shard's counts of its numbered and unnumbered documents."""

    group_id: str | None = None
    numbered: int = 0
    unnumbered: int = 0


class LedgerCounts(msgspec.Struct, frozen=True):
    """The size of the ledger.

    :ivar entries: The number of ledger entries from the requested shard, excluding
        those marked as lost.
    :ivar position: The position of the ledger's latest entry.
    """

    entries: int
    position: int


class ShardEntries(msgspec.Struct, frozen=True):
    """A page of all of a shard's documents, in the order of their keys.

    :ivar through: The id of its last document, or null on the last page.
    """

    group_id: str | None
    entries: tuple[LedgerEntry, ...]
    through: str | None


class Reconciled(msgspec.Struct, frozen=True):
    """The numbers of ledger entries that were rebuilt, and that were marked as lost."""

    rebuilt: int = 0
    lost: int = 0


class Progress(msgspec.Struct, frozen=True):
    """The number of objects that one batch of a longer task has changed."""

    count: int
