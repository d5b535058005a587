"""Checks that the state tables of all groups agree (guarantees S6 to S9).

It compares the shards, the inventory group and the username-to-shard directory.
"""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import groupby, pairwise
from typing import Any

from cartnet.base import versions
from cartnet.base.limits import KEY_SECONDS_MAX, KEYS_PER_USER_MAX
from cartnet.ops.output import count
from cartnet.replication.objects.group import group_id
from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts.other_shards import ALIAS_PREFIX, alias_of, names_of
from cartnet.shop.accounts.tables import AccountRow
from cartnet.shop.accounts.usernames import directory_key
from cartnet.shop.orders.swap_history.reads import lines_before
from cartnet.shop.orders.swap_history.tables import OrderSwapRow
from cartnet.shop.pricing.order_prices import decode_breakdown, encode_breakdown
from cartnet.shop.sessions.users import OPERATOR, is_guest
from cartnet.shop.shards.rules import all_shards
from cartnet.verification.report import ReportSection


@dataclass(frozen=True)
class ReplayedGroup:
    """One group's tables, after applying the most up-to-date of its replicas' logs.

    :ivar index: the index of the last applied entry.
    :ivar complete: whether a majority of the group's database files is present, so that
        the tables contain every acknowledged write.
    """

    name: str
    cursor: Any
    index: int
    complete: bool

    def rows(self, sql: str, *parameters: object) -> list[tuple[Any, ...]]:
        self.cursor.execute(sql, parameters)
        rows: list[tuple[Any, ...]] = self.cursor.fetchall()
        return rows

    def column_or_null(self, table: str, column: str) -> str:
        """Return a column's name, or ``NULL`` if an older format version lacks it."""
        columns = [row[1] for row in self.rows(f"PRAGMA table_info({table})")]
        return column if column in columns else "NULL"


# --- S6 ------------------------------------------------------------------------------


def check_idempotency(shards: Sequence[ReplayedGroup], section: ReportSection) -> int:
    """Check that no idempotency key took effect twice. Return the number of keys."""
    keys = 0
    for shard in shards:
        with section.reading(f"{shard.name}: its idempotency keys"):
            keys += shard.rows("SELECT COUNT(*) FROM remembered_keys")[0][0]
            for key, user, index in shard.rows(
                "SELECT k.key, k.username, k.order_index FROM remembered_keys k"
                " LEFT JOIN orders o ON o.log_index = k.order_index"
                " AND (o.username = k.username AND o.key = k.key"
                # A guest's order loses its key when it moves to the guest's account.
                " OR k.username LIKE '~%' AND o.key IS NULL)"
                " WHERE k.order_index IS NOT NULL AND o.log_index IS NULL"
                " ORDER BY k.log_index"
            ):
                section.problems.append(
                    f"{shard.name}: the key {key!r} of {user} refers to order "
                    f"{index}, which is missing or belongs to another user"
                )
            _check_duplicate_orders(shard, section)
    return keys


def _check_duplicate_orders(shard: ReplayedGroup, section: ReportSection) -> None:
    """Check that no idempotency key placed a second order before the key expired."""
    for (user, key), rows in groupby(
        shard.rows(
            "SELECT username, key, log_index, order_id, placed_at FROM orders"
            " WHERE key IS NOT NULL ORDER BY username, key, log_index"
        ),
        key=lambda row: row[:2],
    ):
        orders = list(rows)
        for before, order in pairwise(orders):
            near = order[2] - before[2] < KEYS_PER_USER_MAX
            soon = (order[4] or 0) - (before[4] or 0) < KEY_SECONDS_MAX
            if near and soon:
                section.problems.append(
                    f"{shard.name}: the key {key!r} of {user} placed two "
                    f"orders: {before[3]} and {order[3]}"
                )


# --- S7 ------------------------------------------------------------------------------


