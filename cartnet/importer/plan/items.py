"""Adapts a file's items to the shop's, and warns of changes that may be accidents."""

from collections.abc import Collection, Mapping, Sequence
from typing import Any, Final

from msgspec.structs import replace

from cartnet.importer.fields.product_rows import Note
from cartnet.importer.plan.changes import changed_fields
from cartnet.importer.plan.damage import is_damaged
from cartnet.importer.plan.findings import Findings, list_fields
from cartnet.importer.plan.home_rates import HomeRates
from cartnet.importer.plan.old_cells import OldCells
from cartnet.importer.products.edits import hash_shop_id, merge_edits
from cartnet.importer.products.linked_options import make_readable, without_copy_number
from cartnet.importer.products.parsed_file import ParsedFile
from cartnet.importer.products.values.categories import (
    TOO_MANY_CATEGORIES,
    those_that_fit,
)
from cartnet.importer.rows.text import quoted
from cartnet.shop.catalogue.commands import StagedItem
from cartnet.shop.catalogue.details import (
    SEO_FIELDS,
    ScheduledSale,
    TextField,
    check_choices,
)
from cartnet.shop.catalogue.results import DescribedItem
from cartnet.shop.settings.entries import STANDARD_CLASS
from cartnet.shop.settings.tax_classes import shop_class

