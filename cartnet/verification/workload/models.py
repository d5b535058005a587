"""Checks that carts, usernames and the inventory are linearizable (guarantee S5).

The sequential models here follow the manual and share no code with the shop.
An operation that was definitely not executed is left out. An operation with an unknown
outcome may take effect at any time after its invocation, or never. No workload
sets a stock of ``STOCK_MAX``, so that value stands for stock that is not tracked.
"""

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import replace
from functools import partial
from typing import Any, Final, override

from cartnet.base.limits import STOCK_MAX
from cartnet.verification.workload.findings import Tally
from cartnet.verification.workload.history import Operation, OperationHistory
from cartnet.verification.workload.item_reads import Table, item_read
from cartnet.verification.workload.linearizable import (
    LinearizabilitySearch,
    State,
    Step,
    TimedStep,
)
from cartnet.verification.workload.orders import ORDER_CALLS, count_swaps
from cartnet.verification.workload.scope import INITIAL_STOCK, Stock

Lines = tuple[tuple[str, int], ...]
Cart = tuple[int, Lines]
"""A cart's version, and its (item, quantity) lines in the order added."""

STOCK_WRITES: Final = frozenset(
    {
        "put_item",
        "change_item",
        "remove_item",
        "update_inventory",
        "reset_inventory",
    }
)
CART_WRITES: Final = frozenset({"add_to_cart", "set_quantity", "remove_from_cart"})


def check(
    history: OperationHistory,
    tally: Tally,
    extra: Iterable[TimedStep] = (),
    initial: Stock = INITIAL_STOCK,
    small_items: int | None = None,
    *,
    has_sales: bool = False,
) -> None:
    """Check that the history of each cart, username and the inventory is linearizable.

    :param extra: inventory steps that no customer saw a response for.
    :param initial: the inventory's initial state.
    :param small_items: the most items that a small catalogue can have. Pass it only if
        the history covers every item in the shop.
    :param has_sales: whether dated sales change prices without a call. If so, only the
        stock is checked.
    :raises GuaranteeViolation: a history is not linearizable.
    """
    carts: dict[str, list[TimedStep]] = defaultdict(list)
    names: dict[str, list[TimedStep]] = defaultdict(list)
    inventory: list[TimedStep] = []
    staged = _staged_items(history)
    replacing = {
        each.args["batch"]
        for each in history.operations
        if each.args.get("replace") and "batch" in each.args
    }
    # The model of a username knows neither the operator nor deletions.
    unmodelled = {"operator"} | {
        each.args.get("user")
        for each in history.operations
        if each.call == "delete_account"
    }
    for operation in history.operations:
        if operation.outcome == "nothing" or operation.stale:
            continue
        if operation.call in ("create_account", "login"):
            if operation.user not in unmodelled:
                names[operation.user].extend(_username_steps(operation))
            continue
        if operation.user not in ("", "operator"):
            _add_steps(carts[operation.user], _cart_steps(operation))
        if operation.call in ("import_items", "commit_import"):
            batch = operation.args["batch"]
            steps = _import_steps(operation, staged[batch], batch in replacing)
            _add_steps(inventory, steps)
        elif operation.call == "get_inventory" and operation.outcome == "refused":
            _add_steps(inventory, _too_large_steps(operation, small_items))
        else:
            _add_steps(inventory, _inventory_steps(operation))
    inventory.extend(extra)
    if has_sales:
        inventory = [
            replace(each, step=partial(_apply_at_any_price, each.step))
            for each in inventory
        ]
    for user, operations in sorted(carts.items()):
        _search(f"the cart of {user}", operations, (0, ()), "S5 K1 K5 a cart", tally)
    for name, operations in sorted(names.items()):
        _search(f"the username {name}", operations, (), "S5 D1 a username", tally)
    _search("the inventory", inventory, initial, "S5 R12 the inventory", tally)


def _search(
    subject: str, operations: list[TimedStep], initial: State, check: str, tally: Tally
) -> None:
    search = LinearizabilitySearch(operations, initial)
    found = search.run()
    tally.reached["histories too complex for the linearizability search"] += (
        found is None
    )
    if found is None:
        return
    tally.require(
        f"{check} is linearizable",
        found,
        subject,
        ": ",
        search.furthest,
        " operations can be ordered legally, but not the next one: ",
        search.stuck.description if search.stuck else "?",
    )