def check_stock(inventory: ReplayedGroup, section: ReportSection) -> int:
    """Check that each item's stock is its initial stock, plus changes, minus sales.

    Return the number of stock allocations. Catalogue imports can be ignored, because
    the equation holds for an item's stored row both before and after an import is
    merged into it.
    """
    problems = section.problems
    unbalanced = inventory.cursor.connection.execute(
        "SELECT i.item, i.stock, i.removed, i.initial_stock, i.operator_changes,"
        " COALESCE(t.sold, 0) FROM items i LEFT JOIN"
        " (SELECT item, SUM(quantity) AS sold FROM"
        " (SELECT item, quantity FROM"
        " (SELECT group_id, order_index, item, quantity FROM taking_lines UNION ALL"
        " SELECT group_id, order_index, item, quantity FROM swap_lines) l"
        " WHERE NOT EXISTS"
        " (SELECT 1 FROM returns r WHERE r.group_id = l.group_id"
        " AND r.order_index = l.order_index)"
        " UNION ALL SELECT item, -quantity FROM partial_return_lines"
        " UNION ALL SELECT item, -quantity FROM exchange_restock_lines)"
        " GROUP BY item) t"
        " ON t.item = i.item"
        " WHERE i.initial_stock + i.operator_changes - i.stock <> COALESCE(t.sold, 0)"
        " OR i.stock < 0 OR (i.removed AND i.stock) ORDER BY i.item"
    )
    for item, stock, removed, initial, changes, sold in unbalanced:
        if initial + changes - stock != sold:
            problems.append(
                f"item {item}: initial stock {initial}, changed by {changes:+}, now"
                f" {stock}: {initial + changes - stock} are gone, but {sold} are sold"
            )
        if stock < 0 or (removed and stock):
            problems.append(
                f"item {item}: {'removed, but ' if removed else ''}its stock is {stock}"
            )
    for (item,) in inventory.rows(
        "SELECT item FROM"
        " (SELECT item FROM taking_lines UNION SELECT item FROM swap_lines)"
        " WHERE item NOT IN (SELECT item FROM items) ORDER BY item"
    ):
        problems.append(f"item {item}: it was sold, but is missing from the inventory")
    (allocations,) = inventory.rows("SELECT COUNT(*) FROM takings")[0]
    return int(allocations)


# --- S8 ------------------------------------------------------------------------------

Line = tuple[Any, Any, Any, Any]
"""An order line: item, quantity, name and price."""


@dataclass(frozen=True)
class _OrderRecord:
    """An order or its stock allocation, in a form that lets the two be compared.

    :ivar at: the time of the allocation; None while the order is pending.
    :ivar terms: the order number, shipping cost, tax and breakdown.
    """

    index: int
    total: int | None
    at: int | None
    terms: tuple[int | str | None, ...]
    lines: tuple[Line, ...]


def check_checkouts(
    shards: Sequence[ReplayedGroup],
    inventory: ReplayedGroup | None,
    section: ReportSection,
    *,
    all_shards: bool,
) -> tuple[int, int]:
    """Compare orders with their stock allocations.

    :return: the number of placed orders and the number of pending orders.
    """
    placed = pending = 0
    groups: list[str | None] = []
    for shard in shards:
        with section.reading(f"{shard.name}: its orders"):
            groups.append(group_id(Tables(shard.cursor)))
            _check_carts(shard, section)
            pairs = _pairs(shard, groups[-1], inventory)
            for order, allocation in pairs:
                if order is not None:
                    placed += order.at is not None
                    pending += order.at is None
                if inventory is not None:
                    _check_pair(shard, order, allocation, inventory, section)
    if inventory is not None:
        with section.reading(f"{inventory.name}: its allocations"):
            _check_allocations(inventory, groups, section, all_shards=all_shards)
    return placed, pending


def _check_pair(
    shard: ReplayedGroup,
    order: _OrderRecord | None,
    allocation: _OrderRecord | None,
    inventory: ReplayedGroup,
    section: ReportSection,
) -> None:
    problems = section.problems
    if order is None:
        assert allocation is not None
        name = f"order {allocation.index} of {shard.name}"
        if allocation.index > shard.index and not shard.complete:
            section.notes.append(
                f"{name} has stock allocated, but {shard.name}'s logs end "
                "before that order"
            )
        else:
            problems.append(
                f"{name} has stock allocated, but {shard.name} has no such order"
            )
        return
    name = f"order {order.index} of {shard.name}"
    if not order.lines:
        problems.append(f"{name} has no lines")
    if allocation is None:
        if order.at is None:
            return
        if inventory.complete:
            problems.append(
                f"{name} is placed, but the inventory has no allocation for it"
            )
        else:
            section.notes.append(
                f"{name} is placed; the files of {inventory.name} do not show "
                "whether its stock was allocated"
            )
        return
    if order.at is None:
        if [line[:2] for line in order.lines] != [
            line[:2] for line in allocation.lines
        ]:
            problems.append(
                f"{name} is pending, but its allocation has different lines"
            )
    elif order != allocation and order not in _in_earlier_formats(allocation):
        difference = "different lines"
        if order.lines == allocation.lines:
            difference = "a different total, time, number, shipping, tax or breakdown"
        problems.append(f"{name} is placed, but its allocation has {difference}")


