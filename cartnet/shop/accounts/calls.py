"""API calls and their arguments for accounts, sessions, API tokens and staff."""

from typing import Annotated, Any, Final

import msgspec

from cartnet.base import versions
from cartnet.base.escapes import quote_value
from cartnet.replication.objects.layout import Since
from cartnet.replication.rpc.arguments import Arguments
from cartnet.replication.rpc.field_types import Hash, Index
from cartnet.shop.accounts.commands import (
    CreateToken,
    PutStaff,
    RemoveStaff,
    RemoveToken,
)
from cartnet.shop.accounts.results import (
    Account,
    AccountList,
    FoundLogins,
    GuestSession,
    Location,
    MyRights,
    NewPassword,
    NewToken,
    ResetLink,
    Session,
    ShardAssigned,
    Staff,
    Tokens,
)
from cartnet.shop.accounts.totp.codes import is_recovery_code
from cartnet.shop.accounts.usernames import canonical_username
from cartnet.shop.addresses.calls import check_email
from cartnet.shop.addresses.mail_addresses import ADDRESS_BYTES_MAX, is_address
from cartnet.shop.api.annotations import Logged, Trusted
from cartnet.shop.api.arguments import NoArguments, describe_type
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import (
    Days,
    Email,
    EmailOrEmpty,
    Flag,
    GroupName,
    Host,
    LinkSecret,
    Password,
    Rights,
    RightsOrEmpty,
    SingleLine,
    Timestamp,
    TokenName,
    Total,
    Username,
)
from cartnet.shop.api.identity import (
    FIND_STAFF,
    GET_ACCOUNT,
    WHOAMI,
    AccountArgs,
    IdentityArgs,
    OwnAccount,
)
from cartnet.shop.sessions.users import OPERATOR

TOKEN_DAYS_DEFAULT: Final = 365
"""The default lifetime of an API token, in days."""

ClientAddress = Trusted[Host]

LoginName = Annotated[
    str,
    msgspec.Meta(
        min_length=1,
        max_length=ADDRESS_BYTES_MAX,
        description="a username or an e-mail address",
    ),
]

LoginCode = Annotated[
    str,
    msgspec.Meta(
        max_length=64,
        pattern=r"\A[^\x00]*\Z",
        description="a string with an authenticator app's code or a recovery code",
    ),
]


def _canonicalise_username(credentials: Any, username: str) -> str:
    try:
        folded = canonical_username(username)
    except ValueError:
        field_type = describe_type(Username)
        raise ValueError(
            f"username must be {field_type}, not {quote_value(username)}"
        ) from None
    if folded != username:
        msgspec.structs.force_setattr(credentials, "username", folded)
    return folded


class CredentialsArgs(Arguments, frozen=True):
    """A username in canonical form, and a password.

    Only balancers may set ``address``. It is the client's address, which is used to
    throttle password guessing.

    :ivar username: It is normalised (NFKC) and case-folded, so letter case is ignored.
    """

    username: Logged[Username]
    password: Password
    address: ClientAddress | None = None

    def __post_init__(self) -> None:
        _canonicalise_username(self, self.username)


class CreateAccountArgs(CredentialsArgs, frozen=True):
    """The arguments of ``create_account``.

    Only balancers may set ``shard_epoch``, which the directory returns when it
    assigns the username to a shard.

    :ivar keep_orders: If the caller is a guest, moves those of her orders to the new
        account that have its email address.
    :ivar refuse_common: Refuses a common password, as in ``change_password``.
    """

    email: Email | None = None
    keep_orders: Flag = False
    shard_epoch: Trusted[Index] = 0
    refuse_common: Annotated[Flag, Since(versions.V16)] = False

    def __post_init__(self) -> None:
        typed = self.username
        if _canonicalise_username(self, typed) == OPERATOR:
            raise ValueError(f"username must not be {OPERATOR}, which is reserved")
        check_email("email", self.email)
        if self.email is None and not typed.isascii() and is_address(typed):
            # Keep the username as typed for the email address, because case folding
            # turns ß into ss.
            msgspec.structs.force_setattr(self, "email", typed)


