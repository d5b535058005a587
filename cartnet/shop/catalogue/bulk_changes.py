"""Changes, adds and removes several catalogue items atomically, in one log entry."""

from collections.abc import Sequence
from typing import Any, Final

from cartnet.base.limits import ITEM_IDS_MAX, STOCK_MAX
from cartnet.replication.objects import group
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts.tables import ApiTokenRow
from cartnet.shop.catalogue import (
    drops,
    expected_prices,
    fields,
    sale_prices,
    size,
    succession,
    view,
)
from cartnet.shop.catalogue import rules as catalogue
from cartnet.shop.catalogue.commands import ChangeItems, StagedItem, given_fields
from cartnet.shop.catalogue.details import ItemChange
from cartnet.shop.catalogue.expectations import list_expectations
from cartnet.shop.catalogue.inheritance.plan import plan_edit
from cartnet.shop.catalogue.tables import ItemRow
from cartnet.shop.machines import old_rules, preconditions
from cartnet.shop.machines.stored_rejections import stored_rejection

TOO_MANY: Final = stored_rejection(
    "too_large", f"One call changes at most {ITEM_IDS_MAX} items: use an import."
)
_TOO_MANY_POSITIONS: Final = stored_rejection(
    "too_large", f"At most {ITEM_IDS_MAX} items can have a position. Clear some first."
)


def apply(tables: Tables, index: int, command: ChangeItems) -> CommandRejected | None:
    """Apply a command, or return the reason why nothing was changed.

    Removing an item that does not exist is no error, and has no effect.
    """
    values = _values_by_id(command)
    ids = [*values, *dict.fromkeys(command.remove)]
    if len(ids) > ITEM_IDS_MAX:
        return TOO_MANY
    rows = {row.item: row for row in view.get_many(tables, ids)}
    removed = [row for item, row in rows.items() if item not in values]
    for item, given in values.items():
        date = given.pop("expected_preorder_date", None)
        if date is None or item not in rows:
            continue
        if rejection := _check_preorder(rows[item], date, given["quantity_change"]):
            return rejection
    sent = [_change(item, given, rows.get(item)) for item, given in values.items()]
    resolved = [sale_prices.resolve(tables, rows.get(c.item), c) for c in sent]
    changes = drops.inherit(tables, rows, resolved)
    before = after = size.current(tables)
    for row in removed:
        after = after.with_change(row, None)
    for change in changes:
        old = rows.get(change.item)
        if rejection := _check(old, change, is_new=change.item in command.add):
            return rejection
        after = after.with_change(old, fields.updated(old, change, index))
    if rejection := expected_prices.check(rows, changes):
        return rejection
    if command.expected:
        expectations = list_expectations(tables, command.expected, changes)
        if rejection := preconditions.check(expectations):
            return rejection
    replaced = _group_replaced_items(tables, command, removed)
    inheritance = plan_edit(tables, [*changes, *replaced], removed, with_details=True)
    if isinstance(inheritance, CommandRejected):
        return inheritance
    all_changes = [*changes, *inheritance.changes]
    if rejection := check_positions(tables, all_changes, [row.item for row in removed]):
        return rejection
    grows = after.items > before.items or after.length > before.length
    if grows and (rejection := size.check(tables, after)):
        return rejection
    sale_prices.report_ignored(tables, rows, sent)
    app = _app_to_record(tables, command.session)
    with inheritance.writing(tables, index):
        for change in replaced:
            catalogue.put(tables, index, change, skip_size_check=True)
            rows[change.item] = fields.updated(rows[change.item], change, index)
        for row in removed:
            catalogue.remove(tables, index, row.item)
        for change in changes:
            catalogue.put(tables, index, change, skip_size_check=True, app=app)
    succession.record_changes(tables, rows.values())
    return None


def _group_replaced_items(
    tables: Tables, command: ChangeItems, removed: Sequence[ItemRow]
) -> list[StagedItem]:
    """Return the groups that a command sets on the single items that it removes.

    Nothing else links such an item to the variants that take its place.
    """
    groups = {
        item: each.group for each in command.items for item in each.ids if each.group
    }
    ids = [row.item for row in removed if not row.item_group and row.item in groups]
    if not ids or not succession.passes_on(tables):
        return []
    return [StagedItem(item, group=groups[item]) for item in ids]


def _check_preorder(
    row: ItemRow, expected_date: str, quantity_change: int
) -> CommandRejected | None:
    """Refuse an arrival of goods that is recorded already, or that is too small."""
    if (row.preorder_date or "") != expected_date:
        reason = "preorder_changed"
        message = "The pre-order has been changed or ended. Check the item again."
    elif row.stock + quantity_change < 0:
        reason = "too_few_units"
        message = "More units are ordered than have arrived. Release orders one by one."
    else:
        return None
    return stored_rejection("conflict", message, {"item": row.item, "reason": reason})


def _app_to_record(tables: Tables, session: str | None) -> str | None:
    """Return the name of the app with this session, if items can record it yet."""
    may_record = old_rules.TAX_CLASS_ORIGINS.is_available(group.version(tables))
    token = tables.get(ApiTokenRow, session) if may_record and session else None
    return token.name if token and token.app_key else None


def check_positions(
    tables: Tables, changes: Sequence[ItemChange], removed: Sequence[str] = ()
) -> CommandRejected | None:
    """Refuse changes after which one call could not renumber all positions."""
    if not any(each.position for each in changes):
        return None
    rows = view.positioned(tables)
    positions = {row.item: row.position for row in rows if row.item not in removed}
    positions |= {c.item: c.position for c in changes if c.position is not None}
    count = sum(map(bool, positions.values()))
    return _TOO_MANY_POSITIONS if count > ITEM_IDS_MAX else None


def _values_by_id(command: ChangeItems) -> dict[str, dict[str, Any]]:
    """Return the field values to set on each item that the command changes or adds.

    If the command sets an item's field twice, the later value wins. Values of
    ``quantity_change`` are added together instead.
    """
    values: dict[str, dict[str, Any]] = {item: {} for item in command.add}
    for change in command.items:
        given = given_fields(change)
        # A new plain description also replaces the Markdown of any earlier change.
        if change.description is not None:
            given["description_markdown"] = change.description_markdown
        for item in given.pop("ids"):
            own = values.setdefault(item, {})
            difference = own.get("quantity_change", 0) + (change.quantity_change or 0)
            own.update(given, quantity_change=difference)
    for item in set(command.remove) - set(command.add):
        values.pop(item, None)
    return values


def _change(item: str, values: dict[str, Any], old: ItemRow | None) -> StagedItem:
    """Return one item's change, with the new stock in place of ``quantity_change``."""
    if difference := values.pop("quantity_change", 0):
        stock = values.get("stock", old.stock if old and old.track_stock else 0)
        values["stock"] = min(max(stock + difference, 0), STOCK_MAX)
    return StagedItem(item, **values)


def _check(
    old: ItemRow | None, change: StagedItem, *, is_new: bool
) -> CommandRejected | None:
    item = change.item
    if old is None and not is_new:
        message = f"There is no item {item}. It may have been removed."
        return stored_rejection("not_found", message, {"item": item})
    if old is not None and is_new:
        message = f"The SKU {item} is in use. Choose another one."
        return stored_rejection("conflict", message, {"item": item})
    if fields.is_incomplete(old, change):
        message = f"The item {item} is new, so it needs a name and a price."
        return stored_rejection("not_found", message, {"item": item})
    return None
