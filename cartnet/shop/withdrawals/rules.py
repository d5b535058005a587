"""Applies the commands for withdrawals in a shard's state machine.

A withdrawal is a customer's statement that they withdraw from a purchase.
"""

from typing import Final

from msgspec.structs import replace

from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.group import to_wall_time
from cartnet.replication.objects.tables import Tables
from cartnet.shop.withdrawals.commands import (
    DiscardWithdrawals,
    FinishWithdrawalTask,
    ResolveWithdrawal,
    StoreWithdrawal,
)
from cartnet.shop.withdrawals.queries import to_response
from cartnet.shop.withdrawals.results import (
    DiscardedWithdrawals,
    Outcome,
    TaskName,
    Withdrawal,
    WithdrawalReceipt,
)
from cartnet.shop.withdrawals.tables import WithdrawalRow, WithdrawalTaskRow

_DAY_SECONDS: Final = 24 * 3600

ACKNOWLEDGEMENTS_PER_DAY_MAX: Final = 5
"""The most withdrawals that are acknowledged to one mailbox in a day. Further mails are
delayed.
"""

ACKNOWLEDGEMENT_DELAY_SECONDS_MAX: Final = 2 * _DAY_SECONDS
"""The longest delay of the mail that acknowledges a withdrawal. A mail that would have
to wait longer is listed as undelivered.
"""

RESOLVED_KEPT_SECONDS: Final = (3 * 365 + 1) * _DAY_SECONDS
"""A resolved withdrawal is erased after this long, which is three years."""

UNKNOWN: Final = CommandRejected("not_found", "There is no such withdrawal.")

_BUSY_MAILBOX: Final = "this address got too many acknowledgements in a day"
_BUSY_SENDER: Final = "its sender made too many statements in an hour"


def store(
    tables: Tables, index: int, now: int, command: StoreWithdrawal
) -> WithdrawalReceipt:
    """Store a withdrawal, and schedule its tasks, such as mailing the customer.

    The command is never rejected.
    """
    row = tables.get(WithdrawalRow, command.withdrawal)
    if row is not None:
        return WithdrawalReceipt(row.withdrawal, row.received_at)
    mail_at = None if command.is_held_back else _mail_time(tables, now, command.mailbox)
    problem = _BUSY_SENDER if command.is_held_back else _BUSY_MAILBOX
    row = WithdrawalRow(
        command.withdrawal,
        to_wall_time(tables, now),
        command.name,
        command.email,
        command.contract,
        command.text,
        command.mailbox,
        mail_at,
        mail_problem=None if mail_at == now else problem,
        order_id=command.order,
        access_key=command.access_key,
    )
    tables.put(row)
    _add_task(tables, row, "match", now)
    if mail_at is not None:
        _add_task(tables, row, "acknowledge", mail_at)
        _add_task(tables, row, "notify", now)
    return WithdrawalReceipt(row.withdrawal, row.received_at)


def _mail_time(tables: Tables, now: int, mailbox: str) -> int | None:
    """Return when the daily limit allows another acknowledgement to a mailbox.

    Return None if the wait would exceed ``ACKNOWLEDGEMENT_DELAY_SECONDS_MAX``.
    """
    latest = tables.select(
        WithdrawalRow,
        "mailbox = ? AND mail_at > ? ORDER BY mail_at DESC LIMIT ?",
        mailbox,
        now - _DAY_SECONDS,
        ACKNOWLEDGEMENTS_PER_DAY_MAX,
    )
    if len(latest) < ACKNOWLEDGEMENTS_PER_DAY_MAX:
        return now
    assert latest[-1].mail_at is not None
    time = latest[-1].mail_at + _DAY_SECONDS
    return time if time <= now + ACKNOWLEDGEMENT_DELAY_SECONDS_MAX else None


def _add_task(tables: Tables, row: WithdrawalRow, task: TaskName, due_at: int) -> None:
    tables.put(WithdrawalTaskRow(row.withdrawal, task, due_at, due_at))


def resolve(
    tables: Tables, index: int, now: int, command: ResolveWithdrawal
) -> Withdrawal | CommandRejected:
    """Mark a withdrawal as resolved by staff, and schedule its erasure.

    Any mails about it that are still waiting are sent all the same.
    """
    row = tables.get(WithdrawalRow, command.withdrawal)
    if row is None:
        return UNKNOWN
    if row.resolved_at is None:
        row = replace(
            row,
            resolved_at=to_wall_time(tables, now),
            resolved_by=command.by,
            internal_note=command.internal_note,
        )
        tables.put(row)
        _add_task(tables, row, "erase", now + RESOLVED_KEPT_SECONDS)
    return to_response(tables, row)


def discard(
    tables: Tables, index: int, now: int, command: DiscardWithdrawals
) -> DiscardedWithdrawals:
    """Delete open withdrawals, except those that may be a real customer's."""
    discarded = []
    for withdrawal in command.withdrawals:
        row = tables.get(WithdrawalRow, withdrawal)
        if row and row.resolved_at is None and not _must_stay(tables, row):
            erase(tables, row)
            discarded.append(withdrawal)
    return DiscardedWithdrawals(tuple(discarded))


def _must_stay(tables: Tables, row: WithdrawalRow) -> bool:
    if row.protected or row.access_key:
        return True
    first = "order_id = ? AND verified = 1 ORDER BY received_at, withdrawal LIMIT 1"
    return row in tables.select(WithdrawalRow, first, row.order_id)


def finish_task(
    tables: Tables, index: int, now: int, command: FinishWithdrawalTask
) -> None:
    """Record an attempt at a withdrawal's task, then end or reschedule the task."""
    task = tables.get(WithdrawalTaskRow, (command.withdrawal, command.task))
    row = tables.get(WithdrawalRow, command.withdrawal)
    if task is None or row is None:
        return
    outcome = command.outcome
    if outcome.retry_in is None:
        tables.remove(task)
    else:
        tables.put(replace(task, due_at=now + outcome.retry_in))
    match task.task:
        case "acknowledge":
            sent_at = to_wall_time(tables, now) if outcome.problem is None else None
            tables.put(
                replace(row, acknowledged_at=sent_at, mail_problem=outcome.problem)
            )
        case "match":
            row = _with_match(row, outcome)
            if outcome.match is not None and outcome.match.has_key:
                row = _protect_if_first(tables, now, row)
            tables.put(row)
        case "erase":
            erase(tables, row)


def _with_match(row: WithdrawalRow, outcome: Outcome) -> WithdrawalRow:
    if outcome.retry_in is not None:
        return row
    found = outcome.match
    return replace(
        row,
        order_id=found.order if found else None,
        number=found.number if found else None,
        verified=int(found is not None and found.verified),
        access_key=None,
    )


def _protect_if_first(tables: Tables, now: int, row: WithdrawalRow) -> WithdrawalRow:
    """Exempt the first withdrawal with an order's key from the limits on mails."""
    if tables.select(WithdrawalRow, "order_id = ? AND protected = 1", row.order_id):
        return row
    if row.mail_at is None:
        _add_task(tables, row, "notify", now)
    if row.mail_at is None or row.mail_at > now:
        _add_task(tables, row, "acknowledge", now)
        row = replace(row, mail_at=now, mail_problem=None)
    return replace(row, protected=1)


def erase(tables: Tables, row: WithdrawalRow) -> None:
    """Delete a withdrawal and its background tasks."""
    for task in tables.select(WithdrawalTaskRow, "withdrawal = ?", row.withdrawal):
        tables.remove(task)
    tables.remove(row)
