"""Results and API responses for accounts, sessions, API tokens and staff."""

import msgspec

from cartnet.shop.sessions.users import AccountIdentity


class ShardAssigned(msgspec.Struct, frozen=True, omit_defaults=True):
    """The shard that a username is assigned to.

    :ivar epoch: The shard's epoch, a counter in the shard map that grows when a
        username moves away from the shard. The assignment is valid at least until the
        epoch changes.
    """

    shard: str
    epoch: int = 0


class Location(msgspec.Struct, frozen=True, omit_defaults=True):
    """Like :class:`ShardAssigned`, but ``shard`` is null for an unknown username."""

    shard: str | None
    epoch: int = 0


class AccountList(msgspec.Struct, frozen=True):
    """Accounts, sorted by name."""

    accounts: list[AccountIdentity]


class UsernameList(msgspec.Struct, frozen=True):
    """Usernames, sorted."""

    usernames: list[str]


class FoundLogin(msgspec.Struct, frozen=True, order=True):
    """An account with a given email address. The likeliest one sorts first."""

    has_never_bought: bool
    created_at: int
    user: str


class FoundLogins(msgspec.Struct, frozen=True):
    """A shard's likeliest accounts for a login with an email address.

    :ivar is_username: Whether an account has the address as its username.
    """

    accounts: tuple[FoundLogin, ...]
    is_username: bool = False


class AccountCreated(msgspec.Struct, frozen=True):
    """The account was created, or the operator's password was replaced."""

    user: str


class AccountExists(msgspec.Struct, frozen=True):
    """The result of creating an account whose username is already taken.

    If the idempotency key and the password both match, the call is a retry by the
    account's creator.

    :ivar same_key: Whether the account was created with this command's idempotency key.
    """

    user: str
    password_hash: str
    same_key: bool


class SessionOpened(msgspec.Struct, frozen=True):
    """The session was opened."""

    user: str


class SessionClosed(msgspec.Struct, frozen=True):
    """The session was closed."""


class AccountDeleted(msgspec.Struct, frozen=True):
    """One step of an account's deletion was applied.

    :ivar done: False if data remains and the command must be repeated.
    """

    done: bool


class Token(msgspec.Struct, frozen=True, omit_defaults=True):
    """An API token's name, rights and lifetime, without the secret.

    :ivar ends_at: The time at which it expires.
    :ivar used_at: Its last use, to within an hour, if one was recorded.
    :ivar expiring: Whether the owner has been warned that it expires soon.
    """

    name: str
    rights: tuple[str, ...]
    created_at: int
    ends_at: int
    used_at: int | None = None
    expiring: bool = False


class Tokens(msgspec.Struct, frozen=True):
    """All valid API tokens, sorted by name."""

    tokens: tuple[Token, ...]


class StaffMember(msgspec.Struct, frozen=True):
    """An account that has staff rights.

    :ivar version: A number that changes with the rights.
    """

    user: str
    rights: tuple[str, ...]
    version: int = 0


class Staff(msgspec.Struct, frozen=True, omit_defaults=True):
    """All staff members, sorted by name, and whether they need a second factor."""

    staff: tuple[StaffMember, ...]
    totp_required: bool = False


class NewToken(msgspec.Struct):
    """A new API token. The secret cannot be retrieved later."""

    name: str
    token: str
    rights: tuple[str, ...]


class Account(msgspec.Struct):
    """The new account and the shard that holds it."""

    user: str
    shard: str


class Session(msgspec.Struct, omit_defaults=True):
    """A session token for ``Authorization: Bearer``. Browsers use the cookie.

    :ivar common_password: Whether the login's password is easy to guess.
    """

    session: str
    user: str
    common_password: bool = False


class GuestSession(msgspec.Struct):
    """The session of a customer without an account."""

    session: str
    user: str


class MyRights(msgspec.Struct, omit_defaults=True):
    """The caller's staff rights.

    :ivar withheld: The rights that the caller gets by setting up a second factor, or by
        changing a common password.
    :ivar common_password: Whether the caller must change the password to get them.
    """

    rights: tuple[str, ...]
    withheld: tuple[str, ...] = ()
    common_password: bool = False


class ResetLink(msgspec.Struct):
    """A single-use password reset link.

    :ivar url: Null if the shop's URL is not configured.
    """

    user: str
    token: str
    url: str | None


class NewPassword(msgspec.Struct):
    """The operator's generated password, or null if the configured one was restored."""

    password: str | None
