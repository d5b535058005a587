"""Compares the production state machines' tables with the reference models.

For the manual:

:invariant K1: The history of a cart is linearizable.
:invariant K2: A cart has at most one line per item, and stays within the limits on
    quantities and on the number of lines.
:invariant K5: An item that is added to a cart during its checkout is not lost: the item
    ends up either in the order or in the cart.
:invariant I1: Stock is never negative.
:invariant I2, I6: At every log index, initial stock plus the operator's stock
    adjustments equals remaining stock plus units sold.
:invariant O2: An order's amounts never change, and only a swap changes its lines. An
    order is paid at most once. If a paid order is cancelled, the shop records a refund
    as due until the refund is made.
:invariant C9: A once-per-customer code is in use by at most one order of each email
    address, apart from successors that inherit it.
"""

from collections import Counter, defaultdict
from typing import Any, assert_never

from cartnet.base.arithmetic import normalise_percent
from cartnet.verification.simulator.checks import (
    catalogue,
    copies,
    lookups,
    offers,
    on_invoice,
    preorders,
)
from cartnet.verification.simulator.checks.directory_model import DirectoryModel
from cartnet.verification.simulator.checks.inventory_model import InventoryModel
from cartnet.verification.simulator.checks.order_changes import checks as order_changes
from cartnet.verification.simulator.checks.order_model import OrderModel
from cartnet.verification.simulator.checks.shard_model import ShardModel
from cartnet.verification.workload.findings import Tally
from cartnet.verification.workload.orders import ERASED_USER

GroupModel = DirectoryModel | InventoryModel | ShardModel


def check_entry(model: GroupModel, cursor: Any, index: int, tally: Tally) -> None:
    """Compare the state tables with the model after the log entry at ``index``.

    Large tables, such as the orders, are skipped here and checked at the end.
    """
    time = cursor.execute("SELECT log_time FROM machine").fetchone()[0]
    tally.require(
        "S6 log time never goes back, at every index",
        time == model.time,
        "after ",
        index,
        ": ",
        time,
        " != ",
        model.time,
    )
    match model:
        case DirectoryModel():
            _check_homes(model, cursor, index, tally)
            model.check_map(cursor, index, tally)
        case InventoryModel():
            _check_accounts(model, cursor, index, tally)
            order_changes.check_verdicts(model.verdicts, tally)
            _check_items(model, cursor, index, tally)
            catalogue.check_entry(model, cursor, index, tally)
            for sale in model.sales:
                _check_sale(model, sale, index, tally)
            _check_codes(model, cursor, index, tally)
            model.visits.check_entry(cursor, index, tally)
            for checkout in model.checkouts:
                offers.check_checkout(model, checkout, index, tally)
            tally.reached["a batch of allocations"] += bool(model.batch)
            tally.reached["a batch with different decisions"] += len(model.batch) > 1
        case ShardModel():
            order_changes.check_entry(model, cursor, index, tally)
            copies.check_entry(model, cursor, index, tally)
            on_invoice.check_entry(model, cursor, index, tally)
            preorders.check_entry(model, cursor, index, tally)
            _check_accounts(model, cursor, index, tally)
            _check_carts(model, cursor, index, tally)
            _check_holds(model, cursor, index, tally)
            lookups.check_entry(cursor, index, tally)
        case _:
            assert_never(model)


# --- Usernames -----------------------------------------------------------------------


def _check_homes(model: DirectoryModel, cursor: Any, index: int, tally: Tally) -> None:
    """Check that each username is still on its shard, unless that shard was lost."""
    homes = dict(cursor.execute("SELECT username, shard FROM homes"))
    tally.require(
        "S9 D3 homes change only for a lost shard's usernames, at every index",
        homes == model.homes,
        "after ",
        index,
        ": ",
        homes,
        " != ",
        model.homes,
    )


def _check_accounts(
    model: InventoryModel | ShardModel, cursor: Any, index: int, tally: Tally
) -> None:
    """Check that each account keeps its original password hash and idempotency key."""
    found = {
        user: (password_hash, key)
        for user, password_hash, key in cursor.execute(
            "SELECT username, password_hash, creation_key FROM accounts"
        )
    }
    tally.require(
        "S1 D1 accounts match the model, at every index",
        found == model.accounts,
        "after ",
        index,
        ": ",
        found,
        " != ",
        model.accounts,
    )


# --- The inventory -------------------------------------------------------------------


def _check_items(model: InventoryModel, cursor: Any, index: int, tally: Tally) -> None:
    """Check each item's price and stock, and that all sold units are accounted for."""
    rows = cursor.execute(
        "SELECT item, stock, initial_stock + operator_changes - stock"
        " FROM items ORDER BY item"
    ).fetchall()
    tally.require(
        "S7 I1 stock is never negative, at every index",
        all(stock >= 0 for _, stock, _ in rows),
        "after ",
        index,
        ": ",
        rows,
    )
    found = catalogue.current_items(cursor)
    tally.require(
        "S7 I1 the inventory matches the model, at every index",
        found == model.shown,
        "after ",
        index,
        ": ",
        found,
        " != ",
        model.shown,
    )
    removed_units = {item: count for item, _, count in rows if count}
    tally.require(
        "S7 I2 I6 initial + changes - stock = sold, at every index",
        removed_units == _sold(model),
        "after ",
        index,
        ": ",
        removed_units,
        " left the stock, but the model sold ",
        dict(model.sold),
    )