class LoginArgs(CredentialsArgs, frozen=True):
    """The arguments of ``login``.

    Only balancers may set ``retry_after``. They do so if the client's address has had
    too many failed logins. For the next ``retry_after`` seconds, a login is refused
    unless it presents an earlier session token of the account.

    :ivar username: A username or, if no account has that name, an account's email
        address. Letter case is ignored. If the password suits several accounts with
        that address, the call fails as ``unauthenticated`` with the reason
        ``several_accounts``. If it suits none while a shard is down, the reason is
        ``accounts_unreachable``.
    :ivar code: Required if the account has a second factor. Without a valid code, the
        call fails as ``unauthenticated`` with the reason ``code_required``,
        ``code_wrong`` or ``code_used``. Scripts should use an API token instead of
        logging in.
    """

    username: Logged[LoginName]
    retry_after: Trusted[Total] | None = None
    code: LoginCode | None = None

    def __post_init__(self) -> None:
        try:
            _canonicalise_username(self, self.username)
        except ValueError:
            if not is_address(self.username):
                raise
            msgspec.structs.force_setattr(self, "username", self.username.lower())

    @property
    def has_recovery_code(self) -> bool:
        return is_recovery_code(self.code or "")


class FindLoginsArgs(Arguments, frozen=True):
    email: LoginName


class ChangePasswordArgs(Arguments, frozen=True):
    """The arguments of ``change_password``.

    Only balancers may set ``address``, which is the client's network address.

    :ivar password: The current password.
    :ivar refuse_common: Refuses a common password, as ``bad_request`` with the reason
        ``common_password``. By default, the password is accepted, and the account loses
        any staff rights until the next change.
    """

    password: Password
    new_password: Password
    address: ClientAddress | None = None
    refuse_common: Flag = False


class ConfirmedAccountArgs(AccountArgs, frozen=True):
    """Selects an account to change or delete.

    :ivar password: The current password. It is required for the caller's own account.
    """

    password: Password | None = None
    address: ClientAddress | None = None


class DeleteAccountArgs(ConfirmedAccountArgs, frozen=True):
    """Selects an account to delete.

    Only balancers may set ``fenced_ticket``: the account's last ticket that its other
    shards refuse, now that they have erased its orders.
    """

    fenced_ticket: Trusted[int] | None = None


class ChangeAccountArgs(ConfirmedAccountArgs, frozen=True, kw_only=True):
    """Selects an account, and gives it an email address.

    Only balancers may set ``replaced_email``: the account's old address, or an empty
    string, once its other shards have given the new one to their orders.
    """

    email: EmailOrEmpty
    replaced_email: Trusted[EmailOrEmpty] | None = None

    def __post_init__(self) -> None:
        check_email("email", self.email)


class RequestResetArgs(Arguments, frozen=True, omit_defaults=True):
    """The arguments of a request for a password reset link.

    Only balancers may set ``address``, which is the client's network address.

    :ivar email: Instead of ``username``, it selects each account that has this email
        address, or has it as its username.
    """

    username: Logged[Username] | None = None
    address: ClientAddress | None = None
    email: Annotated[Email, Since(versions.V15)] | None = None

    def __post_init__(self) -> None:
        if (self.username is None) == (self.email is None):
            raise ValueError("Give either username or email.")
        if self.username is not None:
            _canonicalise_username(self, self.username)


class ResetPasswordArgs(Arguments, frozen=True, kw_only=True):
    """The arguments of ``reset_password``.

    :ivar reset_token: The last path segment of the reset link.
    :ivar password: The new password.
    :ivar refuse_common: Refuses a common password, as in ``change_password``.
    """

    username: Logged[Username]
    address: ClientAddress | None = None
    reset_token: LinkSecret
    password: Password
    refuse_common: Flag = False

    def __post_init__(self) -> None:
        _canonicalise_username(self, self.username)


class CreateResetArgs(Arguments, frozen=True):
    user: Logged[SingleLine]
    by: Trusted[SingleLine] | None = None


class PutStaffArgs(Arguments, frozen=True):
    """The arguments of ``put_staff``.

    :ivar if_absent: Fails with ``conflict`` if the account is already on the staff with
        other rights.
    :ivar expected_version: The ``version`` from ``list_staff``. If somebody has changed
        or removed the rights since then, the call fails with ``conflict``, unless
        they already equal ``rights``.
    """

    user: Logged[SingleLine]
    rights: Logged[RightsOrEmpty]
    created_at: Trusted[Timestamp] = 0
    if_absent: Flag | None = None
    expected_version: Total | None = None