_KEPT: Final = Note(
    "Only the cells that you edited are imported. What has changed in the shop since"
    " the export is kept for {items}",
    option=("all_cells", "true"),
)
_KEPT_PRICE: Final = Note(
    "Prices or tax have changed since this export. To change them back, import the"
    " unedited cells too, and keep the current stock. Otherwise the old values are not"
    " imported for {items}",
    is_warning=True,
)
_CONFLICT: Final = Note(
    "Cells that you edited have also changed in the shop since the export. The file"
    " overwrites those changes for {items}",
    is_warning=True,
    option=("all_cells", "true"),
)
_NO_DIGEST: Final = Note(
    "Even unedited cells are imported for {items}, whose export_digest is missing,"
    " damaged or from another row",
    is_warning=True,
)
_OTHER_SHOP: Final = Note(
    "Another shop has made this export, so even unedited cells are imported for {items}"
)
_RESTOCKED: Final = Note(
    "Units that were sold since this export may be sold again, unless you ignore its"
    " stock column. It raises the stock of {items}",
    is_warning=True,
)
_SHOWN: Final = Note("The file shows {items} that you have hidden", is_warning=True)
_UNTAXED: Final = Note(
    "The old shop charged no tax on {items}, whose tax rate is therefore set to 0 %",
    is_warning=True,
    option=("ignore_tax", "true"),
)
_OWN_RATE: Final = Note(
    "The tax rate in brackets will apply to {items} in every country where you charge"
    " tax, instead of the rates in Settings",
    is_warning=True,
    option=("ignore_tax", "true"),
)
_HOME_RATE: Final = Note(
    "The file's tax rate is one of your own country's, so the rates of the tax class in"
    " brackets will apply to {items}",
    option=("ignore_tax", "true"),
)
_CLASSIFIED: Final = _UNTAXED._replace(
    text="The tax on {items} will follow the tax class from the old shop"
)
_KEPT_TAX: Final = Note(
    "The old shop's tax in brackets was left out for {items}, because the item has its"
    " own tax here, or the class has no rate in Settings. Check their tax",
    is_warning=True,
)
_KEPT_DESCRIPTION: Final = Note(
    "The file has no description for {items} already in the shop, so their attributes"
    " were left out too. Check that their descriptions are complete",
    is_warning=True,
)
_NO_RATE: Final = Note(
    "The tax class of {items} has no rate, so the standard rate applies. In Settings,"
    " under Tax, enter a rate for each class in brackets. Use Add tax class if the"
    " class is not listed there",
    is_warning=True,
)
_NO_ZERO_RATE: Final = _NO_RATE._replace(
    text="The standard rate applies to {items} that should have 0 % tax. In Settings,"
    ' under Tax, add the tax class "zero-rate" and enter 0 as its rate'
)
_KEPT_CLASS: Final = Note(
    "The tax class of {items} is kept, because the old shop's class in brackets has no"
    " rate here. To use that class, enter its rate in Settings, under Tax, and import"
    " the file again",
    is_warning=True,
)
_KEPT_CATEGORIES: Final = Note(
    "The further categories in brackets are not in the file, but are kept for {items}"
)
_KEPT_TEXT_FIELD: Final = Note(
    "An item can have only one personal text or choice, so the shop keeps its own, and"
    " customers cannot make the file's choices for {items}",
    is_warning=True,
)
_KEPT_FILTER_VALUES: Final = Note(
    "The file has other filter values, such as colours, but products that are already"
    " in the shop keep theirs unless you update their options. That applies to {items}",
    option=("update_options", "true"),
)
_KEPT_SEO_TEXTS: Final = Note(
    "The file's title or description for search engines was left out for {items},"
    " because the shop has another. To replace it, edit the product or an export"
)
_SALE_ENDED: Final = Note(
    "The price of {items} is no longer below the compare-at price. Raise that too if"
    " the sale should go on",
    is_warning=True,
)
_DAMAGED: Final = Note(
    "Some cells of {items} look damaged by a spreadsheet. Correct them or ignore their"
    " columns, so that they do not replace the shop's values",
    is_warning=True,
)
_CLEARED: Final = Note(
    "Cells that are empty, or show an error such as #N/A, clear values of {items}",
    is_warning=True,
)
_DEARER: Final = Note(
    "A sale price that is higher replaces the regular price of {items}", is_warning=True
)
_FREE: Final = Note(
    "The price of {items} becomes 0",
    is_warning=True,
    option=("omit_zero_prices", "true"),
)
_ZERO_IGNORED: Final = Note(
    "The file's price of 0 would give goods away, so the shop's price is kept for"
    " {items}",
    is_warning=True,
    option=("omit_zero_prices", "false"),
)
_ZERO_LEFT_OUT: Final = _ZERO_IGNORED._replace(
    text="The file's price of 0 would give goods away, so the import leaves out {items}"
)
_SCHEDULED: Final = Note(
    "The sale of {items} starts and ends by itself, on the dates in the file"
)
_PREORDER_STOCK: Final = Note(
    "A pre-order's stock must exclude the units that wait in orders, or they are sold"
    " twice. The file sets the stock of {items} on pre-order",
    is_warning=True,
)
_PREORDER_ENDED: Final = Note(
    "Waiting orders stay on hold until you release them on the overview. The file ends"
    " the pre-order of {items}",
    is_warning=True,
)
_PREORDER_BEGUN: Final = Note(
    "New orders will be put on hold, because the file starts a pre-order of {items}",
    is_warning=True,
)
_DESCRIBED: Final = Note(
    "The file replaces your description of {items}", is_warning=True
)
_WAITING: Final = Note("Customers can order {items} only from the time in the file")
_OPENED: Final = Note(
    "Customers can order {items} at once, because the file's available_from is empty or"
    " has passed",
    is_warning=True,
)
_UNKNOWN_CLASS: Final = Note(
    "The tax class in brackets was left out for {items}, because it has no rate here."
    " To use it, enter its rate in Settings, under Tax, and import the file again",
    is_warning=True,
)
_LOST_ADDRESS: Final = Note(
    "The old address will not lead to {items}, and may answer 404. Upload redirects to"
    " /items/SKU under Settings, Redirects, or ignore the column if these are not your"
    " addresses",
    is_warning=True,
    option=("columns", "handle="),
)
_ONLY_SLUG: Final = Note(
    "The file has only the slug of {items}. Old addresses such as /products/SLUG will"
    " work, but others will answer 404 unless you upload them in Settings, Redirects",
    is_warning=True,
)