def _in_earlier_formats(allocation: _OrderRecord) -> list[_OrderRecord]:
    """Return an allocation as the shards of earlier format versions store it."""
    *terms, encoded = allocation.terms
    breakdown = decode_breakdown(encoded) if isinstance(encoded, str) else None
    if breakdown is None:
        return []
    return [
        replace(allocation, terms=(*terms, encode_breakdown(breakdown.in_format(each))))
        for each in versions.RELEASES
    ]


def _check_carts(shard: ReplayedGroup, section: ReportSection) -> None:
    frozen = set(
        shard.rows("SELECT username, pending FROM carts WHERE pending IS NOT NULL")
    )
    entry = shard.column_or_null("orders", "staff_entry")  # Staff use no cart.
    pending = f"placed_at IS NULL AND {entry} IS NULL"
    orders = set(shard.rows(f"SELECT username, order_id FROM orders WHERE {pending}"))  # noqa: S608
    for user, order in sorted(frozen - orders):
        section.problems.append(
            f"{shard.name}: the cart of {user} is frozen for order {order}, which is"
            " not pending"
        )
    for user, order in sorted(orders - frozen):
        section.problems.append(
            f"{shard.name}: order {order} is pending, but the cart of {user} is not"
            " frozen for it"
        )
    for (index,) in shard.rows(
        "SELECT DISTINCT log_index FROM order_lines"
        " WHERE log_index NOT IN (SELECT log_index FROM orders) ORDER BY log_index"
    ):
        section.problems.append(
            f"{shard.name}: there are order lines for order {index}, which "
            "does not exist"
        )


def _check_allocations(
    inventory: ReplayedGroup,
    groups: Sequence[str | None],
    section: ReportSection,
    *,
    all_shards: bool,
) -> None:
    for group, index in inventory.rows(
        "SELECT DISTINCT group_id, order_index FROM taking_lines l WHERE NOT EXISTS"
        " (SELECT 1 FROM takings t WHERE t.group_id = l.group_id"
        " AND t.order_index = l.order_index) ORDER BY group_id, order_index"
    ):
        section.problems.append(
            f"{inventory.name}: there are lines for stock allocation "
            f"{group}-{index}, which does not exist"
        )
    for group, allocations in inventory.rows(
        "SELECT group_id, COUNT(*) FROM takings GROUP BY group_id ORDER BY group_id"
    ):
        if group in groups:
            continue
        found = f"{count(allocations, 'allocation')} of a shard with the id {group}"
        if all_shards:
            section.problems.append(
                f"{inventory.name}: {found}, which is not in this cluster"
            )
        else:
            section.notes.append(f"{inventory.name}: {found}, whose files are not here")


def _pairs(
    shard: ReplayedGroup, group: str | None, inventory: ReplayedGroup | None
) -> Iterator[tuple[_OrderRecord | None, _OrderRecord | None]]:
    """Yield each order as it was placed, with its allocation. Either may be None."""
    present = _order_records(
        shard,
        "SELECT o.log_index, o.total, o.placed_at, o.number, o.shipping, o.tax,"
        " o.breakdown, l.item, l.quantity, l.name, l.price FROM orders o"
        " LEFT JOIN order_lines l ON l.log_index = o.log_index"
        " ORDER BY o.log_index, l.position",
    )
    orders = _before_swaps(shard, present)
    allocations: Iterator[_OrderRecord] = iter(())
    if inventory is not None:
        allocations = _order_records(
            inventory,
            "SELECT t.order_index, t.total, t.taken_at, t.number, t.shipping, t.tax,"
            " t.breakdown, l.item, l.quantity, l.name, l.price FROM takings t"
            " LEFT JOIN taking_lines l"
            " ON l.group_id = t.group_id AND l.order_index = t.order_index"
            " WHERE t.group_id = ? ORDER BY t.order_index, l.position",
            group,
        )
    order, allocation = next(orders, None), next(allocations, None)
    while order is not None or allocation is not None:
        if allocation is None or (order is not None and order.index < allocation.index):
            yield order, None
            order = next(orders, None)
        elif order is None or allocation.index < order.index:
            yield None, allocation
            allocation = next(allocations, None)
        else:
            yield order, allocation
            order, allocation = next(orders, None), next(allocations, None)


