"""The calls that identify a caller.

The accounts feature serves them. They are defined here because routing, which every
feature builds on, sends them to check staff rights.
"""

from typing import Final

import msgspec

from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.api.annotations import Logged, Trusted
from cartnet.shop.api.arguments import NoArguments
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import SingleLine, Timestamp, Username
from cartnet.shop.sessions.users import AccountDetails


class AccountArgs(Arguments, frozen=True):
    """Selects the caller's own account or, for staff, the account named in ``user``.

    Only balancers may set ``by``: the name of the staff member whose rights the
    balancer has checked.

    :ivar user: The username of another account, for staff with the right ``customers``.
    """

    user: Logged[SingleLine] | None = None
    by: Trusted[SingleLine] | None = None


class IdentityArgs(Arguments, frozen=True):
    """Identifies an account by name and creation time."""

    user: Username
    created_at: Timestamp


class Whoami(msgspec.Struct, omit_defaults=True):
    """The user of the current session; ``user`` is null without a session. Customers
    have a ``shard``, and the operator and API tokens have ``rights``.
    """

    user: str | None
    shard: str | None = None
    stale: bool = False
    rights: tuple[str, ...] = ()


class OwnAccount(AccountDetails, omit_defaults=True, frozen=True):
    """An account's details, without its orders.

    :ivar common_password: Whether the caller's own password is easy to guess. Only
        ``get_account`` and ``change_password`` report it.
    :ivar unchecked_password: Whether the caller has not logged in since the upgrade to
        0.14.0. A staff member must then log in again to use any right.
    """

    common_password: bool = False
    unchecked_password: bool = False


class StaffRights(msgspec.Struct, omit_defaults=True):
    """An account's staff rights, and whether it needs a second factor to use them."""

    user: str
    rights: tuple[str, ...]
    totp_required: bool = False


# Open to anyone, so that a browser can find out that it has no session.
WHOAMI: Final = Call(
    "whoami",
    NoArguments,
    "anyone",
    "Get the user of the current session",
    Whoami,
    http="GET /session",
    is_read=True,
    group="session",
    direct=True,
)

GET_ACCOUNT: Final = Call(
    "get_account",
    AccountArgs,
    "user",
    "Get the caller's account, or another one by its username or its `alias`",
    OwnAccount,
    http="GET /account",
    errors=("not_found",),
    right="customers",
    group="account",
    direct=True,
)

FIND_STAFF: Final = Call(
    "find_staff",
    IdentityArgs,
    "replica",
    response=StaffRights,
    is_read=True,
    group="inventory",
)
