"""Changes, checks and counts discount codes in the inventory's state machine.

A use is counted by the log entry that allocates the order's stock, so a code is never
used more often than allowed.
"""

from typing import Final, Literal

import msgspec
from msgspec import UNSET
from msgspec.structs import asdict, replace

from cartnet.replication.objects import group
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.discounts import once
from cartnet.shop.discounts.commands import PutDiscount, RemoveDiscount
from cartnet.shop.discounts.results import Discount, Discounts, ListedDiscount
from cartnet.shop.discounts.selection import (
    EVERYTHING,
    SELECTION_ENTRIES_MAX,
    TOO_MANY_ENTRIES,
    Selection,
)
from cartnet.shop.discounts.tables import DiscountRow
from cartnet.shop.machines.content_versions import OUTDATED, compute_version
from cartnet.shop.machines.stored_rejections import stored_rejection

DISCOUNTS_MAX: Final = 2_000
"""The most discount codes. Creating another fails with ``too_large``."""

DISCOUNT_RULES_BYTES_MAX: Final = 200_000
"""The most bytes in the selections and shipping methods of all discount codes together,
so that the list of codes fits in one response.
"""

UNKNOWN: Final = stored_rejection("not_found", "There is no such discount code.")
EXISTS: Final = stored_rejection("conflict", "The shop already has this code.")
TOO_MANY: Final = stored_rejection(
    "too_large",
    f"There can be at most {DISCOUNTS_MAX} discount codes. Remove one first.",
)
RULES_TOO_LARGE: Final = stored_rejection(
    "too_large",
    "The discount codes name too many products in all. Choose categories instead, or"
    " remove old codes.",
)

_SELECTIONS: Final = msgspec.json.Decoder(Selection)


def find(tables: Tables, code: str) -> Discount | None:
    """Return a code, whether or not it is valid at present."""
    row = tables.get(DiscountRow, code)
    return None if row is None or row.removed else _to_response(row)


Unusable = Literal["code_unknown", "code_not_started", "code_expired", "code_used_up"]
"""The reasons why no order may use a code at the moment."""


def find_valid(tables: Tables, now: int, code: str) -> Discount | Unusable:
    """Return a code that an order may use now, or the reason why it may not."""
    discount, time = find(tables, code), group.to_wall_time(tables, now)
    if discount is None:
        return "code_unknown"
    if discount.starts_at is not None and time < discount.starts_at:
        return "code_not_started"
    if discount.ends_at is not None and time >= discount.ends_at:
        return "code_expired"
    if discount.uses is not None and discount.used >= discount.uses:
        return "code_used_up"
    return discount


def any_exist(tables: Tables) -> bool:
    """Return whether there is any code, whether or not it is valid at present."""
    return bool(tables.select(DiscountRow, "removed = 0 LIMIT 1"))


def list_all(tables: Tables) -> Discounts:
    rows = sorted(tables.select(DiscountRow, "removed = 0"), key=lambda row: row.code)
    return Discounts(tuple(map(_to_listed, rows)))


def _to_listed(row: DiscountRow) -> ListedDiscount:
    return ListedDiscount(**asdict(_to_response(row)), version=_version_of(row))


def _version_of(row: DiscountRow | None) -> int:
    if row is None or row.removed:
        return 0
    return compute_version(
        *(row.percent, row.amount, row.free_shipping, row.shipping_methods),
        *(row.minimum, row.starts_at, row.ends_at, row.uses),
        *(row.selection, row.once_per_customer),
    )


def put(tables: Tables, command: PutDiscount) -> CommandRejected | None:
    """Create or replace a code, or return the reason for rejecting the command."""
    old = tables.get(DiscountRow, command.code)
    if command.expected_version not in (None, _version_of(old)):
        return OUTDATED
    selection, methods = EVERYTHING, None
    if old is None or old.removed:
        tables.flush()
        tables.cursor.execute("SELECT COUNT(*) FROM discounts WHERE removed = 0")
        if tables.cursor.fetchone()[0] >= DISCOUNTS_MAX:
            return TOO_MANY
    elif command.if_absent:
        return EXISTS
    else:
        selection, methods = selection_of(old), old.shipping_methods
    selection = selection.updated(command)
    if selection.entry_count > SELECTION_ENTRIES_MAX:
        return TOO_MANY_ENTRIES
    if command.shipping_methods is not None:
        methods = " ".join(dict.fromkeys(command.shipping_methods)) or None
    encoded = msgspec.json.encode(selection).decode()
    is_once = command.once_per_customer
    if is_once is None:
        is_once = old is not None and bool(old.once_per_customer)
    row = DiscountRow(
        command.code,
        command.percent,
        command.amount,
        int(command.free_shipping),
        command.minimum,
        command.starts_at,
        command.ends_at,
        command.uses,
        used=0 if old is None else old.used,
        selection=None if selection == EVERYTHING else encoded,
        shipping_methods=methods if command.free_shipping else None,
        once_per_customer=int(is_once),
        salt=(old.salt if old else None) or command.salt,
    )
    if rule_bytes(row):
        others = tables.select(DiscountRow, "removed = 0 AND code != ?", row.code)
        if sum(map(rule_bytes, [row, *others])) > DISCOUNT_RULES_BYTES_MAX:
            return RULES_TOO_LARGE
    tables.put(row)
    return None


def rule_bytes(row: DiscountRow) -> int:
    methods = row.shipping_methods or ""
    # In a response, each id is quoted.
    return len((row.selection or "").encode()) + len(methods.replace(" ", '","'))


def remove(tables: Tables, command: RemoveDiscount) -> CommandRejected | None:
    """Remove a code, or return the reason for rejecting the command."""
    row = tables.get(DiscountRow, command.code)
    if row is None or row.removed:
        return UNKNOWN
    if row.used:
        row = replace(row, removed=1, selection=None, shipping_methods=None)
        tables.put(replace(row, once_per_customer=0, salt=None))
    else:
        tables.remove(row)
    once.forget(tables, row.code)
    return None


def count_use(tables: Tables, code: str, change: int) -> None:
    """Add ``change`` to a code's use count: 1 for an order, -1 if it is restocked."""
    row = tables.get(DiscountRow, code)
    if row is not None:  # A restored backup may lack the code.
        tables.put(replace(row, used=row.used + change))


def selection_of(row: DiscountRow) -> Selection:
    return EVERYTHING if row.selection is None else _SELECTIONS.decode(row.selection)


def _to_response(row: DiscountRow) -> Discount:
    selection = selection_of(row)
    return Discount(
        row.code,
        row.percent,
        row.amount,
        bool(row.free_shipping),
        row.minimum,
        row.starts_at,
        row.ends_at,
        row.uses,
        row.used,
        selection.categories or UNSET,
        selection.groups or UNSET,
        selection.items or UNSET,
        selection.exclude_reduced or UNSET,
        tuple(row.shipping_methods.split()) if row.shipping_methods else UNSET,
        bool(row.once_per_customer) or UNSET,
    )
