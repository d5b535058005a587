"""Checks that the shards', inventory's and directory's tables agree (S6 to S9)."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import groupby, pairwise
from typing import Any

from cartnet.base.limits import KEY_SECONDS_MAX, KEYS_PER_USER_MAX
from cartnet.replication.objects.group import group_id
from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts.deletion import is_guest
from cartnet.shop.accounts.rules import OPERATOR
from cartnet.shop.accounts.usernames import home_name
from cartnet.verification.offline.report import Chapter, count


@dataclass(frozen=True)
class Settled:
    """One group's tables after applying its most up-to-date log.

    :ivar index: the index of the last applied entry.
    :ivar complete: whether a majority of the group's files is present, so that the
        tables contain every acknowledged write.
    """

    name: str
    cursor: Any
    index: int
    complete: bool

    def rows(self, sql: str, *parameters: object) -> list[tuple[Any, ...]]:
        self.cursor.execute(sql, parameters)
        rows: list[tuple[Any, ...]] = self.cursor.fetchall()
        return rows


# --- S6 ------------------------------------------------------------------------------


def check_once(shards: Sequence[Settled], chapter: Chapter) -> int:
    """Check that no idempotency key took effect twice. Return the number of keys."""
    keys = 0
    for shard in shards:
        with chapter.reading(f"{shard.name}: its keys"):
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
                chapter.wrong.append(
                    f"{shard.name}: the key {key!r} of {user} stands for order {index},"
                    " which is not there or not theirs"
                )
            _check_twice(shard, chapter)
    return keys


def _check_twice(shard: Settled, chapter: Chapter) -> None:
    """Check that a key placed a second order only after it had expired."""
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
                chapter.wrong.append(
                    f"{shard.name}: the key {key!r} of {user} has ordered twice:"
                    f" {before[3]} and {order[3]}"
                )


# --- S7 ------------------------------------------------------------------------------


def check_stock(inventory: Settled, chapter: Chapter) -> tuple[int, int]:
    """Check that each item's stock adds up. Return the item and allocation counts."""
    wrong = chapter.wrong
    items = inventory.rows(
        "SELECT i.item, i.stock, i.removed, i.initial_stock, i.operator_changes,"
        " COALESCE(t.sold, 0) FROM items i LEFT JOIN"
        " (SELECT item, SUM(quantity) AS sold FROM taking_lines l WHERE NOT EXISTS"
        " (SELECT 1 FROM returns r WHERE r.group_id = l.group_id"
        " AND r.order_index = l.order_index) GROUP BY item) t"
        " ON t.item = i.item ORDER BY i.item"
    )
    for item, stock, removed, initial, changes, sold in items:
        if initial + changes - stock != sold:
            wrong.append(
                f"item {item}: initial stock {initial}, changed by {changes:+}, now"
                f" {stock}: {initial + changes - stock} are gone, but {sold} are sold"
            )
        if stock < 0 or (removed and stock):
            wrong.append(
                f"item {item}: {'removed, but ' if removed else ''}its stock is {stock}"
            )
    for (item,) in inventory.rows(
        "SELECT DISTINCT item FROM taking_lines"
        " WHERE item NOT IN (SELECT item FROM items) ORDER BY item"
    ):
        wrong.append(f"item {item}: it is sold, but the inventory never had it")
    (takings,) = inventory.rows("SELECT COUNT(*) FROM takings")[0]
    return len(items), takings


# --- S8 ------------------------------------------------------------------------------

Line = tuple[Any, Any, Any, Any]
"""An order line: item, quantity, name and price."""


@dataclass(frozen=True)
class Bought:
    """A shard's order or the inventory's allocation, in a comparable form.

    :ivar at: the time of the allocation; None while the order is pending.
    :ivar terms: the order number, shipping cost and tax.
    """

    index: int
    total: int | None
    at: int | None
    terms: tuple[int | None, ...]
    lines: tuple[Line, ...]


def check_checkouts(
    shards: Sequence[Settled],
    inventory: Settled | None,
    chapter: Chapter,
    *,
    all_shards: bool,
) -> tuple[int, int]:
    """Compare orders with allocations. Return the placed and pending order counts."""
    placed = pending = 0
    groups: list[str | None] = []
    for shard in shards:
        with chapter.reading(f"{shard.name}: its orders"):
            groups.append(group_id(Tables(shard.cursor)))
            _check_carts(shard, chapter)
            pairs = _pairs(shard, groups[-1], inventory)
            for order, taking in pairs:
                if order is not None:
                    placed += order.at is not None
                    pending += order.at is None
                if inventory is not None:
                    _check_pair(shard, order, taking, inventory, chapter)
    if inventory is not None:
        with chapter.reading(f"{inventory.name}: its takings"):
            _check_takings(inventory, groups, chapter, all_shards=all_shards)
    return placed, pending


def _check_pair(
    shard: Settled,
    order: Bought | None,
    taking: Bought | None,
    inventory: Settled,
    chapter: Chapter,
) -> None:
    wrong = chapter.wrong
    if order is None:
        assert taking is not None
        name = f"order {taking.index} of {shard.name}"
        if taking.index > shard.index and not shard.complete:
            chapter.notes.append(
                f"{name} is taken; the files of {shard.name} end before it"
            )
        else:
            wrong.append(f"{name} is taken, but {shard.name} has no such order")
        return
    name = f"order {order.index} of {shard.name}"
    if not order.lines:
        wrong.append(f"{name} has no lines")
    if taking is None:
        if order.at is None:
            return
        if inventory.complete:
            wrong.append(f"{name} is placed, but was not taken from the inventory")
        else:
            chapter.notes.append(
                f"{name} is placed; the files of {inventory.name} do not show whether"
                " it was taken"
            )
        return
    if order.at is None:
        if [line[:2] for line in order.lines] != [line[:2] for line in taking.lines]:
            wrong.append(f"{name} is pending, and was taken with other lines")
    elif order != taking:
        what = "other lines"
        if order.lines == taking.lines:
            what = "another total, time, number, shipping or tax"
        wrong.append(f"{name} is placed, and was taken with {what}")


