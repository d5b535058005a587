"""Compares the items of a file with the catalogue, page by page."""

import re
from collections.abc import Collection, Iterable, Iterator, Mapping
from itertools import chain, islice
from typing import Any, Final, NamedTuple
lazy from sqlite3 import Connection

import msgspec

from cartnet.base.currencies import format_amount
from cartnet.base.limits import (
    CATALOGUE_ITEMS_MAX,
    IMPORT_SHOWN_ITEMS_MAX,
    ITEM_ID_CHARACTERS_MAX,
    STOCK_MAX,
)
from cartnet.importer.fields.notices import Notice, Remark, Sample, abbreviate
from cartnet.importer.fields.product_rows import Note
from cartnet.importer.plan.changes import (
    changed_fields,
    is_markdown_outdated,
    is_stock_ignored,
)
from cartnet.importer.plan.copied_pictures import CopiedPictures
from cartnet.importer.plan.damage import SimilarIds
from cartnet.importer.plan.delivery import Delivery
from cartnet.importer.plan.home_rates import HomeRates
from cartnet.importer.plan.items import ItemChecker
from cartnet.importer.plan.old_cells import OldCells
from cartnet.importer.plan.option_items import RETIRED, OptionItems, RetiredItem
from cartnet.importer.plan.option_spellings import OptionSpellings
from cartnet.importer.plan.option_survey import OptionSurvey
from cartnet.importer.plan.price_changes import PriceChanges
from cartnet.importer.plan.regrouped_rows import RegroupedRows
from cartnet.importer.plan.removed_items import RemovedItems
from cartnet.importer.plan.report import Outcome
from cartnet.importer.plan.stock_questions import StockQuestions
from cartnet.importer.plan.variant_order import number_variants
from cartnet.importer.products.errors import TOO_MANY_ITEMS
from cartnet.importer.products.item_table import InvalidItem
from cartnet.importer.products.parsed_file import IMPORT_BAD_ROWS_SHOWN_MAX, ParsedFile
from cartnet.importer.products.scratch import DiskMap
from cartnet.importer.products.values.net_contents import find_net_content
from cartnet.importer.products.values.stock import infers_tracking
from cartnet.importer.rows.errors import UnreadableFile
from cartnet.shop.catalogue.commands import StagedItem
from cartnet.shop.catalogue.results import DescribedItem, DescribedItems, Imported
from cartnet.shop.catalogue.rules import INITIAL_ITEMS, is_demo_item
from cartnet.shop.catalogue.split_ids import stem_of_variant

_LOOKUP_COST: Final = 20
"""The cost of looking up one item by id, measured in items read as part of a page."""

_SIMILAR_ID_ITEMS: Final = 20_000
"""The number of the shop's items among which an id like a new one is looked for.

It grows with the number of new items, so a short file never reads a huge catalogue.
"""

SIMILAR_ID: Final = Note(
    "These SKUs are new, but resemble SKUs in the shop. If a spreadsheet has changed"
    " them, correct them, and format their column as Text",
    is_warning=True,
)

_REMOVED: Final = Note(
    "These products were removed after the export, so their rows are left out. To bring"
    " them back, import the unedited cells too",
    is_warning=True,
    option=("all_cells", "true"),
)
_BROUGHT_BACK: Final = Note(
    "These products were removed from the shop, and this file brings them back. If they"
    " are no longer for sale, delete their rows",
    is_warning=True,
)

_CONTENT_OFFERED: Final = Note(
    "The options of {items} look like amounts. As their net content, they would show a"
    " price per kilogram or litre",
    option=("content_from_options", "true"),
)
_CONTENT_TAKEN: Final = Note("The net content of {items} is taken from their options")

_LOOKUPS_AT_ONCE: Final = 32
_ITEMS_PER_STEP: Final = 10_000
_URL_SEPARATOR: Final = re.compile("[/?#]")

_encode = msgspec.json.Encoder().encode