def _add_steps(operations: list[TimedStep], steps: Iterator[TimedStep]) -> None:
    """Append an operation's steps, requiring each to follow the previous one."""
    after: int | None = None
    for step in steps:
        operations.append(
            TimedStep(step.step, step.invoked, step.returned, step.description, after)
        )
        after = len(operations) - 1


def _timed(operation: Operation, step: Callable[[Any], Any]) -> TimedStep:
    returned = operation.returned if operation.outcome != "unknown" else None
    return TimedStep(step, operation.invoked, returned, operation)


# --- Carts ---------------------------------------------------------------------------


def _cart_steps(operation: Operation) -> Iterator[TimedStep]:
    timed = partial(_timed, operation)
    outcome, args = operation.outcome, operation.args
    if operation.is_repeat:
        # A repeated call changes nothing and returns the current cart.
        if operation.call in CART_WRITES and outcome == "ok":
            yield timed(_read_cart_step(operation.response))
    elif operation.call in CART_WRITES and outcome != "refused":
        yield timed(partial(_apply_cart_write, operation.call, args))
        if outcome == "ok":
            # The read is a separate step, because a retry returns the cart as of the
            # retry.
            yield timed(_read_cart_step(operation.response))
    elif operation.call == "get_cart" and outcome == "ok":
        yield timed(_read_cart_step(operation.response))
    elif operation.call == "checkout":
        if outcome == "ok" and not count_swaps(operation.response):
            ordered = tuple(
                (line["item"], line["quantity"]) for line in operation.response["lines"]
            )
            yield timed(partial(_apply_checkout, ordered, args.get("version")))
        elif outcome != "refused":  # No response shows the lines that were ordered.
            yield timed(partial(_apply_checkout, None, args.get("version")))
        elif operation.error is not None and operation.error.code == "empty_cart":
            yield timed(lambda cart: None if cart[1] else cart)
        elif operation.error is not None and operation.error.code == "cart_changed":
            reads = _read_cart_step(operation.error.details["cart"])
            yield timed(
                lambda cart: None if cart[0] == args["version"] else reads(cart)
            )


def _apply_cart_write(call: str, args: dict[str, Any], cart: Cart) -> Cart:
    version, lines = cart
    item = args["item"]
    present = dict(lines).get(item, 0)
    quantity = args.get("quantity", 0)
    if call == "add_to_cart":
        quantity += present
    if quantity == present:
        return cart
    if quantity == 0:
        return version + 1, tuple(line for line in lines if line[0] != item)
    if not present:
        return version + 1, (*lines, (item, quantity))
    return version + 1, tuple(
        (item, quantity) if line[0] == item else line for line in lines
    )


def _read_cart_step(response: Any) -> Step:
    lines = tuple((line["item"], line["quantity"]) for line in response["items"])
    observed = response["version"], lines
    return lambda cart: cart if cart == observed else None


def _apply_checkout(
    ordered: Lines | None, expected_version: int | None, cart: Cart
) -> Cart | None:
    version, lines = cart
    if not lines or (ordered is not None and ordered != lines):
        return None
    if expected_version not in (None, version):
        return None
    return version + 1, ()


# --- Usernames -----------------------------------------------------------------------


def _username_steps(operation: Operation) -> Iterator[TimedStep]:
    """Yield the model steps of an operation on a username.

    The model's state is ``()`` while the name is free, and then the account's password
    and the idempotency key that created it.
    """
    timed = partial(_timed, operation)
    password = operation.args["password"]
    error_code = operation.error.code if operation.error is not None else ""
    outcome = operation.outcome
    if operation.call == "create_account":
        account = password, operation.key
        if outcome == "ok":
            yield timed(lambda state: account if state in ((), account) else None)
        elif outcome == "unknown":
            yield timed(lambda state: account if state == () else None)
        elif error_code == "username_taken":
            yield timed(lambda state: None if state in ((), account) else state)
    elif outcome == "ok":
        yield timed(lambda state: state if state and state[0] == password else None)
    elif outcome == "refused" and error_code == "unauthenticated":
        yield timed(lambda state: None if state and state[0] == password else state)


# --- The inventory -------------------------------------------------------------------


class _AnyPrice:
    """A price that is equal to every other."""

    @override
    def __eq__(self, other: object) -> bool:
        return True

    @override
    def __hash__(self) -> int:
        return 0


def _apply_at_any_price(step: Step, stock: Any) -> State | None:
    return step(tuple((item, _AnyPrice(), count) for item, _, count in stock))


