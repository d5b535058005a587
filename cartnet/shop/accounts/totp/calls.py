"""API calls for second factors, with their arguments and responses."""

from typing import Final

import msgspec

from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.accounts.calls import ClientAddress, LocateArgs, LoginCode
from cartnet.shop.accounts.results import Staff
from cartnet.shop.accounts.totp.commands import RemoveTotp, RequireTotp
from cartnet.shop.api.arguments import NoArguments
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import Flag, Password


class PasswordArgs(Arguments, frozen=True):
    """The caller's password. Only balancers may set the client's ``address``."""

    password: Password
    address: ClientAddress | None = None


class ConfirmTotpArgs(Arguments, frozen=True):
    code: LoginCode


class DisableTotpArgs(PasswordArgs, frozen=True, kw_only=True):
    code: LoginCode


class RequireTotpArgs(Arguments, frozen=True):
    required: Flag


class TotpStatus(msgspec.Struct):
    """The state of an account's second factor."""

    enabled: bool
    recovery_codes_left: int


class TotpSecret(msgspec.Struct):
    """A new secret for an authenticator app.

    :ivar secret: The secret in base32.
    :ivar uri: The secret as an ``otpauth:`` URI.
    :ivar qr_code: The rows of the URI's QR code, in which ``1`` is a dark module.
    """

    secret: str
    uri: str
    qr_code: list[str]


class RecoveryCodes(msgspec.Struct):
    """Codes that each replace the app's code once. They cannot be retrieved later."""

    recovery_codes: list[str]
    warning: str = "Scripts that log in with this password now need an API token."


class OneTimeCode(msgspec.Struct):
    """A code that replaces the second factor for one login."""

    code: str


GET_TOTP: Final = Call(
    "get_totp",
    NoArguments,
    "user",
    "Get the state of the caller's second factor",
    TotpStatus,
    http="GET /account/totp",
    group="session",
)

BEGIN_TOTP: Final = Call(
    "begin_totp",
    PasswordArgs,
    "user",
    "Create the secret of a second factor, for the operator or staff. It takes effect"
    " after `confirm_totp`",
    TotpSecret,
    http="POST /account/totp",
    errors=("conflict", "rate_limited"),
    group="session",
    audit="staff",
)

CONFIRM_TOTP: Final = Call(
    "confirm_totp",
    ConfirmTotpArgs,
    "user",
    "Turn the second factor on. This ends the account's other sessions",
    RecoveryCodes,
    http="POST /account/totp/confirm",
    errors=("conflict", "rate_limited"),
    group="session",
    audit="staff",
)

DISABLE_TOTP: Final = Call(
    "disable_totp",
    DisableTotpArgs,
    "user",
    "Turn the caller's second factor off. This ends the account's other sessions",
    http="POST /account/totp/disable",
    errors=("rate_limited",),
    group="session",
    audit="staff",
)

REQUIRE_TOTP: Final = Call(
    "require_totp",
    RequireTotpArgs,
    "operator",
    "Set whether staff need a second factor to use their rights",
    Staff,
    http="PUT /totp-requirement",
    group="session",
    command=RequireTotp,
)

REMOVE_TOTP: Final = Call(
    "remove_totp", LocateArgs, "replica", group="any", command=RemoveTotp
)

CREATE_LOGIN_CODE: Final = Call(
    "create_login_code",
    NoArguments,
    "replica",
    response=OneTimeCode,
    group="inventory",
)

CALLS: Final = (
    GET_TOTP,
    BEGIN_TOTP,
    CONFIRM_TOTP,
    DISABLE_TOTP,
    REQUIRE_TOTP,
    REMOVE_TOTP,
    CREATE_LOGIN_CODE,
)
