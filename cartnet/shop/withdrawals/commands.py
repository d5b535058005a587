"""Log commands for withdrawals. All are safe to repeat without an idempotency key."""

from __future__ import annotations

from cartnet.base import versions
from cartnet.replication.objects.commands import Command
from cartnet.shop.machines.locks import Lock
from cartnet.shop.withdrawals.results import Outcome


class StoreWithdrawal(Command, frozen=True, tag="store_withdrawal"):
    """Store a statement of withdrawal, unless one with its id is stored already.

    :ivar mailbox: A hash of ``email`` that ignores variations such as case or a +tag.
    :ivar is_held_back: Whether no mail is sent for it, because its sender has made too
        many statements.
    """

    since = versions.V8
    locks = (Lock.WITHDRAWALS,)

    withdrawal: str
    mailbox: str
    name: str
    email: str
    contract: str
    text: str | None = None
    order: str | None = None
    access_key: str | None = None
    is_held_back: bool = False


class ResolveWithdrawal(Command, frozen=True, tag="resolve_withdrawal"):
    """Record that staff have dealt with a withdrawal. Repeating this has no effect."""

    since = versions.V8
    locks = (Lock.WITHDRAWALS,)

    withdrawal: str
    internal_note: str | None = None
    by: str | None = None


class FinishWithdrawalTask(Command, frozen=True, tag="finish_withdrawal_task"):
    """Record an attempt at a task, unless the task has ended already."""

    since = versions.V8
    locks = (Lock.WITHDRAWALS,)

    withdrawal: str
    task: str
    outcome: Outcome