def _check_sale(
    model: InventoryModel, sale: dict[str, Any], index: int, tally: Tally
) -> None:
    """Check a new sale's charges, its discount code and the shop settings it used."""
    breakdown, details = sale["breakdown"], ("at ", index, ": ", sale)
    charges = [*breakdown["lines"], *breakdown.get("shipping", ())]
    tally.require(
        "P1 the charges of an order add up to its total",
        sum(amount for amount, *_ in charges) == sale["total"],
        *details,
    )
    tally.require(
        "P6 an order is sold under the settings that were saved last",
        breakdown["seller"]["name"] == model.settings["name"],
        *details,
    )
    if model.settings["shipping_tax"] == "goods" and not model.offers.tax_table:
        flat = model.settings["tax"]
        if model.settings["tax_rates"] or not flat:
            rates = {rate for _, rate, _ in breakdown["lines"]}
        else:
            # The shop's single rate applies, even to goods with rates of their own.
            rates = {normalise_percent(flat)}
        tally.require(
            "P6 shipping is taxed like the goods",
            {rate for _, rate, _ in breakdown.get("shipping", ())} <= rates,
            *details,
        )
    if (code := breakdown.get("discount_code")) and "earlier_uses" in sale:
        limit = model.offers.codes.get(code, {"uses": 0}).get("uses")
        tally.require(
            "P2 a code is never used more often than allowed",
            limit is None or sale["earlier_uses"] < limit,
            *details,
        )


def _check_codes(model: InventoryModel, cursor: Any, index: int, tally: Tally) -> None:
    """Check each discount code's count of uses against the model."""
    if model.offers.codes:
        used = dict(cursor.execute("SELECT code, used FROM discounts WHERE used <> 0"))
        tally.require(
            "P2 the uses of codes match the model, at every index",
            used == Counter(model.code_uses.values()),
            "after ",
            index,
            ": ",
            used,
            " != ",
            model.code_uses,
        )
    uses = {*cursor.execute("SELECT group_id, order_index FROM code_uses")}
    tally.require(
        "C9 each use of a once-only code is recorded, at every index",
        uses == model.single_uses.keys(),
        *("after ", index, ": ", uses, " != ", model.single_uses),
    )


def _sold(model: InventoryModel) -> dict[str, int]:
    return {item: count for item, count in model.sold.items() if count}


def check_allocations(model: InventoryModel, cursor: Any, tally: Tally) -> None:
    """Check that allocations and swaps, less restocks, add up to the units sold."""
    taken: Counter[str] = Counter()
    for item, quantity in cursor.execute(
        "SELECT item, quantity FROM"
        " (SELECT group_id, order_index, item, quantity FROM taking_lines UNION ALL"
        " SELECT group_id, order_index, item, quantity FROM swap_lines) l"
        " WHERE NOT EXISTS"
        " (SELECT 1 FROM returns r WHERE r.group_id = l.group_id"
        " AND r.order_index = l.order_index)"
        " UNION ALL SELECT item, -quantity FROM partial_return_lines"
        " UNION ALL SELECT item, -quantity FROM exchange_restock_lines"
    ):
        taken[item] += quantity
    tally.require(
        "S7 I2 allocations add up to the units sold",
        taken == Counter(model.sold),
        taken,
        " allocated, but the model sold ",
        dict(model.sold),
    )


# --- A shard -------------------------------------------------------------------------


def _check_carts(model: ShardModel, cursor: Any, index: int, tally: Tally) -> None:
    """Check each cart's version, sequence of lines, and pending order."""
    lines: dict[str, list[tuple[str, int]]] = defaultdict(list)
    for user, item, quantity in cursor.execute(
        "SELECT username, item, quantity FROM cart_lines ORDER BY added_index"
    ):
        lines[user].append((item, quantity))
    found = {
        user: (version, lines.pop(user, []), pending)
        for user, version, pending in cursor.execute(
            "SELECT username, version, pending FROM carts"
        )
    }
    expected = {
        user: (cart.version, [*cart.lines.items()], cart.pending)
        for user, cart in model.carts.items()
    }
    tally.require(
        "K1 K2 K5 carts match the model, at every index",
        found == expected and not lines,
        "after ",
        index,
        ": ",
        found,
        " != ",
        expected,
        ", and lines without a cart: ",
        dict(lines),
    )


