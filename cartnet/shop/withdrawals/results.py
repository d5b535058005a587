"""Results and API responses for withdrawals."""

from typing import Annotated, Literal

import msgspec

from cartnet.base import versions
from cartnet.replication.objects.layout import Since

TaskName = Literal["acknowledge", "notify", "match", "erase"]
"""The background tasks that follow a customer's withdrawal from a purchase.

``acknowledge`` mails the customer, ``notify`` mails the shop's owner, ``match`` finds
the order concerned, and ``erase`` deletes the stored withdrawal.
"""


class WithdrawalReceipt(msgspec.Struct, frozen=True):
    """Confirms that a customer's withdrawal is stored, but not that it is valid."""

    id: str
    received_at: int


class Withdrawal(WithdrawalReceipt, frozen=True, omit_defaults=True):
    """A customer's statement of withdrawal.

    :ivar contract: The customer's description of the contract, such as an order number.
    :ivar acknowledgement: The state of the mail to the customer: ``waiting``, ``sent``
        or ``failed``. A failed one is not tried again.
    :ivar mail_problem: The reason why that mail has not been sent.
    :ivar order: The id of the order that the withdrawal seems to be about. ``number``
        is that order's number. Both are filled in shortly after the statement is
        received.
    :ivar verified: Whether the customer gave that order's ``access_key`` or e-mail
        address.
    :ivar internal_note: The note that staff made when they resolved it.
    :ivar protected: Whether it is the first statement with that order's
        ``access_key``. If so, no limit holds back its mails, and it cannot be
        discarded.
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
    protected: bool = False


class Withdrawals(msgspec.Struct, frozen=True, omit_defaults=True):
    """A page of withdrawals, newest first.

    :ivar next: The value of ``before`` for the next page, or null on the last page.
    :ivar missing_shards: The shards that did not respond, and so are left out.
    """

    withdrawals: tuple[Withdrawal, ...]
    next: str | None
    missing_shards: tuple[str, ...] = ()


class OrderWithdrawal(WithdrawalReceipt, frozen=True, omit_defaults=True):
    """A statement of withdrawal, as the customer of its order sees it.

    :ivar resolved_at: The time at which staff dealt with it.
    """

    order: str
    name: str
    email: str
    contract: str
    text: str | None = None
    acknowledged_at: int | None = None
    resolved_at: int | None = None


class OrderWithdrawals(msgspec.Struct, frozen=True, omit_defaults=True):
    """The verified withdrawals of one order, newest first.

    :ivar missing_shards: The shards that did not respond, and may have further ones.
    """

    withdrawals: tuple[OrderWithdrawal, ...]
    missing_shards: tuple[str, ...] = ()


class DiscardedWithdrawals(msgspec.Struct, frozen=True):
    """The ids of the withdrawals that a call has deleted."""

    discarded: tuple[str, ...]


class NamedOrders(msgspec.Struct, frozen=True):
    """A page of the orders that a shard's open withdrawals name.

    :ivar orders: Whether each order has a verified withdrawal, by its id.
    :ivar next: The value of ``after`` for the next page, or null on the last page.
    """

    orders: dict[str, bool]
    next: str | None


class Task(msgspec.Struct, frozen=True):
    """A withdrawal's background task that is due to run.

    :ivar waited: The seconds since it was first due.
    """

    name: TaskName
    withdrawal: Withdrawal
    access_key: str | None
    waited: int


class Tasks(msgspec.Struct, frozen=True):
    """A shard's withdrawal tasks that have been due for longest."""

    tasks: tuple[Task, ...]


class Match(msgspec.Struct, frozen=True, omit_defaults=True):
    """An order that a withdrawal may be about. See :class:`Withdrawal`.

    :ivar has_key: Whether the withdrawal has the order's access key.
    """

    order: str
    number: int | None
    verified: bool
    has_key: Annotated[bool, Since(versions.V9)] = False


class Matches(msgspec.Struct, frozen=True):
    """The orders of one shard that a withdrawal may be about."""

    matches: list[Match]


class Outcome(msgspec.Struct, frozen=True, omit_defaults=True):
    """The outcome of one attempt at a withdrawal's background task.

    :ivar problem: The reason why the attempt failed. It contains no e-mail address.
    :ivar retry_in: The seconds until the next attempt; null if there is none.
    :ivar match: The order that the task ``match`` has found.
    """

    problem: str | None = None
    retry_in: int | None = None
    match: Match | None = None
