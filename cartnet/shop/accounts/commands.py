"""Log commands for accounts, sessions, API tokens and staff."""

from typing import Annotated

from cartnet.base import versions
from cartnet.replication.objects.commands import Command
from cartnet.replication.objects.layout import Since
from cartnet.shop.accounts.totp.commands import CodeAttempt
from cartnet.shop.machines.commands import KeyedCommand, StaffCommand
from cartnet.shop.machines.locks import Lock


class AssignShard(Command, frozen=True, tag="assign_shard"):
    """Assign ``username`` to ``shard``, unless it already has a shard.

    If the shard is not open when the command is applied, the username is assigned to an
    open shard instead.

    :ivar preferred: Whether the user has orders on that shard; since format version 7.
    """

    locks = ()  # If two commands insert the same row, one retries and finds it.

    username: str
    shard: str
    preferred: bool = False


class ReassignShard(AssignShard, frozen=True, tag="reassign_shard"):
    """Act like :class:`AssignShard`, but also move a username whose shard is lost."""

    locks = None  # type: ignore[assignment]


class CreateAccount(Command, frozen=True, tag="create_account"):
    """Create an account. If the name is taken, return the existing account instead.

    The idempotency key ``key`` is stored in the account's row, not in the table of
    keys. With it, a retried call can tell that its own first attempt created the
    account.

    :ivar skeleton: The form shared by all usernames that look like this one; null if
        that is the username itself.
    :ivar guest_session: The session of a guest whose orders join the new account, if
        they have its email address; since format version 7.
    :ivar epoch: The shard's epoch (see the shard map) at the time when the directory
        last confirmed that the username is assigned to this shard. The command is
        rejected if the shard's epoch has grown since then. This field was added in
        format version 8.
    """

    locks = (Lock.NAMED_ACCOUNT, Lock.GUEST_ACCOUNT, Lock.GUEST_ORDERS)

    username: str
    password_hash: str
    key: str | None
    email: str | None = None
    skeleton: str | None = None
    guest_session: str | None = None
    epoch: int = 0


class CreateGuest(Command, frozen=True, tag="open_guest"):
    """Create a guest account, which has no password, and open its only session.

    :ivar is_fresh: Whether the name and the session are random, and are proposed only
        this once. A replica then applies the command without reading its database.
    """

    locks = (Lock.NAMED_ACCOUNT,)

    username: str
    session: str
    is_fresh: Annotated[bool, Since(versions.V11)] = False


class SetPassword(Command, frozen=True, tag="set_password"):
    """Change an account's password and end its sessions.

    The command is rejected unless the field ``was`` holds the account's current
    password hash, or the field ``reset`` holds the hash of a valid reset token for the
    account.

    :ivar session: A session to keep open.
    :ivar is_common: Whether the new password is common. A reset leaves this to the next
        login, because it keeps no session open.
    """

    locks = (Lock.NAMED_ACCOUNT,)

    username: str
    password_hash: str
    was: str | None = None
    reset: str | None = None
    session: str | None = None
    is_common: Annotated[bool, Since(versions.V15)] = False


class CreateResetToken(Command, frozen=True, tag="allow_reset"):
    """Store a password reset token for an account. ``token`` is its SHA-256."""

    locks = (Lock.NAMED_ACCOUNT,)

    username: str
    token: str


class RevokeResets(Command, frozen=True, tag="revoke_resets"):
    """Invalidate all password reset links of an account."""

    locks = (Lock.NAMED_ACCOUNT,)

    username: str


class ChangeAccount(Command, frozen=True, tag="change_account"):
    """Set an account's email address, or remove it if ``email`` is null.

    :ivar replaces: The address that the account must still have, or "" for none. If it
        is null, the account may have any.
    """

    locks = (Lock.NAMED_ACCOUNT,)

    username: str
    email: str | None
    replaces: Annotated[str | None, Since(versions.V15)] = None


