"""A shard's tables of withdrawals and their tasks."""

from typing import Annotated

import msgspec

from cartnet.base import versions
from cartnet.replication.objects.layout import Since, stored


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
    """A customer's statement that they withdraw from a purchase.

    :ivar withdrawal: Its id. If the first shard times out, a second shard may store the
        same withdrawal under this id.
    :ivar mailbox: A hash of ``email`` that ignores variations such as case or a +tag.
    :ivar mail_at: The time on the replicated clock from which the acknowledgement may
        be mailed to the customer; null if a rate limit keeps it from ever being sent.
    :ivar mail_problem: The reason why the acknowledgement has not been sent.
    :ivar order_id: At first, the order that the customer named. Later, the order that
        the shop matched to the withdrawal.
    :ivar access_key: The secret of the order's private link, if the customer gave it.
        It is kept only until it has been checked.
    :ivar verified: 1 if the order has that access key, or the same e-mail address.
    :ivar protected: 1 if it is this shard's first withdrawal with that order's key.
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
    protected: Annotated[int, Since(versions.V9)] = 0


@stored(
    "withdrawal_tasks",
    "withdrawal",
    "task",
    indexes=("withdrawal_tasks_due ON withdrawal_tasks (due_at)",),
)
class WithdrawalTaskRow(msgspec.Struct, frozen=True, gc=False):
    """Something that is left to do for a withdrawal.

    ``first_due_at`` and ``due_at`` are times on the replicated clock.

    :ivar task: A :data:`~cartnet.shop.withdrawals.results.TaskName`.
    :ivar due_at: The time of the next attempt.
    """

    withdrawal: str
    task: str
    first_due_at: int
    due_at: int
