"""Results and API responses for withdrawals."""

from __future__ import annotations

from typing import Literal

import msgspec

TaskName = Literal["acknowledge", "notify", "match", "erase"]
"""The tasks for a withdrawal.

They mail the customer, mail the shop's owner, find the order, and erase the statement.
"""


class WithdrawalReceipt(msgspec.Struct, frozen=True):
    """Confirms that a statement is stored. It says nothing about its validity."""

    id: str
    received_at: int


class Withdrawal(WithdrawalReceipt, frozen=True, omit_defaults=True):
    """A customer's statement of withdrawal.

    :ivar contract: The customer's description of the contract, such as an order number.
    :ivar acknowledgement: The state of the mail to the customer: ``waiting``, ``sent``
        or ``failed``. A failed one is not tried again.
    :ivar mail_problem: The reason why that mail has not been sent.
    :ivar order: The id of the order that it seems to be about, and ``number`` its
        number. Both are settled shortly after the statement is received.
    :ivar verified: Whether it came with that order's ``access_key`` or e-mail address.
    :ivar internal_note: The note that staff made when they resolved it.
    """

    name: str
    email: str
    contract: str
    acknowledgement: Literal["waiting", "sent", "failed"]
    verified: bool
    text: str | None = None
    order: str | None = None
    number: int | None = None
    acknowledged_at: int | None = None
    mail_problem: str | None = None
    resolved_at: int | None = None
    resolved_by: str | None = None
    internal_note: str | None = None


class Withdrawals(msgspec.Struct, frozen=True, omit_defaults=True):
    """A page of withdrawals, newest first.

    :ivar next: The value of ``before`` for the next page, or null on the last page.
    :ivar missing_shards: The shards that did not respond, and so are left out.
    """

    withdrawals: tuple[Withdrawal, ...]
    next: str | None
    missing_shards: tuple[str, ...] = ()


class Task(msgspec.Struct, frozen=True):
    """A task that is due.

    :ivar waited: The seconds since it was first due.
    """

    name: TaskName
    withdrawal: Withdrawal
    access_key: str | None
    waited: int


class Tasks(msgspec.Struct, frozen=True):
    """The tasks of a shard that have been due for longest."""

    tasks: tuple[Task, ...]


class Match(msgspec.Struct, frozen=True):
    """An order that a withdrawal may be about. See :class:`Withdrawal`."""

    order: str
    number: int | None
    verified: bool


class Matches(msgspec.Struct, frozen=True):
    """The orders of one shard that a withdrawal may be about."""

    matches: list[Match]


class Outcome(msgspec.Struct, frozen=True, omit_defaults=True):
    """The outcome of one attempt at a task.

    :ivar problem: The reason why it failed, without anybody's address.
    :ivar retry_in: The seconds until the next attempt; null if there is none.
    :ivar match: The order that the task ``match`` has found.
    """

    problem: str | None = None
    retry_in: int | None = None
    match: Match | None = None
