"""API calls and their arguments for withdrawals."""

from typing import Annotated, Final

from msgspec import Meta

from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.api.annotations import Logged, Trusted
from cartnet.shop.api.arguments import NoArguments
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import (
    Email,
    Flag,
    LinkSecret,
    Note,
    OrderId,
    SingleLine,
)
from cartnet.shop.withdrawals import queries
from cartnet.shop.withdrawals.commands import (
    DiscardWithdrawals,
    FinishWithdrawalTask,
    ResolveWithdrawal,
    StoreWithdrawal,
)
from cartnet.shop.withdrawals.results import (
    DiscardedWithdrawals,
    Matches,
    NamedOrders,
    OrderWithdrawals,
    Outcome,
    TaskName,
    Tasks,
    Withdrawal,
    WithdrawalReceipt,
    Withdrawals,
)

WITHDRAWALS_PER_PAGE_MAX: Final = 100
"""The most withdrawals in one page of results, and the default."""

HASH_DIGITS: Final = 16
"""The length of a withdrawal's id, and of the hash of its sender's email address."""

WithdrawalId = Annotated[
    str,
    Meta(pattern=rf"\A[0-9a-f]{{{HASH_DIGITS}}}\Z", description="a withdrawal's id"),
]
WithdrawalIds = Annotated[
    tuple[WithdrawalId, ...],
    Meta(
        max_length=WITHDRAWALS_PER_PAGE_MAX,
        description=f"a list of at most {WITHDRAWALS_PER_PAGE_MAX} withdrawal ids",
    ),
]
WithdrawalsCursor = Annotated[
    str,
    Meta(
        pattern=rf"\A[0-9]{{1,15}}-[0-9a-f]{{{HASH_DIGITS}}}\Z",
        description="the value of 'next' from the previous page",
    ),
]
WithdrawalsLimit = Annotated[
    int,
    Meta(
        ge=1,
        le=WITHDRAWALS_PER_PAGE_MAX,
        description=f"an integer from 1 to {WITHDRAWALS_PER_PAGE_MAX}",
    ),
]


class WithdrawArgs(Arguments, frozen=True):
    """The arguments of ``withdraw``.

    :ivar contract: The customer's description of the purchase, such as its order
        number.
    :ivar text: A message, which may limit the withdrawal to part of the purchase.
    """

    name: SingleLine
    email: Email
    contract: SingleLine
    text: Note | None = None
    order: OrderId | None = None
    access_key: LinkSecret | None = None


class ListWithdrawalsArgs(Arguments, frozen=True):
    resolved: Flag | None = None
    order: OrderId | None = None
    limit: WithdrawalsLimit = WITHDRAWALS_PER_PAGE_MAX
    before: WithdrawalsCursor | None = None


class ListOrderWithdrawalsArgs(Arguments, frozen=True):
    """Names the caller's own order.

    :ivar access_key: The secret in the order's private link. Without it, the call needs
        the session of the order's customer.
    """

    order: OrderId
    access_key: LinkSecret | None = None


class ResolveWithdrawalArgs(Arguments, frozen=True):
    withdrawal: Logged[WithdrawalId]
    internal_note: Note | None = None
    by: Trusted[SingleLine] | None = None


class DiscardWithdrawalsArgs(Arguments, frozen=True):
    withdrawals: Logged[WithdrawalIds]
    by: Trusted[SingleLine] | None = None


WITHDRAW: Final = Call(
    "withdraw",
    WithdrawArgs,
    "anyone",
    "Submit a statement of withdrawal. It is stored whether or not the order exists,"
    " and an acknowledgement is mailed to `email`. The call does not cancel the order,"
    " and causes no order event unless the setting `withdrawal_holds` is on."
    " Repeating it with the same idempotency key and arguments makes no second"
    " statement",
    WithdrawalReceipt,
    http="POST /withdrawals 201",
    errors=("forbidden",),
    group="router",
)