class ItemChecker:
    """Checks each item of a file. ``old`` is always the shop's item, if it has one.

    :param tax_classes: the classes for which the shop has a rate.
    :param shop_id: the id by which the shop's own exports name it. Without it, every
        export counts as its own.
    :param now: the Unix time for which the file's sales are compared.
    """

    def __init__(
        self,
        parsed: ParsedFile,
        old_cells: OldCells,
        tax_classes: Collection[str],
        home_rates: HomeRates,
        shop_id: str | None,
        now: int,
    ) -> None:
        self._old_cells = old_cells
        self._home_rates = home_rates
        self._now = now
        self._own_hash = shop_id and hash_shop_id(shop_id)
        self.findings = Findings(parsed)
        self._parsed = parsed
        self._tax_classes = {STANDARD_CLASS, *tax_classes}

    def admits(self, row: int, new: StagedItem) -> bool:
        """Return whether an item that the shop lacks may be added. Warn if not."""
        if is_refused := self._refuses_price(row, new):
            self.findings.add(_ZERO_LEFT_OUT, row)
        return not is_refused

    def has_past_opening(self, row: int, new: StagedItem) -> bool:
        """Return whether a list gives a new item an ``available_from`` in the past."""
        is_list = self._parsed.header_at(row).source is None
        return is_list and 0 < (new.available_from or 0) <= self._now

    def may_bring_back(self, row: int) -> bool:
        """Return whether a row may add an item that the shop has removed.

        An export without a valid digest is taken for this shop's own.
        """
        return (
            not (self._own_hash and self._parsed.header_at(row).is_own_export)
            or bool(self._parsed.options.all_cells)
            or self._is_from_other_shop(row)
        )

    def _is_from_other_shop(self, row: int) -> bool:
        exporter = self._parsed.exporters.get(str(row))
        return bool(exporter and self._own_hash) and exporter != self._own_hash

    def _refuses_price(self, row: int, item: StagedItem) -> bool:
        """Return whether a price is 0, which in most files means that it is unknown."""
        is_allowed = self._parsed.options.omit_zero_prices is False
        return item.price == 0 and not (
            is_allowed or self._parsed.header_at(row).is_own_export
        )

    def adapt(
        self, row: int, old: DescribedItem | None, item: StagedItem
    ) -> StagedItem:
        """Return the values that a row asks for, given what the shop has."""
        header = self._parsed.header_at(row)
        if item.available_from is not None and item.available_from <= self._now:
            # A past time counts as an empty cell. The row's edits are known by now, so
            # an unedited cell cannot clear a time that staff have postponed since.
            item = replace(item, available_from=0 if header.is_own_export else None)
        if old is not None and header.has_only_sale_prices:
            item = _apply_sale(old, item)
            if not item.compare_at_price and (item.price or 0) > _regular_price(old):
                self.findings.add(_DEARER, row)
        if old and old.price and self._refuses_price(row, item):
            self.findings.add(_ZERO_IGNORED, row)
            former = item.compare_at_price or None
            item = replace(item, price=None, compare_at_price=former)
        if old and old.scheduled_sale and header.has_sales and item.price is not None:
            item = replace(item, scheduled_sale=item.scheduled_sale or ScheduledSale())
        if old is not None and header.is_own_export:
            item = self._merge_export(row, old, item)
        elif old is not None:
            item = self._keep_search_fields(row, old, item)
        if old and old.extra_categories and header.platform.categories.adds_further:
            item = self._add_categories(row, old.extra_categories, item)
        if old and old.options and header.is_platform_export:
            item = _keep_options(old, item)
        if old and old.text_field and item.text_field:
            field = self._merge_text_field(row, old.text_field, item.text_field)
            item = replace(item, text_field=field)
        elif old and header.source == "WooCommerce" and _decides_choice(old, item):
            item = replace(item, text_field=TextField())
        elif old and old.text_field and self._lists_attributes(row, old.text_field):
            item = self._narrow_choices(row, old.text_field, item)
        if old and old.handle and "handle" not in header.positions:
            # The file's links may be a supplier's, so they replace no old address.
            item = replace(item, handle=None)
        elif old is None or header.source:
            self._check_address(row)
        is_rewritten = old and item.description not in (None, old.description)
        if is_rewritten and self._parsed.only_additions.get(str(row)):
            self.findings.add(_KEPT_DESCRIPTION, row)
            item = replace(item, description=None, description_markdown=None)
        if header.source not in (None, "cartnet", "Shopify", "WooCommerce"):
            item = self._keep_tax(row, old, item)
        if (name := item.tax_class) and name not in self._tax_classes:
            if "tax_class" in header.optional:
                self.findings.add(_UNKNOWN_CLASS, row, name)
                return replace(item, tax_class=None)
            if header.is_platform_export:
                name = shop_class(name, self._tax_classes)
                item = replace(item, tax_class=name)
            own_rate = old.tax if old and item.tax is None else item.tax
            is_replaced = old and old.tax_class not in (None, name)
            if name in self._tax_classes:
                return item
            if is_replaced and header.is_platform_export:
                self.findings.add(_KEPT_CLASS, row, name)
                return replace(item, tax_class=None)
            if not own_rate:
                note = _NO_ZERO_RATE if name == "zero-rate" else _NO_RATE
                self.findings.add(note, row, name)
        return item

    def classify(
        self, row: int, old: DescribedItem | None, item: StagedItem
    ) -> StagedItem:
        """Replace a new tax rate with the class that has it in the shop's country.

        An item's own rate would override those of all other countries. It is kept if
        the file asks for one, as cartnet's export and the title ``tax`` do.
        """
        header = self._parsed.header_at(row)
        is_literal = header.is_own_export or header.title_of("tax") == "tax"
        if is_literal or not item.tax or "tax" not in changed_fields(old, item):
            return item
        present = (old and old.tax_class) or STANDARD_CLASS
        name = self._home_rates.find_class(item.tax, item.tax_class or present)
        if name is None or (item.tax_class and item.tax_class != name):
            return item
        if old is None:
            self.findings.add(_HOME_RATE, row, name)
        elif old.tax or name != present:
            self.findings.add(_HOME_RATE._replace(is_warning=True), row, name)
        return replace(item, tax="", tax_class=name)

    def update_sale(self, item: StagedItem) -> StagedItem:
        """Return an item with its sale as the shop would store it now."""
        if not item.scheduled_sale:
            return item
        return replace(item, scheduled_sale=item.scheduled_sale.at(self._now))

    def _merge_text_field(self, row: int, old: TextField, new: TextField) -> TextField:
        """Return the text field that a row asks for, if its item has one already."""
        header = self._parsed.header_at(row)
        is_same_choice = self._lists_attributes(row, old) or (
            old.choices and old.label == new.label
        )
        if new.choices and header.source == "WooCommerce" and not is_same_choice:
            self.findings.add(_KEPT_TEXT_FIELD, row, new.label)
            return old
        if new.choices or not old.choices:
            return new
        # Only a file that could have listed the choices removes them.
        is_cleared = header.positions.keys() & {"text_field", "text choices"}
        return replace(new, choices=() if is_cleared else old.choices)

    def _lists_attributes(self, row: int, field: TextField) -> bool:
        """Return whether a text field offers the options that a row leaves open.

        In WooCommerce, these are the attributes that a variation has set to "Any".
        """
        if not field.choices:
            return False
        choices = self._parsed.choices.get(str(row)) or {}
        return all(name in choices for name in field.label.split(" / "))

    def _narrow_choices(
        self, row: int, field: TextField, item: StagedItem
    ) -> StagedItem:
        """Leave only one value in an item's list, if its row has no others."""
        choices = self._parsed.choices.get(str(row)) or {}
        if any(len(values) > 1 for values in choices.values()):
            return item
        if not item.options:
            # The row's label is only the variation's number in WooCommerce.
            item = replace(item, name=None, option=None)
        only = (" / ".join(choices[name][0] for name in field.label.split(" / ")),)
        try:
            check_choices(only)
        except ValueError:
            return replace(item, text_field=TextField())
        return replace(item, text_field=replace(field, choices=only))

    def _keep_search_fields(
        self, row: int, old: DescribedItem, item: StagedItem
    ) -> StagedItem:
        """Keep the filter values and SEO texts, which staff may have set."""
        may_replace = self._parsed.options.update_options
        if _would_replace(old.filter_values, item.filter_values) and not may_replace:
            self.findings.add(_KEPT_FILTER_VALUES, row)
            item = replace(item, filter_values=None)
        kept = [
            name
            for name in SEO_FIELDS
            if _would_replace(getattr(old, name), getattr(item, name))
        ]
        if kept:
            self.findings.add(_KEPT_SEO_TEXTS, row)
            item = replace(item, **dict.fromkeys(kept))
        return item

    def _check_address(self, row: int) -> None:
        if address := self._parsed.lost_addresses.by_position.get(str(row)):
            note = _LOST_ADDRESS if "/" in address else _ONLY_SLUG
            self.findings.add(note, row, quoted(address))

    def _keep_tax(
        self, row: int, old: DescribedItem | None, item: StagedItem
    ) -> StagedItem:
        """Keep the owner's own tax, and leave out a class that has no rate here."""
        own = old and (old.tax or old.tax_class)
        if item.tax and own and "tax" not in self._parsed.header_at(row).positions:
            if own != "0.00":
                self.findings.add(_KEPT_TAX, row, "0 %")
            return replace(item, tax=None)
        if item.tax_class and "tax_class" not in self._parsed.options.columns:
            name = shop_class(item.tax_class, self._tax_classes)
            if own != name and (own or name not in self._tax_classes):
                self.findings.add(_KEPT_TAX, row, name)
                return replace(item, tax_class=None)
        return item

    def _add_categories(
        self, row: int, existing: Sequence[str], item: StagedItem
    ) -> StagedItem:
        """Keep an item's further categories, which the owner may have chosen."""
        if item.extra_categories is None:
            return item
        listed = (item.category, *item.extra_categories)
        if kept := [path for path in existing if path not in listed]:
            self.findings.add(_KEPT_CATEGORIES, row, ", ".join(kept))
        paths = [*existing, *(p for p in item.extra_categories if p not in existing)]
        if (fitting := those_that_fit(paths)) != tuple(paths):
            self.findings.add(TOO_MANY_CATEGORIES, row)
        return replace(item, extra_categories=fitting)

    def _merge_export(
        self, row: int, old: DescribedItem, item: StagedItem
    ) -> StagedItem:
        header, add = self._parsed.header_at(row), self.findings.add
        all_cells = self._parsed.options.all_cells
        edits = self._parsed.edits.get(str(row))
        if header.digest_column is not None and not all_cells:
            if self._is_from_other_shop(row):
                add(_OTHER_SHOP, row)
            elif edits is None:
                add(_NO_DIGEST, row)
            else:
                if sale := item.scheduled_sale:
                    # A sale that has started or ended by itself is no change.
                    item = replace(item, scheduled_sale=sale.at(self._now))
                item, kept, overwritten = merge_edits(edits, item, old, header)
                for note, names in ((_KEPT, kept), (_CONFLICT, overwritten)):
                    if names:
                        add(note, row, list_fields(names))
                # A cell that was changed back after an import looks unedited.
                if {"price", "tax", "tax_class"}.intersection(kept):
                    add(_KEPT_PRICE, row)
                return item
        if edits is None and not all_cells:
            item = self._old_cells.keep_sold_units(row, old, item)
        if old.tax and self._parsed.small_rates.get(str(row)) == old.tax:
            item = replace(item, tax=None)
        if old.track_stock and item.track_stock is False:
            add(_RESTOCKED, row, f"{old.stock} to unlimited")
        elif (item.stock or 0) > old.stock:
            add(_RESTOCKED, row, f"{old.stock} to {item.stock}")
        if old.hidden and item.hidden is False:
            add(_SHOWN, row)
        return item

    def check(
        self, row: int, old: DescribedItem | None, changes: Mapping[str, Any]
    ) -> None:
        """Warn of the doubtful ones among the changes that a row makes."""
        header, add = self._parsed.header_at(row), self.findings.add
        if changes.get("tax") == "0" and header.is_platform_export:
            add(_UNTAXED, row)
        elif changes.get("tax") and (old or not header.is_own_export):
            # A new item's rate overrides nothing in a shop that has no rates yet.
            is_warning = bool(old or self._home_rates.by_class)
            add(_OWN_RATE._replace(is_warning=is_warning), row, f"{changes['tax']} %")
        if "tax_class" in changes and "tax class" in header.positions:
            add(_CLASSIFIED, row, changes["tax_class"])
        if changes.get("price") == 0 and (old or not header.is_own_export):
            add(_FREE, row)
        if changes.get("scheduled_sale"):
            add(_SCHEDULED, row)
        if "available_from" in changes:
            add(_WAITING if changes["available_from"] else _OPENED, row)
        if old is None:
            return
        if not header.is_own_export and changes.get("hidden") is False:
            add(_SHOWN, row)
        if not header.is_own_export and old.description and "description" in changes:
            add(_DESCRIBED, row)
        if old.preorder_date and changes.keys() & {"stock", "track_stock"}:
            add(_PREORDER_STOCK, row)
        if changes.get("preorder_date") and not old.preorder_date:
            add(_PREORDER_BEGUN, row, changes["preorder_date"])
        if changes.get("preorder_date") == "":
            add(_PREORDER_ENDED, row)
        regular = changes.get("compare_at_price", old.compare_at_price) or 0
        if old.price < regular <= changes.get("price", 0):
            add(_SALE_ENDED, row)
        texts = {
            name: str(value)
            for name, value in changes.items()
            if isinstance(value, str | dict) and getattr(old, name)
        }
        if damaged := [
            f"{name} {quoted(text)}"
            for name, text in texts.items()
            if is_damaged(name, str(getattr(old, name)), text)
        ]:
            add(_DAMAGED, row, ", ".join(damaged))
        # The reader of workbooks returns a formula's error as an empty cell.
        if header.is_workbook and header.is_own_export and "" in texts.values():
            add(_CLEARED, row, ", ".join(name for name in texts if not texts[name]))