def _check_carts(shard: Settled, chapter: Chapter) -> None:
    frozen = set(
        shard.rows("SELECT username, pending FROM carts WHERE pending IS NOT NULL")
    )
    orders = set(
        shard.rows("SELECT username, order_id FROM orders WHERE placed_at IS NULL")
    )
    for user, order in sorted(frozen - orders):
        chapter.wrong.append(
            f"{shard.name}: the cart of {user} is frozen for order {order}, which is"
            " not pending"
        )
    for user, order in sorted(orders - frozen):
        chapter.wrong.append(
            f"{shard.name}: order {order} is pending, but the cart of {user} is not"
            " frozen for it"
        )
    for (index,) in shard.rows(
        "SELECT DISTINCT log_index FROM order_lines"
        " WHERE log_index NOT IN (SELECT log_index FROM orders) ORDER BY log_index"
    ):
        chapter.wrong.append(
            f"{shard.name}: lines of order {index}, which is not there"
        )


def _check_takings(
    inventory: Settled,
    groups: Sequence[str | None],
    chapter: Chapter,
    *,
    all_shards: bool,
) -> None:
    for group, index in inventory.rows(
        "SELECT DISTINCT group_id, order_index FROM taking_lines l WHERE NOT EXISTS"
        " (SELECT 1 FROM takings t WHERE t.group_id = l.group_id"
        " AND t.order_index = l.order_index) ORDER BY group_id, order_index"
    ):
        chapter.wrong.append(
            f"{inventory.name}: lines of taking {group}-{index}, which is not there"
        )
    for group, takings in inventory.rows(
        "SELECT group_id, COUNT(*) FROM takings GROUP BY group_id ORDER BY group_id"
    ):
        if group in groups:
            continue
        found = f"{count(takings, 'taking')} of a shard with the id {group}"
        if all_shards:
            chapter.wrong.append(f"{inventory.name}: {found}, which is none of ours")
        else:
            chapter.notes.append(f"{inventory.name}: {found}, which is not here")


def _pairs(
    shard: Settled, group: str | None, inventory: Settled | None
) -> Iterator[tuple[Bought | None, Bought | None]]:
    """Yield each order with its allocation. Either one may be None."""
    orders = _bought(
        shard,
        "SELECT o.log_index, o.total, o.placed_at, o.number, o.shipping, o.tax,"
        " l.item, l.quantity, l.name, l.price FROM orders o"
        " LEFT JOIN order_lines l ON l.log_index = o.log_index"
        " ORDER BY o.log_index, l.position",
    )
    takings: Iterator[Bought] = iter(())
    if inventory is not None:
        takings = _bought(
            inventory,
            "SELECT t.order_index, t.total, t.taken_at, t.number, t.shipping, t.tax,"
            " l.item, l.quantity, l.name, l.price FROM takings t"
            " LEFT JOIN taking_lines l"
            " ON l.group_id = t.group_id AND l.order_index = t.order_index"
            " WHERE t.group_id = ? ORDER BY t.order_index, l.position",
            group,
        )
    order, taking = next(orders, None), next(takings, None)
    while order is not None or taking is not None:
        if taking is None or (order is not None and order.index < taking.index):
            yield order, None
            order = next(orders, None)
        elif order is None or taking.index < order.index:
            yield None, taking
            taking = next(takings, None)
        else:
            yield order, taking
            order, taking = next(orders, None), next(takings, None)


def _bought(settled: Settled, sql: str, *parameters: object) -> Iterator[Bought]:
    rows = settled.cursor.connection.execute(sql, parameters)
    for (index, total, at, *terms), lines in groupby(rows, key=lambda row: row[:6]):
        # A LEFT JOIN gives one row of nulls where there are no lines.
        found = tuple(line[6:] for line in lines if line[6] is not None)
        yield Bought(index, total, at, tuple(terms), found)


# --- S9 ------------------------------------------------------------------------------


def check_homes(
    shards: Sequence[Settled], directory: Settled | None, chapter: Chapter
) -> tuple[int, int]:
    """Compare accounts with the directory. Return the account and entry counts."""
    homes: Mapping[str, str] = {}
    if directory is not None:
        homes = dict(directory.rows("SELECT username, shard FROM homes"))
    lives: dict[str, str] = {}
    for shard in shards:
        with chapter.reading(f"{shard.name}: its accounts"):
            for (user,) in shard.rows(
                "SELECT username FROM accounts ORDER BY username"
            ):
                if is_guest(user):
                    continue  # Guests have no directory entry.
                known = home_name(user)
                if known in lives:
                    chapter.wrong.append(
                        f"the username {user} is on {lives[known]} and on {shard.name}"
                    )
                lives[known] = shard.name
                home = homes.get(known)
                if home is not None and home != shard.name:
                    chapter.wrong.append(
                        f"the username {user} is on {shard.name}, but its home is"
                        f" {home}"
                    )
                elif user == OPERATOR:
                    chapter.wrong.append(f"{shard.name} has an account {OPERATOR}")
                elif directory is not None and home is None:
                    told = chapter.wrong if directory.complete else chapter.notes
                    told.append(
                        f"the username {user} is on {shard.name}, but has no home in"
                        f" {directory.name}"
                    )
    return len(lives), len(homes)