class CreateTokenArgs(Arguments, frozen=True):
    name: Logged[TokenName]
    rights: Logged[Rights]
    days: Days = TOKEN_DAYS_DEFAULT
    token: Trusted[Hash] | None = None


class RemoveTokenArgs(Arguments, frozen=True):
    name: Logged[TokenName]


class LocateArgs(Arguments, frozen=True):
    """Looks up the shard of ``username``. The response's ``shard`` may be null."""

    username: Username

    def __post_init__(self) -> None:
        _canonicalise_username(self, self.username)


class AssignArgs(LocateArgs, frozen=True):
    """Assigns ``username`` a shard if it has none, or if its shard is lost."""

    preferred_shard: GroupName | None = None


class AssignGuestArgs(Arguments, frozen=True):
    """Assigns a shard to the guest of an order that staff enter, if she has none."""

    guest: SingleLine
    preferred_shard: GroupName | None = None


class RevokeResetsArgs(Arguments, frozen=True):
    username: Username


CREATE_ACCOUNT: Final = Call(
    "create_account",
    CreateAccountArgs,
    "anyone",
    "Create a customer's account. The username `operator` is reserved. The"
    " idempotency key is stored with the account, so a retry is recognised for as long"
    " as the account exists",
    Account,
    http="POST /accounts 201",
    errors=("username_taken", "rate_limited", "conflict"),
    group="account",
    audit="username",
)

CREATE_GUEST: Final = Call(
    "create_guest",
    NoArguments,
    "anyone",
    "Start a guest session, to shop without an account",
    GuestSession,
    http="POST /session/guest 201",
    errors=("forbidden", "rate_limited"),
    group="shard",
)

LOGIN: Final = Call(
    "login",
    LoginArgs,
    "anyone",
    "Log in, and get a session token. Over HTTP, the token is also set as a cookie,"
    " and any session that the request carries ends. If that is a guest's, the account"
    " gets those of her orders that have its email address. A common password is"
    " reported as `common_password`, and the account has no staff rights until it is"
    " changed",
    Session,
    http="POST /session",
    errors=("unauthenticated", "rate_limited"),
    group="account",
    audit="username",
)

FIND_LOGINS: Final = Call(
    "find_logins",
    FindLoginsArgs,
    "replica",
    response=FoundLogins,
    is_read=True,
    group="shard",
)

CHECK_PASSWORD: Final = Call("check_password", LoginArgs, "replica", group="shard")

LOGOUT: Final = Call(
    "logout",
    NoArguments,
    "user",
    "Log out. This ends the session and its subscriptions",
    http="DELETE /session",
    group="session",
    direct=True,
    audit="account",
)


GET_RIGHTS: Final = Call(
    "get_rights",
    NoArguments,
    "user",
    "Get the caller's staff rights",
    MyRights,
    http="GET /session/rights",
    group="router",
)


CHANGE_ACCOUNT: Final = Call(
    "change_account",
    ChangeAccountArgs,
    "user",
    "Set an account's email address. Its open orders that had the old address get the"
    " new one and a new `access_key`. An empty string removes the address, and changes"
    " no order",
    OwnAccount,
    http="PATCH /account",
    errors=("not_found", "rate_limited", "unauthenticated"),
    right="customers",
    group="account",
    audit="account",
)

CHANGE_PASSWORD: Final = Call(
    "change_password",
    ChangePasswordArgs,
    "user",
    "Change the caller's password. This ends the account's other sessions",
    OwnAccount,
    http="POST /account/password",
    errors=("rate_limited", "conflict", "unauthenticated"),
    group="session",
    audit="account",
)

END_SESSIONS: Final = Call(
    "end_sessions",
    AccountArgs,
    "user",
    "End all sessions of an account",
    http="POST /account/sessions/end",
    errors=("not_found",),
    right="customers",
    group="account",
    direct=True,
    audit="account",
)

DELETE_ACCOUNT: Final = Call(
    "delete_account",
    DeleteAccountArgs,
    "user",
    "Delete an account and anonymise its orders. It fails with `conflict` while"
    " any of the account's orders is in progress. It does not erase the orders that"
    " `list_kept_orders` names",
    http="DELETE /account",
    errors=("not_found", "conflict", "rate_limited"),
    right="customers",
    group="account",
    audit="account",
)