def _before_swaps(
    shard: ReplayedGroup, orders: Iterator[_OrderRecord]
) -> Iterator[_OrderRecord]:
    """Give swapped orders their first lines and breakdown, which allocations keep."""
    swaps = Tables(shard.cursor).select(
        OrderSwapRow, "state = 'done' ORDER BY change DESC"
    )
    first_swaps = {swap.order_index: swap for swap in swaps}
    for order in orders:
        if (swap := first_swaps.get(order.index)) is None:
            yield order
            continue
        lines = [(ln.item, ln.quantity, ln.name, ln.price) for ln in lines_before(swap)]
        terms = (*order.terms[:-1], swap.earlier_breakdown)
        yield replace(order, terms=terms, lines=tuple(lines))


def _order_records(
    group_tables: ReplayedGroup, sql: str, *parameters: object
) -> Iterator[_OrderRecord]:
    rows = group_tables.cursor.connection.execute(sql, parameters)
    for (index, total, at, *terms), lines in groupby(rows, key=lambda row: row[:7]):
        # A LEFT JOIN gives one row of nulls where there are no lines.
        found = tuple(line[7:] for line in lines if line[7] is not None)
        yield _OrderRecord(index, total, at, tuple(terms), found)


# --- S9 ------------------------------------------------------------------------------


def check_usernames(
    shards: Sequence[ReplayedGroup],
    directory: ReplayedGroup | None,
    section: ReportSection,
) -> tuple[int, int]:
    """Compare the shards' accounts with the username-to-shard directory.

    :return: the number of accounts and the number of directory entries.
    """
    homes: Mapping[str, str] = {}
    returning: set[str] = set()
    if directory is not None:
        homes = dict(directory.rows("SELECT username, shard FROM homes"))
        # A shard that was lost and is being reopened may still hold usernames that have
        # moved to another shard. It gives them up before it opens.
        returning = {
            row.name
            for row in all_shards(Tables(directory.cursor))
            if row.is_suspended and row.epoch
        }
    shard_of: dict[str, str] = {}
    for shard in shards:
        with section.reading(f"{shard.name}: its accounts"):
            for (user,) in shard.rows(
                "SELECT username FROM accounts ORDER BY username"
            ):
                if is_guest(user):
                    continue  # Guests have no directory entry.
                known = directory_key(user)
                home = homes.get(known)
                if shard.name in returning and home not in (None, shard.name):
                    section.notes.append(
                        f"the username {user} has moved to {home}; {shard.name} was "
                        "lost, and closes its old account before it opens again"
                    )
                    continue
                if known in shard_of:
                    section.problems.append(
                        f"the username {user} is on {shard_of[known]} and on "
                        f"{shard.name}"
                    )
                shard_of[known] = shard.name
                if home is not None and home != shard.name:
                    section.problems.append(
                        f"the username {user} is on {shard.name}, but the "
                        f"directory assigns it to {home}"
                    )
                elif user == OPERATOR:
                    section.problems.append(
                        f"{shard.name} has an account with the reserved name {OPERATOR}"
                    )
                elif directory is not None and home is None:
                    messages = section.problems if directory.complete else section.notes
                    messages.append(
                        f"the username {user} is on {shard.name}, but is "
                        f"missing from the directory in {directory.name}"
                    )
    return len(shard_of), len(homes)


def check_aliases(
    shards: Sequence[ReplayedGroup], section: ReportSection, *, all_shards: bool
) -> None:
    """Check that deleting an account would reach its orders on other shards."""
    orders = defaultdict[str, list[tuple[str, str]]](list)
    for shard in shards:
        for alias, index, number in shard.rows(
            "SELECT username, log_index, number FROM orders WHERE username LIKE ?",
            f"{ALIAS_PREFIX}%",
        ):
            name = f"order {index} of {shard.name} (number {number})"
            orders[alias].append((shard.name, name))
    for home in shards:
        messages = section.problems if home.complete else section.notes
        for account in Tables(home.cursor).select(AccountRow, "TRUE"):
            messages += [
                f"the account {account.username} has lost its link to {name}"
                for shard_name, name in orders.pop(alias_of(account), ())
                if shard_name not in names_of(account)
            ]
    if all_shards and all(shard.complete for shard in shards):
        section.notes += [
            f"{name} belongs to an account that is gone, but still has personal data"
            for unowned in orders.values()
            for _, name in unowned
        ]