class Query(NamedTuple):
    """A request for the catalogue items that the comparison needs next.

    :ivar after: the cursor of a page, or None for the first page.
    :ivar ids: the ids of items to look up instead of fetching that page, if that is
        cheaper.
    :ivar compared: the number of the file's items that have been compared so far.
    :ivar is_past_end: whether the end of the catalogue has been reached, so that there
        is nothing to fetch.
    """

    after: str | None = None
    ids: tuple[str, ...] = ()
    compared: int = 0
    is_past_end: bool = False


class Summary(NamedTuple):
    """The result of comparing a file with the catalogue.

    :ivar counts: the expected changes. ``removed`` is known only for a dry run.
    :ivar to_send: the number of items that the import must upload.
    :ivar replaces: whether the import removes the items that are not in the file.
    :ivar is_first: whether it replaces the catalogue because the shop holds only the
        demo items.
    """

    counts: Imported
    to_send: int
    replaces: bool
    is_first: bool


class Comparison:
    """Walks through the file and the catalogue side by side, in the order of the ids.

    It skips the stretches of the catalogue in which the file has no item.

    :param stock: the default stock for new items that have none in the file.
    :param reads_all: whether to read the whole catalogue, even the parts with none of
        the file's ids, in order to count the items that would be removed.
    :param tax_classes: the classes for which the shop has a rate.
    :param protected_ids: a sheet's name for each id that must not be removed.
    :param shop_id: the shop's id. It is None if the file does not need it.
    :param now: the Unix time for which the file's sales are compared.
    :ivar left_out: the valid rows that give no item.
    :ivar wrongly_removed: such an id that the file would remove, and its sheet's name.
    """

    def __init__(
        self,
        parsed: ParsedFile,
        survey: OptionSurvey,
        copies: CopiedPictures,
        scratch: Connection,
        stock: int | None,
        decimals: int,
        *,
        replaces: bool,
        reads_all: bool,
        tax_classes: Collection[str],
        home_rates: HomeRates,
        protected_ids: DiskMap[str] | None,
        shop_id: str | None,
        removed: RemovedItems,
        now: int,
    ) -> None:
        self.old_cells = OldCells(parsed, scratch)
        self.delivery = Delivery(parsed)
        self.stock_questions = StockQuestions(parsed)
        self._drops_old_cells = shop_id is not None
        self.prices = PriceChanges(parsed, decimals)
        self.wrongly_removed: tuple[str, str] | None = None
        self._checker = ItemChecker(
            parsed, self.old_cells, tax_classes, home_rates, shop_id, now
        )
        self.regrouped = RegroupedRows(scratch, self._checker.findings)
        self._removed = removed
        self._similar_ids = SimilarIds(scratch)
        self._protected_ids = protected_ids
        # The cursor of the first page that has not been read, or None if all have.
        self._first_unread: str | None = ""
        self._has_skipped = False
        self._searched: int | None = None
        self.errors = Sample[Remark](IMPORT_BAD_ROWS_SHOWN_MAX)
        self.valid_rows = 0
        self.replaces = replaces
        self.outcomes = Sample[Outcome]()
        self._parsed = parsed
        self._scratch = scratch
        self._execute = scratch.execute
        self._stock = stock
        self._decimals = decimals
        self._reads_all = reads_all or protected_ids is not None
        self._survey = survey
        self._source = OptionItems(parsed, survey, scratch)
        self.left_out = self._source.left_out
        self._items = copies.apply(iter(self._source))
        self._spellings = OptionSpellings()
        self._ahead: list[tuple[int, StagedItem]] = []
        self._after = ""
        self._is_demo = False
        self._compared = self._listed = self._lookups_left = 0
        self._added = self._changed = self._unchanged = 0
        self._unstocked = Sample[int]()
        self._untracked = Sample[int]()
        self._still_tracked = Sample[int]()
        self._outdated_markdown = Sample[int]()
        self._not_variants = Sample[int]()
        self._repriced_by_name = Sample[int]()
        self._renamed_demo_items = Sample[int]()
        # These items are matched by name alone. An existing item of the same name may
        # be a different product, imported from another table of the same file.
        self._matches_chosen_names = any(
            "name" in table.options.columns
            and table.header.positions.keys().isdisjoint(("id", "sku", "chosen id"))
            for table in parsed.tables
        )
        self._has_options = any("option" in t.header.positions for t in parsed.tables)
        self._infers_tracking = infers_tracking(parsed.header)
        self._has_markdown_column = "description_markdown" in parsed.header.positions
        self._picture_hosts: set[str] = set()
        self._execute(
            "CREATE TABLE IF NOT EXISTS changes "
            "(item BLOB, is_change, row, place, product, label)"
        )
        self._execute("DELETE FROM changes")
        self._execute("CREATE TABLE IF NOT EXISTS old_groups (name)")
        self._execute("DELETE FROM old_groups")

    def add_page(self, page: DescribedItems) -> Query | None:
        existing = {item.id: item for item in page.items}
        if not self._after and page.next is None:
            has_demo_size = len(page.items) == len(INITIAL_ITEMS)
            self._is_demo = has_demo_size and all(map(is_demo_item, page.items))
        if not self._after and self._parsed.header.may_have_former_ids:
            self._adopt_former_ids(page)
        self._survey.add_items(page.items)
        self._note_unlisted(existing)
        groups = {(item.group,) for item in page.items if item.group}
        self._scratch.executemany("INSERT INTO old_groups VALUES (?)", groups)
        if not self._has_skipped or self._searched is not None:
            self._first_unread = page.next
        if self._searched is not None:
            self._searched += len(existing)
            return self._finish()
        self._listed += len(existing)
        before = self._compared
        self._compare(
            self._take_until(page.next or max(existing, default="")), existing
        )
        if page.next is None:
            return self.add_rest()
        self._after = page.next
        # If the page had too few of the file's items to be worth reading, look up the
        # next items by id instead, up to the cost of one page.
        cost = len(existing) // _LOOKUP_COST
        self._lookups_left = cost if self._compared - before < cost else 0
        return self._next_query()

    def _note_unlisted(self, items: Mapping[str, DescribedItem]) -> None:
        """Record which of the shop's items the file lacks."""
        unlisted = self._parsed.table.lacks(list(items))
        self._similar_ids.add_old(unlisted)
        for item_id in () if self.replaces else unlisted:
            self._spellings.add(items[item_id].options)
            if entries := items[item_id].filter_values:
                self._spellings.add_filter_values(entries)
            self._source.warn_of_duplicate(items[item_id])
        if self._protected_ids is not None:
            for item_id in unlisted:
                ids = item_id, stem_of_variant(item_id)
                for sheet in filter(None, map(self._protected_ids.get, ids)):
                    self.wrongly_removed = self.wrongly_removed or (item_id, sheet)

    def _finish(self) -> Query | None:
        """Return the next query, or number the new variants if there is none."""
        if (after := self._next_unread_page()) is not None:
            return Query(after, compared=self._compared)
        for row, old_id in () if self._is_first else self._similar_ids.pairs():
            self._checker.findings.add(SIMILAR_ID, row, f"like {old_id}")
        if self._added:
            number_variants(self._scratch)
        return None

    def _next_unread_page(self) -> str | None:
        """Return the cursor of a skipped page that may have relatives of new items."""
        self._searched = self._searched or 0
        if self._first_unread is None:
            return None
        new = self._added + self.errors.count
        if new and self._searched < _SIMILAR_ID_ITEMS + new * _LOOKUP_COST:
            return self._first_unread
        return self._survey.next_cursor(self._first_unread, has_new_ids=bool(new))

    def _adopt_former_ids(self, first_page: DescribedItems) -> None:
        names = {item.id: item.name for item in first_page.items}
        if self._parsed.table.adopt_former_ids(names):
            text = (
                "The ids from an earlier import were kept, so the file's SKUs were not"
                " used as ids."
            )
            self._parsed.add_notices(Notice(text))

    def add_items(self, found: list[DescribedItem]) -> Query | None:
        items, self._ahead = self._ahead, []
        self._survey.add_items(found)
        self._compare(items, {item.id: item for item in found})
        self._after = items[-1][1].item
        self._lookups_left = max(0, self._lookups_left - len(items))
        return self._next_query()

    def add_rest(self) -> Query | None:
        items, self._ahead = self._ahead, []
        full_step = self._compared + len(items) + _ITEMS_PER_STEP
        self._compare(chain(items, islice(self._items, _ITEMS_PER_STEP)), {})
        if self._compared < full_step:
            return self._finish()
        return Query(compared=self._compared, is_past_end=True)

    def _take_until(self, last: str) -> Iterator[tuple[int, StagedItem]]:
        """Yield the file's next items, up to and including the id ``last``."""
        ahead = iter(self._ahead)
        self._ahead = []
        for row, item in chain(ahead, self._items):
            if item.item > last:
                self._ahead = [(row, item), *ahead]
                return
            yield row, item

    def _next_query(self) -> Query | None:
        if self._reads_all:
            return Query(self._after, compared=self._compared)
        lookups = min(self._lookups_left, _LOOKUPS_AT_ONCE)
        self._ahead += islice(self._items, max(0, (lookups or 1) - len(self._ahead)))
        if not self._ahead:
            return self._finish()
        after = max(self._after, _id_below(self._ahead[0][1].item))
        ids = tuple(item.item for _, item in self._ahead) if lookups else ()
        self._has_skipped |= bool(ids) or after != self._after
        return Query(after, ids, self._compared)

    def _compare(
        self,
        items: Iterable[tuple[int, StagedItem]],
        existing: Mapping[str, DescribedItem],
    ) -> None:
        for row, item in items:
            self._compared += 1
            old = existing.get(item.item)
            self._survey.add_row(item.item, old)
            if old is not None:
                self.stock_questions.add_existing(row)
            if isinstance(item, RetiredItem):
                if old is not None and not (old.hidden or self.replaces):
                    self._source.findings.add(RETIRED, row, item.item)
                    self._record(row, item.item, old, changed_fields(old, item))
                continue
            if isinstance(item, InvalidItem):
                if old is not None and self.replaces:
                    # List the item without changes, so that the replacement does not
                    # remove it.
                    self._record(row, item.item, old, {})
                continue
            was_removed = old is None and self._was_removed(row, item.item)
            if was_removed and not self._checker.may_bring_back(row):
                self._checker.findings.add(_REMOVED, row)
                self._source.leave_out(row, "it was removed after the export")
                continue
            if old is None:
                self._similar_ids.add_new(row, item.item)
            if old is None and item.name and not self.delivery.admits_new_item(row):
                self._source.leave_out(row, "the shop does not have this item")
                continue
            if old is None and (not item.name or item.price is None):
                self._reject_incomplete(row, item)
                continue
            if old is None and self._checker.has_past_opening(row, item):
                reason = "this time has passed: correct it, or empty it to sell at once"
                self.errors.add(row, self._parsed.remark(row, "available_from", reason))
                continue
            if old is None and not self._checker.admits(row, item):
                self._source.leave_out(row, "its price is 0")
                continue
            if was_removed:
                self._checker.findings.add(_BROUGHT_BACK, row)
            self.valid_rows += 1
            item = self.delivery.keep_stock(row, old, item)
            if self.delivery.admits_changes(row, old, item):
                changes = self._find_changes(row, old, item)
            else:
                changes = changed_fields(old, StagedItem(item.item, stock=item.stock))
            if old is None and self.delivery.is_note(row):
                changes["hidden"] = True
            units = self.delivery.quantity_of(row)
            if old is None and units is not None:
                changes.setdefault("stock", 0)
            elif old is None and "stock" not in changes:
                changes["stock"] = self._stock or 0
                if self._stock is None and item.track_stock is not False:
                    self._unstocked.add(row, row)
            self._record(row, item.item, old, changes)
            if units is not None:
                outcome = _outcome(item.item, old, changes, self._decimals)
                self.delivery.add(row, old, changes, outcome)

    def _find_changes(
        self, row: int, old: DescribedItem | None, item: StagedItem
    ) -> dict[str, Any]:
        """Return the fields that a row changes, and note what the report must say."""
        item = self._checker.adapt(row, old, item)
        item = self._checker.classify(row, old, item)
        if old is not None and self._has_options:
            item = self._keep_identity(row, old, item)
        if is_stock_ignored(old, item):
            self._untracked.add(row, row)
        if self._has_markdown_column and is_markdown_outdated(old, item):
            self._outdated_markdown.add(row, row)
        item = self._keep_tracking(row, old, item)
        if self._drops_old_cells:
            item = self.old_cells.drop(row, old, item)
        item = self._checker.update_sale(item)
        item = self._offer_net_content(row, old, item)
        changes = changed_fields(old, item)
        if old is not None and "price" in changes and self._matches_chosen_names:
            self._repriced_by_name.add(row, row)
        if old is not None and "name" in changes and self._is_demo:
            self._renamed_demo_items.add(row, row)
        elif old is not None and old.price:
            self.prices.add(row, old.price, item.price)
        if changes:
            self._checker.check(row, old, changes)
        if old is not None and "group" in changes:
            self.regrouped.add(row, old.group, changes["group"])
        return changes

    def _offer_net_content(
        self, row: int, old: DescribedItem | None, item: StagedItem
    ) -> StagedItem:
        """Offer an amount in the options as the net content, if the item has none."""
        # Of the shop's own export, only the edited cells are left by now.
        is_unedited = self._parsed.header.is_own_export and not item.options
        named = old if old and is_unedited else item
        has_content = item.net_content or (old and old.net_content)
        if has_content or not (named.options or named.option):
            return item
        values = [*(named.options or {}).values()] or (named.option or "").split(" / ")
        title = item.title or item.group or (old and (old.title or old.group)) or ""
        if not (content := find_net_content(title or named.name or "", values)):
            return item
        if not self._parsed.options.content_from_options:
            self._checker.findings.add(_CONTENT_OFFERED, row, content)
            return item
        self._checker.findings.add(_CONTENT_TAKEN, row, content)
        return msgspec.structs.replace(item, net_content=content)

    def _was_removed(self, row: int, item_id: str) -> bool:
        """Return whether a missing item is known as removed, or else note its id."""
        if self._is_demo and self._checker.may_bring_back(row):
            return False  # A shop's first import may be huge, and needs no lookups.
        self._removed.add_missing(item_id)
        return item_id in self._removed

    def _reject_incomplete(self, row: int, item: StagedItem) -> None:
        parsed = self._parsed
        missing = "price" if item.name else "name"
        label = parsed.table.name_behind_id(row) or item.item
        remark = parsed.remark(
            row, missing, f"{label} is a new item, so it needs a {missing}"
        )
        if item.name and self.delivery.is_note(row):
            reason = f"{label} is a new item, so it needs a price, and no invalid cell"
            remark = parsed.remark(row, None, reason)
        if parsed.header.platform.structure == "locations":
            reason = f"{item.item} is not in the shop; import the products first"
            remark = parsed.remark(row, "item", reason)
        self.errors.add(row, remark)

    def _keep_identity(
        self, row: int, old: DescribedItem, item: StagedItem
    ) -> StagedItem:
        """Drop the fields inherited from the row above, if the id is another product's.

        In a price list, a row without a name continues the product above it. If its id
        belongs to a different product in the shop, that product must not become a
        variant.
        """
        if item.name == old.name or (item.group and item.group == old.group):
            return item
        if inherited := self._parsed.table.inherited_fields(row):
            self._not_variants.add(row, row)
        return msgspec.structs.replace(item, **dict.fromkeys(inherited))

    def _keep_tracking(
        self, row: int, old: DescribedItem | None, item: StagedItem
    ) -> StagedItem:
        """Keep tracking an item's stock, even if another platform's export does not."""
        is_tracked = old is not None and old.track_stock
        if self._infers_tracking and is_tracked and item.track_stock is False:
            self._still_tracked.add(row, row)
            return msgspec.structs.replace(item, track_stock=None)
        return item

    def _record(
        self, row: int, item: str, old: DescribedItem | None, changes: dict[str, Any]
    ) -> None:
        change = StagedItem(item, **changes)
        if old is not None:
            # The shop would ignore a ``price`` that equals the item's price in a sale.
            change = msgspec.structs.replace(
                change, price=None, regular_price=change.price
            )
        # Only a new variant takes its place from its row. Exports are sorted by id.
        label = None
        if not (old or change.variant_position or self._parsed.header.is_own_export):
            label = change.option or " / ".join((change.options or {}).values())
        product = change.group or (old and old.group)
        place = self._source.place_in_row(item)
        values = _encode(change), bool(changes), row, place, product, label
        self._execute("INSERT INTO changes VALUES (?, ?, ?, ?, ?, ?)", values)
        if change.options is not None:
            self._spellings.add(change.options, is_new=True)
        elif old is not None:
            self._spellings.add(old.options)
        if change.filter_values is not None:
            self._spellings.add_filter_values(change.filter_values, is_new=True)
        elif old is not None and old.filter_values:
            self._spellings.add_filter_values(old.filter_values)
        if not changes:
            self._unchanged += 1
            return
        self._added += old is None
        self._changed += old is not None
        if self.outcomes.has_room_for(row):
            self.outcomes.add(row, _outcome(item, old, changes, self._decimals))
        for picture in changes.get("pictures") or (changes.get("picture", ""),):
            if "//" in picture and len(self._picture_hosts) < IMPORT_SHOWN_ITEMS_MAX:
                self._picture_hosts.add(_URL_SEPARATOR.split(picture, 3)[2])

    @property
    def _is_first(self) -> bool:
        return self._is_demo and not self._changed and not self._unchanged

    @property
    def _sends_unchanged(self) -> bool:
        """Whether unchanged items must be listed, so that they are not removed."""
        return self.replaces or self._is_first

    def summary(self) -> Summary:
        replaces, matched = self._sends_unchanged, self._changed + self._unchanged
        # This is a lower bound if parts of the catalogue were skipped.
        size = self._added + (matched if replaces else max(matched, self._listed))
        if size > CATALOGUE_ITEMS_MAX:
            raise UnreadableFile(TOO_MANY_ITEMS)
        removed = self._listed - matched if self._reads_all or self._is_first else 0
        return Summary(
            Imported(0, self._added, self._changed, self._unchanged, removed),
            self._added + (matched if replaces else self._changed) or 1,
            replaces,
            self._is_first,
        )

    def changes(self) -> Iterator[bytes]:
        """Yield the JSON of the items to upload. An import needs at least one."""
        query = "SELECT item FROM changes WHERE is_change OR ? ORDER BY rowid"
        if not (self._sends_unchanged or self._added or self._changed):
            return iter(self._execute(f"{query} LIMIT 1", (True,)).fetchone())
        return (item for (item,) in self._execute(query, (self._sends_unchanged,)))

    def notices(self, *, has_errors: bool) -> Iterator[Notice]:
        yield from self.prices.notices()
        yield from self._checker.findings.notices()
        yield from self.old_cells.findings.notices()
        yield from self.delivery.findings.notices()
        yield from self._source.findings.notices()
        yield from self._spellings.notices()
        if self._unstocked.count:
            yield Notice(
                "The file gives no stock for these new items, so they start with 0: "
                f"{self._list(self._unstocked)}",
                {"stock": "N"},
            )
        if self._untracked.count:
            yield Notice(
                "The file's stock was left out for these items, because they are set"
                f" to never sell out: {self._list(self._untracked)}. To track their"
                " stock, set the column track_stock to yes."
            )
        if self._still_tracked.count:
            yield Notice(
                "The file gives these items unlimited stock, but they keep their"
                " stock, because this shop tracks it already:"
                f" {self._list(self._still_tracked)}. To stop tracking it, set the"
                " column track_stock to no."
            )
        if self._repriced_by_name.count:
            yield Notice(
                "These rows have no SKU, so each changes the price of the shop's"
                f" product of the same name: {self._list(self._repriced_by_name)}. If"
                " they are other products, give them SKUs or other names.",
                warning=True,
            )
        if self._renamed_demo_items.count:
            yield Notice(
                "These rows have the SKU of a demo product, and would take over its"
                f" stock: {self._list(self._renamed_demo_items)}. The other demo"
                " products may stay in the shop too. Delete all three demo products"
                " before you import.",
                warning=True,
            )
        if self._not_variants.count:
            yield Notice(
                "These rows have the SKU of a separate product in the shop, so they"
                " take nothing from the row above, not even its name or its visibility:"
                f" {self._list(self._not_variants)}",
                warning=True,
            )
        if self._outdated_markdown.count:
            yield Notice(
                "The pages of these items will not show their new description, because"
                " they show the formatted (Markdown) description, which is unchanged:"
                f" {self._list(self._outdated_markdown)}. Change or empty the column"
                " description_markdown too.",
                warning=True,
            )
        if self._picture_hosts and not has_errors:
            hosts = ", ".join(sorted(self._picture_hosts))
            yield Notice(
                f"Pictures will be loaded from {hosts}, and will disappear "
                "if they are removed there. To keep them, run cartnet copy-pictures on "
                "the shop's server."
            )

    def _list(self, rows: Sample[int]) -> str:
        names = dict.fromkeys(map(self._parsed.label, rows.first))
        return abbreviate(names, rows.count)


