"""Tables for accounts, sessions, API tokens, staff and the username directory."""

from typing import Annotated

import msgspec

from cartnet.base import versions
from cartnet.replication.objects.layout import Since, stored


@stored("homes", "username")
class ShardAssignmentRow(msgspec.Struct, frozen=True, gc=False):
    """The shard that a username is assigned to."""

    username: str
    shard: str


@stored(
    "accounts",
    "username",
    indexes=(
        (
            "accounts_by_email ON accounts (LOWER(email)) WHERE email IS NOT NULL",
            Since(versions.V15),
        ),
        (
            "accounts_by_alias ON accounts (alias) WHERE alias IS NOT NULL",
            Since(versions.V15),
        ),
    ),
)
class AccountRow(msgspec.Struct, frozen=True, gc=False):
    """An account. A guest's account has a name that is not a valid login.

    :ivar creation_key: The idempotency key of the call that created it, or null.
    :ivar email: The user's email address, or null.
    :ivar common_password: 1 if the password was found to be common when it was last
        used or changed. The account's staff rights are then withheld.
    :ivar is_checked: 1 once a login has set ``common_password``. It is set only in
        groups that may have sessions from before that column.
    :ivar other_shards: The names of the other shards that may have orders of the
        account, separated by spaces, or null.
    :ivar alias: The name under which it owns those orders, or null.
    :ivar last_ticket: The number of its latest attempt to keep such an order, or 0.
    """

    username: str
    password_hash: str
    creation_key: str | None
    created_at: int
    email: Annotated[str | None, Since(5)] = None
    common_password: Annotated[int, Since(versions.V15)] = 0
    is_checked: Annotated[int, Since(versions.V15)] = 0
    other_shards: Annotated[str | None, Since(versions.V15)] = None
    alias: Annotated[str | None, Since(versions.V15)] = None
    last_ticket: Annotated[int, Since(versions.V15)] = 0


@stored(
    "look_alikes",
    "skeleton",
    indexes=("look_alike_of_user ON look_alikes (username)",),
)
class LookAlikeRow(msgspec.Struct, frozen=True, gc=False):
    """A row that stops others from registering a look-alike of a username.

    :ivar skeleton: The form shared by all usernames that look alike. An ASCII name is
        its own skeleton.
    """

    skeleton: str
    username: str


@stored("resets", "token", indexes=("resets_of_user ON resets (username, ends_at)",))
class ResetTokenRow(msgspec.Struct, frozen=True, gc=False):
    """A single-use password reset token.

    :ivar token: The token's SHA-256, in hex.
    """

    token: str
    username: str
    ends_at: int


@stored("tokens", "session", unique=("name",), kept=True)
class ApiTokenRow(msgspec.Struct, frozen=True, gc=False):
    """An API token, which may belong to an app key.

    :ivar session: The token's SHA-256, in hex.
    :ivar rights: The names of its rights, separated by spaces.
    :ivar app_key: The SHA-256 of an app's consumer key. It is null for other tokens, as
        are ``salt``, ``scope``, ``ignored`` and ``holds``.
    :ivar used_at: The wall-clock time of the last recorded use.
    :ivar refusals: The app's latest refused requests, as JSON.
    :ivar ignored: The latest parts of its requests that had no effect, as JSON.
    :ivar holds: 1 if the app may put orders on hold.
    :ivar warned: 1 if the owner has been warned that the token expires.
    :ivar title: An app's name for people, if ``name`` cannot spell it.
    """

    session: str
    name: str
    rights: str
    created_at: int
    ends_at: int
    app_key: Annotated[str | None, Since(versions.V9)] = None
    salt: Annotated[str | None, Since(versions.V9)] = None
    scope: Annotated[str | None, Since(versions.V9)] = None
    used_at: Annotated[int | None, Since(versions.V9)] = None
    refusals: Annotated[str | None, Since(versions.V9)] = None
    ignored: Annotated[str | None, Since(versions.V10)] = None
    holds: Annotated[int | None, Since(versions.V10)] = None
    warned: Annotated[int, Since(versions.V11)] = 0
    title: Annotated[str | None, Since(versions.V15)] = None


@stored("staff", "username", kept=True)
class StaffMemberRow(msgspec.Struct, frozen=True, gc=False):
    """An account that has staff rights.

    :ivar rights: The names of its rights, separated by spaces.
    :ivar created_at: The account's creation time. It prevents a later account with the
        same name from inheriting the rights.
    """

    username: str
    rights: str
    created_at: int