def _inventory_steps(operation: Operation) -> Iterator[TimedStep]:
    timed = partial(_timed, operation)
    outcome, args, call = operation.outcome, operation.args, operation.call
    if operation.is_repeat:
        if call in STOCK_WRITES and outcome == "ok":
            yield timed(_read_inventory_step(operation))
    elif call in ("get_inventory", "get_items"):
        if outcome == "ok":
            yield timed(_read_inventory_step(operation))
    elif call in ORDER_CALLS:
        if outcome == "ok" and not count_swaps(operation.response):
            yield timed(sale_step(operation.response, args))
        elif outcome == "refused" and operation.error is not None:
            yield from map(timed, _rejected_checkout_steps(operation.error, args))
    elif call == "change_items":
        yield timed(partial(_apply_bulk_edit, operation))
    elif call == "add_delivery":
        if outcome != "refused":
            yield timed(partial(_apply_delivery, args["quantities"]))
    elif call in STOCK_WRITES:
        if outcome != "refused":
            yield timed(partial(_apply_stock_write, call, args))
            if outcome == "ok":
                yield timed(_read_inventory_step(operation))
        elif operation.error is not None:
            yield timed(
                partial(_apply_rejected_stock_write, call, args, operation.error.code)
            )


def adjusted(stock: int, change: int) -> int:
    """Return an item's stock after a relative change."""
    return stock if stock == STOCK_MAX else stock + change


def changed(table: Table, change: Mapping[str, Any]) -> tuple[int, int]:
    """Return an item's price and stock after a change of the given fields."""
    given = {name: value for name, value in change.items() if value is not None}
    price, stock = table.get(change["item"], (0, 0))
    was_tracked = stock != STOCK_MAX
    if given.get("track_stock", was_tracked):
        stock = given.get("stock", stock if was_tracked else 0)
        stock += given.get("quantity_change", 0)
    else:
        stock = STOCK_MAX
    return given.get("price", price), stock


def imported(
    table: Table, changes: Iterable[Mapping[str, Any]], *, replaces: bool = False
) -> Table:
    """Return the items after an import."""
    listed = {each["item"]: changed(table, each) for each in changes}
    return listed if replaces else table | listed


def single_changes(changes: Iterable[Mapping[str, Any]]) -> list[dict[str, Any]]:
    """Return the changes of a bulk edit, with one item in each."""
    return [{**each, "item": item} for each in changes for item in each["ids"]]


def edited(table: Table, changes: Iterable[Mapping[str, Any]]) -> Table | None:
    """Return the items after a bulk edit, or None if it names a missing item."""
    single = single_changes(changes)
    if any(each["item"] not in table for each in single):
        return None
    return imported(table, single)


def _to_table(stock: Any) -> Table:
    return {item: (price, count) for item, price, count in stock}


def _to_stock(table: Table) -> Stock:
    return tuple((item, *table[item]) for item in sorted(table))


def _staged_items(history: OperationHistory) -> Mapping[str, dict[str, Any]]:
    """Map the batch id of each import to the change that it stages for each item."""
    staged: dict[str, dict[str, Any]] = defaultdict(dict)
    for each in history.operations:
        if each.call in ("stage_items", "add_import_items"):
            staged[each.args["batch"]] |= {e["item"]: e for e in each.args["items"]}
    return staged


def _import_steps(
    operation: Operation, changes: Mapping[str, Any], replaces: bool
) -> Iterator[TimedStep]:
    """Yield the step that applies all items of a catalogue import atomically."""

    def step(stock: State) -> Stock:
        return _to_stock(
            imported(_to_table(stock), changes.values(), replaces=replaces)
        )

    if operation.is_repeat or operation.args.get("count", len(changes)) != len(changes):
        return
    if operation.outcome != "refused":
        yield _timed(operation, step)
    elif operation.call == "commit_import":
        assert operation.error is not None
        if operation.error.details.get("state") != "cancelled":
            # The refusal is not stored, so a delayed earlier attempt may still succeed.
            yield TimedStep(step, operation.invoked, None, operation)


def _too_large_steps(operation: Operation, limit: int | None) -> Iterator[TimedStep]:
    error = operation.error
    if limit is not None and error is not None and error.code == "too_large":
        yield _timed(operation, lambda stock: stock if len(stock) > limit else None)


