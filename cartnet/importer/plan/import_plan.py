"""The local steps of an import: reading, comparing, and splitting the changes."""

from collections.abc import Iterable, Iterator, Sequence
from datetime import date
from functools import partial
from io import SEEK_END
from itertools import islice
from sqlite3 import Connection
from typing import IO, Final, NamedTuple

import msgspec

from cartnet.base.currencies import Currency
from cartnet.base.limits import (
    IMPORT_FILE_BYTES_MAX,
    IMPORT_JOB_PART_ITEMS_MAX,
    IMPORT_PART_BYTES_MAX,
    IMPORT_PART_DELIMITERS_MAX,
    ITEM_IDS_MAX,
    JSON_DELIMITERS_MAX,
    STAGED_ITEMS_MAX,
)
from cartnet.importer.fields.context import ImportOptions
from cartnet.importer.fields.notices import Notice, Remark, Sample, abbreviate
from cartnet.importer.fields.preview import (
    Preview,
    UnreadableWithPreview,
    build_preview,
)
from cartnet.importer.plan.comparison import Comparison, Query, Summary
from cartnet.importer.plan.copied_pictures import CopiedPictures
from cartnet.importer.plan.delivery import Additions
from cartnet.importer.plan.home_rates import HomeRates
from cartnet.importer.plan.option_survey import OptionSurvey
from cartnet.importer.plan.removed_items import RemovedItems
from cartnet.importer.plan.report import Outcome, Report
from cartnet.importer.plan.slugs import NO_SLUGS, SlugImport
from cartnet.importer.products.parsed_file import IMPORT_ERRORS_SHOWN_MAX, ParsedFile
from cartnet.importer.products.prices.sale_dates import start_of_day
from cartnet.importer.products.reader import FileReader
from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.rows.text import quoted
from cartnet.importer.rows.wxr import HEAD_BYTES, is_wxr
from cartnet.shop.catalogue.deliveries import DeliveredLines
from cartnet.shop.catalogue.last_imports import FIND_LAST_IMPORTS
from cartnet.shop.catalogue.results import DescribedItem, DescribedItems

_CLASSES_SHOWN: Final = 20
_JSON_DELIMITERS: Final = b'",[]{}'
_JOB_PART_DELIMITERS_MAX: Final = JSON_DELIMITERS_MAX - 100

_encode = msgspec.json.Encoder().encode
_decode_page = msgspec.json.Decoder(DescribedItems).decode
_decode_item = msgspec.json.Decoder(DescribedItem).decode


class Part(NamedTuple):
    """A JSON array of the items to upload in one request, and a count of them."""

    items: bytes
    size: int


