"""A shard's tables of withdrawals and their tasks."""

from __future__ import annotations

import msgspec

from cartnet.replication.objects.layout import stored


@stored(
    "withdrawals",
    "withdrawal",
    indexes=(
        "withdrawals_by_time ON withdrawals (received_at)",
        "withdrawals_open ON withdrawals (received_at) WHERE resolved_at IS NULL",
        "withdrawals_of_order ON withdrawals (order_id)",
        "withdrawals_of_mailbox ON withdrawals (mailbox, mail_at)",
    ),
)
class WithdrawalRow(msgspec.Struct, frozen=True, gc=False):
    """A statement of withdrawal.

    :ivar withdrawal: Its id. After a timeout, a second shard may store a copy.
    :ivar mailbox: A hash of ``email`` that ignores variations such as case or a +tag.
    :ivar mail_at: The time on the replicated clock from which the acknowledgement may
        be sent; null if it is held back for good.
    :ivar mail_problem: The reason why the acknowledgement has not been sent.
    :ivar order_id: The order that the customer named, and later the one that was found.
    :ivar access_key: The customer's proof of that order, until it has been checked.
    :ivar verified: 1 if the order has that access key, or the same e-mail address.
    """

    withdrawal: str
    received_at: int
    name: str
    email: str
    contract: str
    text: str | None
    mailbox: str
    mail_at: int | None
    mail_problem: str | None
    order_id: str | None
    access_key: str | None
    number: int | None = None
    verified: int = 0
    acknowledged_at: int | None = None
    resolved_at: int | None = None
    resolved_by: str | None = None
    internal_note: str | None = None


@stored(
    "withdrawal_tasks",
    "withdrawal",
    "task",
    indexes=("withdrawal_tasks_due ON withdrawal_tasks (due_at)",),
)
class WithdrawalTaskRow(msgspec.Struct, frozen=True, gc=False):
    """Something that is left to do for a withdrawal.

    Both times are on the replicated clock.

    :ivar task: A :data:`~cartnet.shop.withdrawals.results.TaskName`.
    :ivar due_at: The time of the next attempt.
    """

    withdrawal: str
    task: str
    first_due_at: int
    due_at: int