def _check_holds(model: ShardModel, cursor: Any, index: int, tally: Tally) -> None:
    """Check the stock holds, their deadlines, and the payments."""
    found = dict(cursor.execute("SELECT log_index, ends_at FROM holds"))
    known = {_index(name): order for name, order in model.orders.known.items()}
    expected = {
        at: order.held_until
        for at, order in known.items()
        if order.held_until is not None
    }
    tally.require(
        "I3 I4 stock holds match the model, at every index",
        found == expected,
        "after ",
        index,
        ": ",
        found,
        " != ",
        expected,
    )
    payments = {
        row[0]: row[1:]
        for row in cursor.execute(
            "SELECT log_index, reference, amount, event, due FROM payments"
        )
    }
    paid = {
        at: (each.fingerprint or each.reference, each.amount, each.event, each.due)
        for at, order in known.items()
        if (each := order.payment) is not None
    }
    tally.require(
        "O2 P3 payments match the model, at every index",
        payments == paid,
        "after ",
        index,
        ": ",
        payments,
        " != ",
        paid,
    )


def check_orders(model: ShardModel, cursor: Any, tally: Tally) -> None:
    """Check the orders and their lines, and that each total adds up."""
    lines: dict[int, list[tuple[str, int, int | None]]] = defaultdict(list)
    for index, item, quantity, price in cursor.execute(
        "SELECT log_index, item, quantity, price FROM order_lines ORDER BY position"
    ):
        lines[index].append((item, quantity, price))
    found = [
        _order(row, lines.pop(row["log_index"], []))
        for row in _rows(cursor, "SELECT * FROM orders ORDER BY log_index")
    ]
    expected = [_expected(name, order) for name, order in model.orders.known.items()]
    tally.require(
        "O1 O2 O5 orders and their lines match the model",
        found == expected and not lines,
        found,
        " != ",
        expected,
        ", and lines without an order: ",
        dict(lines),
    )
    for name, _, _, ordered, (total, _, shipping, _), *_ in found:
        if (order := model.orders.known[name]).has_saved_settings or order.is_reduced:
            continue  # It may have a discount, or tax on top. See invariant P1.
        tally.require(
            "O2 a total is the sum of its lines and its shipping",
            total is None
            or total == sum(n * (price or 0) for _, n, price in ordered) + shipping,
            "order ",
            name,
            ": ",
            total,
            " for ",
            ordered,
        )


def check_events(model: ShardModel, cursor: Any, tally: Tally) -> None:
    """Check that the order events match the model's, in the same sequence."""
    found = cursor.execute(
        "SELECT number, order_index, at, what, by, note, status, delivery, tracking"
        " FROM order_events ORDER BY number"
    ).fetchall()
    expected = [
        (number, _index(event.order), *event[1:5], _status(event.status), *event[6:8])
        for number, event in enumerate(model.orders.events, 1)
    ]
    tally.require(
        "F1 order events match the model",
        found == expected,
        found,
        " != ",
        expected,
    )


def check_feed_offsets(model: InventoryModel, cursor: Any, tally: Tally) -> None:
    """Check that the order feed lists each shard's events once and in order."""
    found: list[tuple[str, int]] = []
    for offset, group_id, event, count in cursor.execute(
        "SELECT place, group_id, event, count FROM places ORDER BY place"
    ):
        found += [(group_id, event - count + n + 1) for n in range(count)]
        tally.require(
            "F1 offsets in the order feed are consecutive",
            offset == len(found),
            offset,
            " is the last of ",
            len(found),
        )
    tally.require(
        "F1 offsets in the order feed match the model",
        found == model.feed,
        found,
        " != ",
        model.feed,
    )


def _rows(cursor: Any, sql: str) -> list[dict[str, Any]]:
    """Return rows as dicts, by column name."""
    cursor.execute(sql)
    names = [column[0] for column in cursor.description]
    return [dict(zip(names, row, strict=True)) for row in cursor.fetchall()]


def _order(row: dict[str, Any], lines: list[tuple[str, int, int | None]]) -> _Order:
    amounts = row["total"], row["number"], row["shipping"] or 0, row["tax"]
    status = row["status"] or ("pending" if row["placed_at"] is None else "placed")
    state = status, row["delivery"], row["tracking"], row["changes"]
    return row["order_id"], row["username"], row["key"], lines, amounts, state


_Order = tuple[str, str, str | None, list[Any], tuple[Any, ...], tuple[Any, ...]]
"""An order's id, user, key, lines, amounts (total, number, shipping, tax) and state."""


def _expected(name: str, order: OrderModel) -> _Order:
    """Return the row that the model predicts. Pending orders have no prices."""
    state = order.status, order.delivery, order.tracking, order.changes
    taken = order.purchase
    later_owner = ERASED_USER if order.is_erased else order.owner
    owner = (later_owner, None) if later_owner else (order.user, order.key)
    if taken is None:
        lines: list[Any] = [(item, quantity, None) for item, quantity in order.lines]
        return name, *owner, lines, (None, None, 0, None), state
    amounts = taken.total, taken.number, taken.shipping or 0, taken.tax
    return name, *owner, [*taken.lines], amounts, state


def _status(status: str) -> str | None:
    """Convert a status to its stored form, in which ``placed`` is NULL."""
    return None if status == "placed" else status


def _index(order: str) -> int:
    return int(order.rpartition("-")[2])