class ImportPlan:
    """The work of an import that needs no network, in short steps.

    The steps are to read the file, to compare it with pages of the catalogue, and to
    hand out the changes in parts. All data that grows with the size of the file is kept
    in ``scratch``. Arguments and results are small, so that the plan can live in
    another process.

    :param today: the date that decides which sales are running.
    :param scratch: an empty database.
    """

    parsed: ParsedFile
    _reader: FileReader
    _comparison: Comparison
    _slugs: SlugImport | None = None  # It replaces those three for a WordPress export.

    def __init__(
        self,
        file: IO[bytes],
        options: ImportOptions,
        currency: Currency,
        today: date,
        scratch: Connection,
    ) -> None:
        self._options = options
        self._now = start_of_day(today, options.timezone)
        self._decimals = currency.decimals
        self._scratch = scratch
        self._copies = CopiedPictures(scratch)
        self._removed = RemovedItems(scratch)
        self._steps = self._read(file, currency, today)
        self._notices: list[Notice] = []
        self._preview: Preview | None = None
        self._has_compared = False
        self._unused_classes: set[str] = set()
        self._parts: Iterator[Part] = iter(())

    def read(self) -> float | None:
        """Read the next rows. Return the fraction done, or None at the file's end.

        :raises UnreadableFile: if the file is not a catalogue.
        """
        return next(self._steps, None)

    def _read(
        self, file: IO[bytes], currency: Currency, today: date
    ) -> Iterator[float]:
        size = file.seek(0, SEEK_END)
        file.seek(0)
        if size <= IMPORT_FILE_BYTES_MAX and is_wxr(file.read(HEAD_BYTES)):
            self._slugs = SlugImport(self._scratch)
            yield from self._slugs.read(file, size)
            return
        reader = FileReader(file, self._options, currency, today, self._scratch)
        self._reader = reader
        yield from self._read_sheets()

    def _read_sheets(self) -> Iterator[float]:
        try:
            yield from self._reader.steps()
        except UnreadableFile as error:
            if preview := self._build_preview():
                raise UnreadableWithPreview(str(error), preview) from None
            raise
        self.parsed = self._reader.parsed
        self._preview = self._preview or self._build_preview()

    def _build_preview(self) -> Preview | None:
        if not self._options.preview:
            return None
        return build_preview(self._reader.tables, self._reader.chosen)

    def revise_prices(self) -> bool:
        """Return whether the shop's prices show that the file's were misread.

        If so, the caller must read and compare the file again.
        """
        if self._slugs:
            return False
        if readings := self._comparison.prices.better_readings():
            self._reader.use_readings(readings)
            self._steps = self._read_sheets()
        return bool(readings)

    def needs_shop_classes(self) -> bool:
        """Return whether the comparison needs the shop's tax and shipping classes.

        It does if any item in the file has a tax rate, a tax class or a shipping class.
        """
        if self._slugs:
            return False  # A WordPress export supplies nothing but slugs.
        return self.parsed.has_tax or bool(self.parsed.shipping_classes)

    def has_digests(self) -> bool:
        """Return whether the file is an export for editing."""
        tables = () if self._slugs else self.parsed.tables
        return any(each.header.digest_column is not None for each in tables)

    def may_be_outdated(self) -> bool:
        """Return whether the file is an export whose edited cells are not known."""
        return not self._slugs and (
            self.parsed.has_rows_without_digest
            or any(each.header.is_snapshot for each in self.parsed.tables)
        )

    def next_links(self, copies: dict[str, str]) -> list[str]:
        """Return the next batch of the file's picture links to look up in the shop.

        ``copies`` maps the links of the previous batch to the shop's copies of them.
        """
        return [] if self._slugs else self._copies.next_links(self.parsed.table, copies)

    def next_missing_ids(self, removed: Sequence[str]) -> list[str]:
        """Return the next batch of the file's ids that the comparison has not found.

        ``removed`` lists the ids of the previous batch whose items were removed. If
        there are any, the caller must compare the file again.
        """
        return self._removed.next_ids(removed)

    def begin_comparison(
        self,
        replace: bool,
        dry_run: bool,
        tax_classes: Sequence[str] = (),
        shipping_classes: Sequence[str] = (),
        shop_id: str | None = None,
        home_rates: HomeRates | None = None,
    ) -> tuple[Query, int]:
        """Start comparing afresh. Return the first query and the number of items.

        :param tax_classes: the classes for which the shop has a rate.
        :param shipping_classes: the classes that the shop's shipping methods name.
        :param shop_id: see :class:`Comparison`.
        """
        self._parts = iter(())
        if self._slugs:
            return self._slugs.begin_comparison(), 0
        reader = self._reader
        self._has_compared = True
        self._unused_classes = self.parsed.shipping_classes.difference(shipping_classes)
        self._survey = OptionSurvey(self.parsed, self._scratch)
        self._make_comparison = partial(
            Comparison,
            self.parsed,
            self._survey,
            self._copies,
            self._scratch,
            self._options.stock,
            self._decimals,
            replaces=replace,
            reads_all=replace and dry_run,
            tax_classes=tax_classes,
            home_rates=home_rates or HomeRates({}),
            protected_ids=reader.skipped_ids if replace and reader.skipped else None,
            shop_id=shop_id,
            removed=self._removed,
            now=self._now,
        )
        self._comparison = self._make_comparison()
        return Query(), self.parsed.item_count

    def use_last_imports(self, responses: list[bytes]) -> None:
        """Store the last imported values of the items that are compared next."""
        decode = FIND_LAST_IMPORTS.decode_response
        self._comparison.old_cells.use(list(map(decode, responses)))

    def compare_page(self, page: bytes) -> Query | None:
        """Compare a page from ``list_items``, and return the next query, if any."""
        if self._slugs:
            return self._slugs.add_page(_decode_page(page))
        return self._comparison.add_page(_decode_page(page)) or self._compare_again()

    def compare_items(self, found: list[bytes]) -> Query | None:
        """Compare the items found for a query's ``ids``. Return the next query."""
        items = [_decode_item(each) for each in found]
        return self._comparison.add_items(items) or self._compare_again()

    def compare_rest(self) -> Query | None:
        """Compare the file's last items, whose ids sort after all of the shop's."""
        return self._comparison.add_rest() or self._compare_again()

    def _compare_again(self) -> Query | None:
        """Start over if the shop has stored some products in an unexpected way."""
        if not self._survey.finish():
            return None
        self._comparison = self._make_comparison()
        return Query()

    def has_regrouped_items(self) -> bool:
        return not self._slugs and self._comparison.regrouped.count > 0

    def warn_of_regrouping(self, named_groups: Sequence[str]) -> None:
        """Warn of rows that move items into or out of some groups.

        :param named_groups: the groups that the shop's sales and discount codes name.
        """
        self._comparison.regrouped.warn(set(named_groups))

    def finish_delivery(self) -> list[str]:
        """Stop collecting the rows that add stock, and return their items' ids."""
        return [] if self._slugs else self._comparison.delivery.finish()

    def plan_delivery(self, key: str, delivered: DeliveredLines) -> Additions:
        """Return the units to add. See :meth:`Delivery.use` for the arguments."""
        self._comparison.delivery.use(key, delivered)
        return self._comparison.delivery.additions()

    def summary(self) -> Summary:
        """Return the result of the comparison.

        :raises UnreadableFile: if the catalogue would become too large.
        """
        return (self._slugs or self._comparison).summary()

    def begin_parts(self, for_job: bool) -> None:
        """Start splitting the changed items into parts, one for each upload request.

        :param for_job: whether the parts are for an import job, not a small import.
        """
        changes = iter(self._slugs.items) if self._slugs else self._comparison.changes()
        self._parts = (
            _split(changes, IMPORT_JOB_PART_ITEMS_MAX, _JOB_PART_DELIMITERS_MAX)
            if for_job
            else _split(changes, STAGED_ITEMS_MAX, IMPORT_PART_DELIMITERS_MAX)
        )

    def begin_records(self) -> None:
        """Start handing out, as parts, the values to record after the import."""
        records = self._comparison.old_cells.records()
        self._parts = _split(records, ITEM_IDS_MAX, _JOB_PART_DELIMITERS_MAX)

    def next_parts(self, limit: int) -> list[Part]:
        return list(islice(self._parts, limit))

    def report(self, name: str) -> Report:
        """Build the report on the file ``name``, without the counts of its changes."""
        if self._slugs:
            return self._slugs.report(name, self._notices)
        parsed = self.parsed
        bad_rows, notices = parsed.errors, [*parsed.notices, *self._notices]
        if self._has_compared:
            bad_rows = bad_rows.joined(self._comparison.errors)
        obstacle = self._obstacle_to_skipping() if bad_rows.count else None
        errors, skipped = bad_rows, Sample[Remark]()
        # A delivery's prices do not count, so the question about their unit comes last.
        question = self._stock_question() or self._unit_question()
        if (missing := self._missing_columns() or question) is not None:
            errors = Sample[Remark]()
            errors.add(0, missing[0])
            notices += missing[1]
        elif file_error := (
            parsed.file_error or self._removal_error() or self._emptiness_error()
        ):
            errors = bad_rows.joined(Sample[Remark]())
            errors.add(0, file_error)
        elif obstacle is not None:
            notices += [Notice(obstacle)] if self._options.skip_bad_rows else []
        elif self._options.skip_bad_rows:
            errors, skipped = skipped, errors
        elif bad_rows.count:
            if self._lacks_columns():
                notices.append(self._request_for_columns())
            text = "You can skip the rows with errors, and import the others."
            if parsed.has_repeated_ids:
                text += " That skips every row of a repeated SKU, even the first."
            notices.append(Notice(text, {"skip_bad_rows": "true"}))
        delivery = self._comparison.delivery if self._has_compared else None
        if delivery and not errors.count and (question := delivery.question()):
            errors = Sample[Remark]()
            errors.add(0, question[0])
            notices += question[1]
        if parsed.has_repeated_ids:
            text = (
                "If rows with the same SKU are different products, you can import them"
                " as separate products."
            )
            notices.append(Notice(text, {"keep_repeats": "true"}))
        outcomes: Sequence[Outcome] = ()
        left_out = parsed.left_out
        if self._has_compared:
            left_out = left_out.joined(self._comparison.left_out)
            notices += self._copies.notices()
            notices += self._shipping_notices()
            notices[:0] = self._removal_notices()
            notices += self._comparison.notices(has_errors=bool(errors.count))
            header = parsed.header
            has_slugs = header.positions.keys() & {"handle", "address"}
            if header.source == "WooCommerce" and not has_slugs:
                notices += [NO_SLUGS] if self.summary().counts.added else []
            if (self._options.preview and not question) or not errors.count:
                others = self._comparison.outcomes.first
                outcomes = self._comparison.delivery.outcomes(others)
        return Report(
            name,
            parsed.format,
            parsed.sheet.encoding,
            parsed.header.source,
            parsed.columns,
            parsed.columns_left_out,
            tuple(left_out.first),
            left_out.count,
            tuple(errors.first[:IMPORT_ERRORS_SHOWN_MAX]),
            errors.count,
            tuple(sorted(notices, key=lambda notice: not notice.warning)),
            tuple(outcomes),
            units_added=delivery.units_added if delivery and not errors.count else 0,
            bad_rows=tuple(skipped.first),
            bad_rows_count=skipped.count,
            preview=self._preview or msgspec.UNSET,
        )

    def _stock_question(self) -> tuple[Remark, list[Notice]] | None:
        return self._comparison.stock_questions.first() if self._has_compared else None

    def _unit_question(self) -> tuple[Remark, list[Notice]] | None:
        """Return an error and its answers, if nothing shows the unit of some prices."""
        parsed = self.parsed
        for index, example in parsed.unit_questions.items():
            if not self._has_compared or self._comparison.prices.confirms_reading(
                index
            ):
                continue
            label, whole, cents = example
            reason = (
                f"the prices have no decimals, so {label} may cost {whole} or {cents}:"
                " choose whole amounts (prices=whole) or cents (prices=cents)"
            )
            position = parsed.position(index, parsed.tables[index].header.row or 1)
            return parsed.remark(position, "price", reason), [
                Notice(
                    f"In whole amounts, {label} costs {whole}.", {"prices": "whole"}
                ),
                Notice(f"In cents, {label} costs {cents}.", {"prices": "cents"}),
            ]
        return None

    def _emptiness_error(self) -> Remark | None:
        """Return an error if the comparison has left out every row."""
        if not self._has_compared or self._comparison.valid_rows:
            return None
        for first in self._comparison.left_out.first[:1]:
            reason = (
                f"this row was left out because {first.reason}, and the file has"
                " nothing else to import"
            )
            return msgspec.structs.replace(first, reason=reason)
        return None

    def _removal_error(self) -> Remark | None:
        """Return an error if skipping a sheet would remove an item that it lists."""
        if not (self._has_compared and self._comparison.wrongly_removed):
            return None
        item_id, sheet = self._comparison.wrongly_removed
        reason = (
            "this sheet has other values for SKUs of an earlier sheet, but leaving it"
            f" out would remove {item_id} from the shop: correct it, or choose the"
            " sheets to import"
        )
        return Remark(1, None, reason, sheet)

    def _removal_notices(self) -> Iterator[Notice]:
        left_out = self._reader.left_out
        names = [quoted(each.sheet.name) for each in left_out if each.may_list_products]
        if names and self._comparison.replaces:
            yield Notice(
                "Products that are only in these sheets will be removed from the shop,"
                f" because the sheets are not imported: {', '.join(names)}",
                warning=True,
            )

    def _shipping_notices(self) -> Iterator[Notice]:
        if not self._unused_classes:
            return
        names = [quoted(each) for each in sorted(self._unused_classes)]
        listed = abbreviate(names, len(names), _CLASSES_SHOWN)
        yield Notice(
            "No shipping method has a rule for these shipping classes, so their items"
            f" are shipped like any other: {listed}. Add rules or surcharges for them"
            " in Settings, under Shipping.",
            warning=not self.parsed.header.is_own_export,
        )

    def _missing_columns(self) -> tuple[Remark, list[Notice]] | None:
        """Return an error if a file has only new items, but no name or price column.

        Such a file could update existing items, but cannot create any.
        """
        parsed = self.parsed
        if not self._lacks_columns() or self._comparison.valid_rows:
            return None
        header = parsed.header
        reason = (
            f"no {' or '.join(header.missing_fields)} column was found, and the shop"
            " does not have these items yet"
        )
        position = parsed.position(0, header.row or 1)
        return parsed.remark(position, None, reason), [self._request_for_columns()]

    def _lacks_columns(self) -> bool:
        """Return whether a name or price column is missing, and most rows need it.

        Only the rows of new items need these columns.
        """
        header = self.parsed.header
        return (
            self._has_compared
            and bool(header.missing_fields)
            # Shopify's inventory export has no column of prices that the user could
            # choose.
            and header.platform.structure != "locations"
            and self._comparison.errors.count > self._comparison.valid_rows
        )

    def _request_for_columns(self) -> Notice:
        missing = self.parsed.header.missing_fields
        columns = ",".join(f"{name}=TITLE" for name in missing)
        return Notice(
            "New items need a name and a price, so choose the columns that have them.",
            {"columns": columns},
        )

    def _obstacle_to_skipping(self) -> str | None:
        """Return the reason why the rows with errors cannot be skipped, if any."""
        parsed = self.parsed
        comparison = self._comparison if self._has_compared else None
        if not (comparison.valid_rows if comparison else parsed.table.has_valid_item()):
            return "Nothing would be left to import without the rows with errors."
        if comparison and comparison.replaces and parsed.has_unknown_ids:
            return (
                "The rows with errors cannot be skipped while the file replaces the"
                " catalogue: their ids cannot be read, so their items would be removed."
            )
        return None


def _split(items: Iterable[bytes], size: int, delimiters_max: int) -> Iterator[Part]:
    """Group encoded items into parts that each fit within the limits of one request."""
    part: list[bytes] = []
    length = delimiters = 0
    for item in items:
        count = len(item) - len(item.translate(None, _JSON_DELIMITERS))
        if part and (
            len(part) == size
            or length + len(item) > IMPORT_PART_BYTES_MAX
            or delimiters + count > delimiters_max
        ):
            yield Part(b"[%b]" % b",".join(part), len(part))
            part, length, delimiters = [], 0, 0
        part.append(item)
        length += len(item) + 1
        delimiters += count + 1
    if part:
        yield Part(b"[%b]" % b",".join(part), len(part))