def _id_below(item: str) -> str:
    """Return a valid id that sorts just below the given one, or else an empty text."""
    lower = chr(ord(item[-1]) - 1)
    if lower.isprintable() and not lower.isspace():
        return f"{item[:-1]}{lower}\U0010ffff"[:ITEM_ID_CHARACTERS_MAX]
    return ""


def _outcome(
    item: str, old: DescribedItem | None, changes: dict[str, Any], decimals: int
) -> Outcome:
    new = msgspec.structs.replace(old or DescribedItem(item, "", 0, 0), **changes)
    stock = changes.get("stock", 0) if "track_stock" in changes else new.stock
    stock = stock if new.track_stock else STOCK_MAX
    former, sale = new.compare_at_price or 0, changes.get("scheduled_sale")
    if sale and sale.starts_at is None and sale.price < new.price:
        former = max(former, new.price)
        new = msgspec.structs.replace(new, price=sale.price)
    return Outcome(
        item,
        new.name,
        format_amount(new.price, decimals),
        stock,
        "added" if old is None else "changed",
        new.hidden,
        None if old is None or old.stock == stock else old.stock,
        format_amount(old.price, decimals) if old and old.price != new.price else None,
        format_amount(former, decimals) if former > new.price else None,
        new.category or None,
        " / ".join(new.options.values()) if new.options else new.option or None,
        old.name if old and old.name != new.name else None,
        sale_price=format_amount(sale.price, decimals) if sale else None,
        sale_starts_at=sale.starts_at if sale else None,
        sale_ends_at=sale.ends_at if sale else None,
        available_from=changes.get("available_from") or None,
    )