LIST_WITHDRAWALS: Final = Call(
    "list_withdrawals",
    ListWithdrawalsArgs,
    "staff",
    "List the statements of withdrawal, newest first. Pass `next` as `before` to get"
    " the next page",
    Withdrawals,
    http="GET /withdrawals",
    right="orders",
    is_large=True,
    group="shard",
    query=queries.list_page,
)

LIST_ORDER_WITHDRAWALS: Final = Call(
    "list_order_withdrawals",
    ListOrderWithdrawalsArgs,
    "anyone",
    f"List the {WITHDRAWALS_PER_PAGE_MAX} newest verified withdrawals of your own"
    " order. A statement appears shortly after it has been received",
    OrderWithdrawals,
    http="POST /orders/{id=order}/withdrawals/list",
    errors=("unauthenticated", "forbidden", "not_found"),
    is_large=True,
    group="router",
)

RESOLVE_WITHDRAWAL: Final = Call(
    "resolve_withdrawal",
    ResolveWithdrawalArgs,
    "staff",
    "Record that a withdrawal has been dealt with. This ends its hold on an"
    " unshipped order, which it does not cancel",
    Withdrawal,
    http="POST /withdrawals/{id=withdrawal}/resolve",
    errors=("not_found",),
    right="orders",
    group="shard",
    command=ResolveWithdrawal,
)

DISCARD_WITHDRAWALS: Final = Call(
    "discard_withdrawals",
    DiscardWithdrawalsArgs,
    "staff",
    "Delete junk statements. Those that are resolved or `protected`, or whose"
    " `access_key` has not been checked yet, are kept. So is the first `verified`"
    " statement about each order",
    DiscardedWithdrawals,
    http="POST /withdrawals/discard",
    right="orders",
    group="shard",
    command=DiscardWithdrawals,
)


# --- Internal calls to a shard -------------------------------------------------------


class StoreWithdrawalArgs(WithdrawArgs, frozen=True, kw_only=True):
    """See :class:`cartnet.shop.withdrawals.commands.StoreWithdrawal`."""

    withdrawal: WithdrawalId
    mailbox: SingleLine
    is_held_back: Flag = False


class MatchOrderArgs(Arguments, frozen=True):
    """Selects the orders that a withdrawal may be about.

    If ``order`` is given, only that order is selected. Otherwise the orders are found
    from ``contract``, the text in which the customer identified the purchase.
    """

    email: Email
    contract: SingleLine
    order: OrderId | None = None
    access_key: LinkSecret | None = None


class ListNamedOrdersArgs(Arguments, frozen=True):
    after: OrderId | None = None


class FinishTaskArgs(Arguments, frozen=True):
    withdrawal: WithdrawalId
    task: TaskName
    outcome: Outcome


STORE_WITHDRAWAL: Final = Call(
    "store_withdrawal",
    StoreWithdrawalArgs,
    "replica",
    response=WithdrawalReceipt,
    group="shard",
    command=StoreWithdrawal,
)

LIST_WITHDRAWAL_TASKS: Final = Call(
    "list_withdrawal_tasks",
    NoArguments,
    "replica",
    response=Tasks,
    group="shard",
)

MATCH_ORDERS: Final = Call(
    "match_orders",
    MatchOrderArgs,
    "replica",
    response=Matches,
    group="shard",
    query=queries.match_orders,
)

LIST_NAMED_ORDERS: Final = Call(
    "list_named_orders",
    ListNamedOrdersArgs,
    "replica",
    response=NamedOrders,
    group="shard",
    query=queries.list_named_orders,
)

FINISH_WITHDRAWAL_TASK: Final = Call(
    "finish_withdrawal_task",
    FinishTaskArgs,
    "replica",
    group="shard",
    command=FinishWithdrawalTask,
)

CALLS: Final = (
    WITHDRAW,
    LIST_WITHDRAWALS,
    LIST_ORDER_WITHDRAWALS,
    RESOLVE_WITHDRAWAL,
    DISCARD_WITHDRAWALS,
    STORE_WITHDRAWAL,
    LIST_WITHDRAWAL_TASKS,
    MATCH_ORDERS,
    LIST_NAMED_ORDERS,
    FINISH_WITHDRAWAL_TASK,
)