def _read_inventory_step(operation: Operation) -> Step:
    read = item_read(operation)
    assert read is not None, "the operation has succeeded"
    if read.ids is None:
        observed = tuple((item, *values) for item, values in read.table.items())
        return lambda stock: stock if stock == observed else None
    return lambda stock: stock if read.matches(_to_table(stock)) else None


def _staff_prices(args: Mapping[str, Any]) -> dict[str, int]:
    """Return the prices with which a call replaces the catalogue's, by item."""
    return {ln["item"]: ln["price"] for ln in args.get("lines", ()) if "price" in ln}


def sale_step(order: Any, args: Mapping[str, Any]) -> Step:
    """Return a step that removes an order's lines from stock at the current prices.

    :param args: the arguments of the call that created the order.
    """
    ordered = {
        line["item"]: (line["quantity"], line["price"]) for line in order["lines"]
    }
    staff_prices = _staff_prices(args)

    def step(stock: Any) -> Any:
        left = []
        found = 0
        for item, price, count in stock:
            quantity, paid = ordered.get(item, (0, price))
            found += item in ordered
            if count < quantity or paid != staff_prices.get(item, price):
                return None
            left.append((item, price, adjusted(count, -quantity)))
        return tuple(left) if found == len(ordered) else None

    return step


def restock_step(lines: Iterable[tuple[str, int]]) -> Step:
    """Return a step that adds units to the stock, skipping removed items."""
    quantities = dict(lines)

    def step(stock: Any) -> Any:
        return tuple(
            (item, price, adjusted(count, quantities.get(item, 0)))
            for item, price, count in stock
        )

    return step


def _rejected_checkout_steps(error: Any, args: dict[str, Any]) -> Iterator[Step]:
    if error.code == "out_of_stock":
        shortages = error.details["shortages"]

        def is_short(stock: Any) -> Any:
            counts = {item: count for item, _, count in stock}
            fits = all(
                counts.get(each["item"], 0) == each["stock"] < each["wanted"]
                for each in shortages
            )
            return stock if fits and shortages else None

        yield is_short
    elif error.code == "price_changed":
        details = error.details

        def has_prices(stock: Any) -> Any:
            prices = {item: price for item, price, _ in stock} | _staff_prices(args)
            lines = details["lines"]
            fits = all(prices.get(line["item"]) == line["price"] for line in lines)
            total = sum(line["quantity"] * line["price"] for line in lines)
            total -= sum(line.get("discount", 0) for line in args.get("lines", ()))
            # Shipping and tax can raise the total, and only a discount can lower it.
            has_discount = "discount_code" in args or "discount_percent" in args
            is_plausible = total <= details["total"] or has_discount
            return stock if fits and is_plausible else None

        yield has_prices


def _apply_stock_write(call: str, args: dict[str, Any], stock: Stock) -> Stock | None:
    items = _to_table(stock)
    item = args.get("item", "")
    match call:
        case "put_item" | "change_item":
            if call == "change_item" and item not in items:
                return None
            items[item] = changed(items, args)
        case "update_inventory":
            if item not in items or items[item][1] + args["quantity_change"] < 0:
                return None
            price, count = items[item]
            items[item] = price, adjusted(count, args["quantity_change"])
        case "remove_item":
            if item not in items:
                return None
            del items[item]
        case "reset_inventory":
            return INITIAL_STOCK
    return _to_stock(items)


def delivered(table: Table, quantities: Mapping[str, int]) -> Table | None:
    """Return the items after a delivery, or None if it names a missing item."""
    changes = [{"ids": [i], "quantity_change": n} for i, n in quantities.items()]
    return edited(table, changes)


def _apply_delivery(quantities: Mapping[str, int], stock: Stock) -> Stock | None:
    items = delivered(_to_table(stock), quantities)
    return None if items is None else _to_stock(items)


def _apply_bulk_edit(operation: Operation, stock: Stock) -> Stock | None:
    items = edited(_to_table(stock), operation.args["items"])
    if operation.outcome != "refused":
        return None if items is None else _to_stock(items)
    is_missing = operation.error is not None and operation.error.code == "not_found"
    return None if is_missing and items is not None else stock


def _apply_rejected_stock_write(
    call: str, args: dict[str, Any], code: str, stock: Stock
) -> Stock | None:
    counts = {item: count for item, _, count in stock}
    item = args.get("item", "")
    if code == "not_found":
        return None if item in counts else stock
    if code == "conflict" and call == "update_inventory":
        short = item in counts and counts[item] + args["quantity_change"] < 0
        return stock if short else None
    return stock
