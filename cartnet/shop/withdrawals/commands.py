"""Log commands for withdrawals. All are safe to repeat without an idempotency key."""

from cartnet.replication.objects.commands import Command
from cartnet.shop.machines.locks import Lock
from cartnet.shop.withdrawals.results import Outcome


class StoreWithdrawal(Command, frozen=True, tag="store_withdrawal"):
    """Store a customer's notice of withdrawal from a purchase, if its id is new.

    :ivar mailbox: A hash of ``email`` that ignores variations such as case or a +tag.
    :ivar is_held_back: True if no mail is to be sent about this notice, because its
        sender has submitted too many.
    """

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

    locks = (Lock.WITHDRAWALS,)

    withdrawal: str
    internal_note: str | None = None
    by: str | None = None


class DiscardWithdrawals(Command, frozen=True, tag="discard_withdrawals"):
    """Delete withdrawals that staff regard as junk, and their unsent mails."""

    locks = (Lock.WITHDRAWALS,)

    withdrawals: tuple[str, ...]


class FinishWithdrawalTask(Command, frozen=True, tag="finish_withdrawal_task"):
    """Record an attempt at one of a withdrawal's tasks, such as mailing the customer.

    The command has no effect if that task has already ended.
    """

    locks = (Lock.WITHDRAWALS,)

    withdrawal: str
    task: str
    outcome: Outcome