class EndSessions(Command, frozen=True, tag="end_sessions"):
    """End all sessions of an account."""

    locks = (Lock.NAMED_ACCOUNT,)

    username: str


class RemoveLoginChanges(Command, frozen=True, tag="remove_login_changes"):
    """Dequeue the changes of logins with these usernames and log indexes."""

    locks = ()

    changes: tuple[tuple[str, int], ...]


class DeleteAccount(Command, frozen=True, tag="delete_account"):
    """Delete an account and anonymise its orders, one batch of orders per command.

    :ivar fenced_ticket: The account's last ticket that its other shards refuse, now
        that they have erased its orders.
    """

    locks = (Lock.NAMED_ACCOUNT, Lock.NAMED_ORDERS)

    username: str
    fenced_ticket: Annotated[int, Since(versions.V15)] = 0


class OpenSession(Command, frozen=True, tag="open_session"):
    """Open a session. The leader has verified the password against ``password_hash``.

    The command is rejected if the account's password hash has changed since then.

    :ivar session: The SHA-256 of the session token, in hex.
    :ivar renewed: A stronger hash of the same password, which replaces the stored one;
        since format version 5.
    :ivar seconds: The idle timeout of the session; since format version 6.
    :ivar code: The code that the user entered, for an account with a second factor.
    :ivar is_common: Whether the password is common.
    :ivar is_first_check: Whether to record that the password has now been checked.
    """

    locks = (Lock.NAMED_ACCOUNT,)

    username: str
    password_hash: str
    session: str
    renewed: str | None = None
    seconds: int | None = None
    code: Annotated[CodeAttempt | None, Since(versions.V9)] = None
    is_common: Annotated[bool, Since(versions.V15)] = False
    is_first_check: Annotated[bool, Since(versions.V15)] = False


class CloseSession(Command, frozen=True, tag="close_session"):
    """End a session. An unknown session is rejected with ``unauthenticated``."""

    locks = (Lock.SESSION_ACCOUNT,)

    session: str


class SetOperatorPassword(Command, frozen=True, tag="set_operator_password"):
    """Create the shop operator's account.

    If the account exists, its password is changed only if ``replace`` is set.
    """

    locks = (Lock.OPERATOR_ACCOUNT,)

    password_hash: str
    replace: bool = False


class CreateToken(KeyedCommand, frozen=True, tag="create_token"):
    """Create an API token. ``token`` is its SHA-256, in hex."""

    call = "create_token"
    locks = (Lock.OPERATOR_ACCOUNT,)

    name: str
    rights: tuple[str, ...]
    days: int
    token: str


class RemoveToken(KeyedCommand, frozen=True, tag="remove_token"):
    """Revoke an API token."""

    call = "remove_token"
    locks = (Lock.OPERATOR_ACCOUNT,)

    name: str


class PutStaff(StaffCommand, frozen=True, tag="put_staff"):
    """Set the staff rights of an account. Empty ``rights`` remove it from the staff.

    :ivar created_at: The account's creation time. It prevents a later account with the
        same name from inheriting the rights.
    :ivar if_absent: Whether to reject the command if the account has other rights. The
        same rights are accepted, so that the command can be repeated.
    :ivar expected_version: The version that any other rights must have.
    """

    call = "put_staff"
    key_fields = ("user", "rights")
    locks = (Lock.OPERATOR_ACCOUNT,)

    user: str
    rights: tuple[str, ...]
    created_at: int = 0
    if_absent: Annotated[bool | None, Since(versions.V15)] = None
    expected_version: Annotated[int | None, Since(versions.V15)] = None


class RemoveStaff(Command, frozen=True, tag="remove_staff"):
    """Remove the staff rights of an account whose shard is lost.

    This happens before the account's username is registered again.

    :ivar created_at: The account's creation time. A later account with the same name
        keeps its rights.
    """

    locks = None

    user: str
    created_at: int
