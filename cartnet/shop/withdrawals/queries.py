"""Reads a shard's withdrawals and their due tasks, and matches withdrawals to orders.

A withdrawal is a customer's statement that they withdraw from a purchase.
"""

import hmac
import re
from collections.abc import Sequence
from typing import Any, Final, Literal, cast

from cartnet.replication.objects.group import time_at
from cartnet.replication.objects.tables import Tables
from cartnet.shop.addresses.mail_addresses import mailbox_key
from cartnet.shop.orders import contacts
from cartnet.shop.orders.references import parse_order_number
from cartnet.shop.orders.rules import by_id
from cartnet.shop.orders.tables import OrderRow
from cartnet.shop.withdrawals.results import (
    Match,
    Matches,
    NamedOrders,
    Task,
    TaskName,
    Tasks,
    Withdrawal,
    Withdrawals,
)
from cartnet.shop.withdrawals.tables import WithdrawalRow, WithdrawalTaskRow
lazy from cartnet.shop.withdrawals.calls import (
    ListNamedOrdersArgs,
    ListWithdrawalsArgs,
    MatchOrderArgs,
)

TASKS_LISTED_MAX: Final = 16

_NAMED_ORDERS_PER_PAGE: Final = 2000

# Until a statement has been matched, its order is only what the customer has typed.
_NAMED_ORDERS: Final = """SELECT order_id, MAX(verified) FROM withdrawals AS w
WHERE resolved_at IS NULL AND order_id > ? AND NOT EXISTS (
  SELECT 1 FROM withdrawal_tasks WHERE withdrawal = w.withdrawal AND task = 'match')
GROUP BY order_id ORDER BY order_id LIMIT ?"""

_NUMBER: Final = re.compile(r"\b[0-9]{1,15}\b")
_NUMBERS_TRIED_MAX: Final = 8


def to_response(tables: Tables, row: WithdrawalRow) -> Withdrawal:
    """Return a customer's withdrawal as staff see it."""
    acknowledgement: Literal["waiting", "sent", "failed"] = "sent"
    if row.acknowledged_at is None:
        task = tables.get(WithdrawalTaskRow, (row.withdrawal, "acknowledge"))
        acknowledgement = "failed" if task is None else "waiting"
    return Withdrawal(
        row.withdrawal,
        row.received_at,
        row.name,
        row.email,
        row.contract,
        acknowledgement,
        verified=bool(row.verified),
        text=row.text,
        order=row.order_id,
        number=row.number,
        acknowledged_at=row.acknowledged_at,
        mail_problem=row.mail_problem,
        resolved_at=row.resolved_at,
        resolved_by=row.resolved_by,
        internal_note=row.internal_note,
        protected=bool(row.protected),
    )


def list_page(tables: Tables, args: ListWithdrawalsArgs) -> Withdrawals:
    """Return the newest withdrawals that match the arguments."""
    conditions = ["TRUE"]
    values: list[Any] = []
    if args.resolved is not None:
        conditions.append(f"resolved_at IS {'NOT NULL' if args.resolved else 'NULL'}")
    if args.order is not None:
        conditions.append("order_id = ?")
        values.append(args.order)
    if args.before is not None:
        time, _, last = args.before.partition("-")
        conditions.append("received_at <= ? AND (received_at < ? OR withdrawal < ?)")
        values += [int(time), int(time), last]
    rows = tables.select(
        WithdrawalRow,
        f"{' AND '.join(conditions)} ORDER BY received_at DESC, withdrawal DESC"
        " LIMIT ?",
        *values,
        args.limit + 1,
    )
    page = [to_response(tables, row) for row in rows[: args.limit]]
    return to_page(page, has_more=len(rows) > args.limit)


def to_page(withdrawals: Sequence[Withdrawal], *, has_more: bool) -> Withdrawals:
    """Build a page from sorted withdrawals, with the cursor of the next page."""
    last = withdrawals[-1] if has_more else None
    cursor = None if last is None else f"{last.received_at}-{last.id}"
    return Withdrawals(tuple(withdrawals), cursor)


def list_named_orders(tables: Tables, args: ListNamedOrdersArgs) -> NamedOrders:
    """Return a page of the orders that this shard's open withdrawals name."""
    tables.cursor.execute(_NAMED_ORDERS, (args.after or "", _NAMED_ORDERS_PER_PAGE))
    rows = tables.cursor.fetchall()
    last = rows[-1][0] if len(rows) == _NAMED_ORDERS_PER_PAGE else None
    return NamedOrders({order: bool(verified) for order, verified in rows}, last)


def due_tasks(tables: Tables, timestamp: int) -> Tasks:
    """Return the withdrawal tasks that have been due for longest."""
    now = time_at(tables, timestamp)
    due = "due_at <= ? ORDER BY due_at, withdrawal, task LIMIT ?"
    tasks = []
    for task in tables.select(WithdrawalTaskRow, due, now, TASKS_LISTED_MAX):
        row = tables.get(WithdrawalRow, task.withdrawal)
        if row is not None:  # On PostgreSQL, it may have been erased just now.
            name, waited = cast("TaskName", task.task), now - task.first_due_at
            tasks.append(Task(name, to_response(tables, row), row.access_key, waited))
    return Tasks(tuple(tasks))


def match_orders(tables: Tables, args: MatchOrderArgs) -> Matches:
    """Return this shard's orders that a customer's withdrawal may refer to.

    The customer describes the contract in free text, where a number could also be a
    date or a quantity. Unless the text is only an order number or a transfer reference,
    an order therefore matches only if it has the withdrawal's e-mail address or key.
    """
    if args.order is not None:
        order = by_id(tables, args.order)
        return Matches([] if order is None else [_to_match(order, args)])
    named = parse_order_number(args.contract)
    numbers = contract_numbers(args.contract) if named is None else [named]
    if not numbers:
        return Matches([])
    condition = f"number IN ({', '.join('?' * len(numbers))})"
    found = [_to_match(o, args) for o in tables.select(OrderRow, condition, *numbers)]
    return Matches([each for each in found if each.verified or named is not None])


def contract_numbers(contract: str) -> list[int]:
    """Return the first numbers in a customer's description of a contract."""
    return [int(each) for each in _NUMBER.findall(contract)[:_NUMBERS_TRIED_MAX]]


def _to_match(order: OrderRow, args: MatchOrderArgs) -> Match:
    contact = contacts.decode(order.contact)
    has_address = (
        contact is not None
        and contact.email is not None
        and mailbox_key(contact.email) == mailbox_key(args.email)
    )
    has_key = args.access_key is not None and hmac.compare_digest(
        order.access_key or "", args.access_key
    )
    return Match(
        order.order_id, order.number, verified=has_address or has_key, has_key=has_key
    )