REQUEST_RESET: Final = Call(
    "request_reset",
    RequestResetArgs,
    "anyone",
    "Mail a password reset link to the account's email address. The response is the"
    " same if the account does not exist. The call fails with `forbidden` if the shop"
    " sends no mail. With `email`, it needs every shard",
    http="POST /password-reset",
    errors=("rate_limited", "forbidden"),
    group="account",
    audit="username",
)

RESET_PASSWORD: Final = Call(
    "reset_password",
    ResetPasswordArgs,
    "anyone",
    "Set a new password with a reset link. This ends all of the account's sessions",
    http="PUT /password-reset",
    errors=("not_found", "rate_limited"),
    group="account",
    audit="username",
)

CREATE_RESET: Final = Call(
    "create_reset",
    CreateResetArgs,
    "staff",
    "Create a password reset link that staff can give to another account's owner",
    ResetLink,
    http="POST /password-reset/link",
    errors=("not_found",),
    right="customers",
    group="account",
    audit="staff",
)

CREATE_TOKEN: Final = Call(
    "create_token",
    CreateTokenArgs,
    "operator",
    "Create an API token with the given rights, valid for `days` days. Send it in"
    " place of a session token",
    NewToken,
    http="POST /tokens 201",
    errors=("conflict",),
    group="session",
    command=CreateToken,
)

LIST_TOKENS: Final = Call(
    "list_tokens",
    NoArguments,
    "operator",
    "List the API tokens",
    Tokens,
    http="GET /tokens",
    group="session",
)

REMOVE_TOKEN: Final = Call(
    "remove_token",
    RemoveTokenArgs,
    "operator",
    "Revoke an API token. Calls with the token then fail with `unauthenticated`, and"
    " its subscriptions end within five seconds",
    Tokens,
    http="DELETE /tokens/{name}",
    errors=("not_found",),
    group="session",
    command=RemoveToken,
)

PUT_STAFF: Final = Call(
    "put_staff",
    PutStaffArgs,
    "operator",
    "Set an account's staff rights. Empty `rights` remove it from the staff",
    Staff,
    http="PUT /staff/{user}",
    errors=("not_found", "conflict", "too_large"),
    group="session",
    command=PutStaff,
)

LIST_STAFF: Final = Call(
    "list_staff",
    NoArguments,
    "operator",
    "List the accounts that have staff rights",
    Staff,
    http="GET /staff",
    group="session",
)


LOCATE: Final = Call(
    "locate", LocateArgs, "replica", response=Location, is_read=True, group="directory"
)

ASSIGN: Final = Call(
    "assign", AssignArgs, "replica", response=ShardAssigned, group="directory"
)

ASSIGN_GUEST: Final = Call(
    "assign_guest",
    AssignGuestArgs,
    "replica",
    response=ShardAssigned,
    group="directory",
)


IDENTIFY_STAFF: Final = Call(
    "identify_staff",
    LocateArgs,
    "replica",
    response=AccountList,
    is_read=True,
    group="inventory",
)

REMOVE_STAFF: Final = Call(
    "remove_staff", IdentityArgs, "replica", group="inventory", command=RemoveStaff
)


REVOKE_RESETS: Final = Call("revoke_resets", RevokeResetsArgs, "replica", group="shard")

RESET_OPERATOR_PASSWORD: Final = Call(
    "reset_operator_password",
    NoArguments,
    "replica",
    response=NewPassword,
    group="inventory",
)

CALLS: Final = (
    CREATE_ACCOUNT,
    CREATE_GUEST,
    LOGIN,
    FIND_LOGINS,
    CHECK_PASSWORD,
    LOGOUT,
    WHOAMI,
    GET_RIGHTS,
    GET_ACCOUNT,
    CHANGE_ACCOUNT,
    CHANGE_PASSWORD,
    END_SESSIONS,
    DELETE_ACCOUNT,
    REQUEST_RESET,
    RESET_PASSWORD,
    CREATE_RESET,
    CREATE_TOKEN,
    LIST_TOKENS,
    REMOVE_TOKEN,
    PUT_STAFF,
    LIST_STAFF,
    LOCATE,
    ASSIGN,
    ASSIGN_GUEST,
    FIND_STAFF,
    IDENTIFY_STAFF,
    REMOVE_STAFF,
    REVOKE_RESETS,
    RESET_OPERATOR_PASSWORD,
)