def _would_replace(stored: object, given: object) -> bool:
    """Return whether the shop has a value, and the file gives another."""
    return bool(stored) and given not in (None, stored)


def _decides_choice(old: DescribedItem, item: StagedItem) -> bool:
    """Return whether a row's options replace the choices of its item's text field."""
    field = old.text_field
    if not (field and field.choices and item.options):
        return False
    return all(name in item.options for name in field.label.split(" / "))


def _keep_options(old: DescribedItem, item: StagedItem) -> StagedItem:
    """Keep the fixed options and readable values, if a file lacks their columns."""
    stored, given = old.options or {}, item.options or {}
    if not given or given == stored:
        return item
    if not all(_is_same_value(stored.get(name), given[name]) for name in given):
        return item
    label = " / ".join(stored[name] for name in given)
    if (old.option or "") not in (label, item.option):
        return item  # The owner has changed the label, so the file overwrites it.
    name = item.name
    if name and item.option and name.endswith(item.option):
        name = name.removesuffix(item.option) + (old.option or "")
    return replace(item, name=name, option=None, options=None)


def _is_same_value(stored: str | None, given: str) -> bool:
    """Return whether a stored value is a file's value, or was made readable from it."""
    handles = given, without_copy_number(given)
    return stored in (given, *map(make_readable, handles))


def _regular_price(item: DescribedItem) -> int:
    return max(item.price, item.compare_at_price or 0)


def _apply_sale(old: DescribedItem, item: StagedItem) -> StagedItem:
    """Keep an item's regular price beside its sale price. 0 ends the sale."""
    if item.price is None:
        return item
    regular = item.compare_at_price or _regular_price(old)
    price = item.price or regular
    return replace(
        item, price=price, compare_at_price=regular if price < regular else 0
    )
