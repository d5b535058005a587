"""State machine rules for staff rights and API tokens.

The operator (the shop's administrator) has all rights, unless her password is common.
"""

from typing import Final, NamedTuple, assert_never

from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts.commands import (
    CreateToken,
    PutStaff,
    RemoveStaff,
    RemoveToken,
)
from cartnet.shop.accounts.results import Staff, StaffMember, Token, Tokens
from cartnet.shop.accounts.tables import AccountRow, ApiTokenRow, StaffMemberRow
from cartnet.shop.accounts.totp import rules as totp
from cartnet.shop.machines.content_versions import OUTDATED, compute_version
from cartnet.shop.sessions.rules import UNAUTHENTICATED, session_user
from cartnet.shop.sessions.users import FORBIDDEN, OPERATOR, RIGHTS

STAFF_MAX: Final = 100
"""The most staff accounts. Adding another fails with ``too_large``."""

TOKENS_MAX: Final = 100
"""The most API tokens. Creating another fails with ``too_large``."""


NAME_TAKEN: Final = CommandRejected(
    "conflict",
    "A token with this name already exists. Remove it first, or choose another name.",
)
TOO_MANY_TOKENS: Final = CommandRejected(
    "too_large", f"There can be at most {TOKENS_MAX} API tokens. Remove one first."
)
TOO_MANY_STAFF: Final = CommandRejected(
    "too_large", f"There can be at most {STAFF_MAX} staff members. Remove one first."
)
ALREADY_STAFF: Final = CommandRejected(
    "conflict",
    "This account is already on the staff. Edit its permissions instead.",
    {"field": "user"},
)
UNKNOWN_TOKEN: Final = CommandRejected("not_found", "There is no token with this name.")

_DAY_SECONDS: Final = 24 * 3600


class Principal(NamedTuple):
    """An authenticated caller and its rights: the shop's operator or an API token."""

    user: str
    rights: tuple[str, ...]


def find(tables: Tables, session: str | None, now: int) -> Principal | None:
    """Return the operator or API token that ``session`` identifies, or ``None``."""
    if session_user(tables, session, now) == OPERATOR:
        account = tables.get(AccountRow, OPERATOR)
        is_withheld = account is not None and account.common_password
        return Principal(OPERATOR, () if is_withheld else RIGHTS)
    token = None if session is None else tables.get(ApiTokenRow, session)
    if token is None or token.ends_at <= now:
        return None
    return Principal(token.name, tuple(token.rights.split()))


def reject_unless_operator(
    tables: Tables, session: str | None, now: int
) -> CommandRejected | None:
    """Return ``None`` if a session has the operator's rights, or else the rejection."""
    caller = find(tables, session, now)
    if caller is None:
        return UNAUTHENTICATED
    is_operator = session_user(tables, session, now) == OPERATOR
    return None if is_operator and caller.rights else FORBIDDEN


def apply_staff_command(
    tables: Tables, now: int, command: CreateToken | RemoveToken | PutStaff
) -> Tokens | Staff | CommandRejected:
    """Apply a command by which the shop's operator manages API tokens or staff."""
    match command:
        case CreateToken():
            return create_token(tables, now, command)
        case RemoveToken():
            return remove_token(tables, now, command)
        case PutStaff():
            return put_staff(tables, command)
        case _:
            assert_never(command)


def put_staff(tables: Tables, command: PutStaff) -> Staff | CommandRejected:
    """Replace a user's staff rights. With no rights left, the user leaves the staff."""
    held = rights_of(tables, command.user, command.created_at)
    if command.if_absent and held and {*held} != {*command.rights}:
        return ALREADY_STAFF
    known = tables.get(StaffMemberRow, command.user)
    if _is_outdated(command, known):
        return OUTDATED
    if command.rights:
        if known is None and len(list_staff(tables).staff) >= STAFF_MAX:
            return TOO_MANY_STAFF
        rights = " ".join(command.rights)
        tables.put(StaffMemberRow(command.user, rights, command.created_at))
    elif known is not None:
        tables.remove(known)
    return list_staff(tables)


def _is_outdated(command: PutStaff, row: StaffMemberRow | None) -> bool:
    stored = _to_member(row) if row else StaffMember(command.user, ())
    is_repeat = {*stored.rights} == {*command.rights}
    return not is_repeat and command.expected_version not in (None, stored.version)


def remove_staff(tables: Tables, command: RemoveStaff) -> Staff:
    """Remove an account's staff rights.

    Nothing changes if the rights belong to a later account with the same name.
    """
    row = tables.get(StaffMemberRow, command.user)
    if row is not None and row.created_at == command.created_at:
        tables.remove(row)
    return list_staff(tables)


def list_staff(tables: Tables) -> Staff:
    """Return all staff members, ordered by username."""
    rows = tables.select(StaffMemberRow, "TRUE ORDER BY username")
    return Staff(tuple(map(_to_member, rows)), totp.is_required(tables))


def _to_member(row: StaffMemberRow) -> StaffMember:
    rights = tuple(row.rights.split())
    return StaffMember(row.username, rights, compute_version(*sorted(rights)))


def rights_of(tables: Tables, username: str, created_at: int) -> tuple[str, ...]:
    """Return the staff rights of an account.

    :param created_at: when the account was created. This stops a new account from
        inheriting the rights of a deleted one with the same name.
    """
    row = tables.get(StaffMemberRow, username)
    if row is None or row.created_at != created_at:
        return ()
    return tuple(row.rights.split())


def create_token(
    tables: Tables, now: int, command: CreateToken
) -> Tokens | CommandRejected:
    """Create an API token. Repeating the command changes nothing."""
    ends_at = now + command.days * _DAY_SECONDS
    rights = " ".join(command.rights)
    row = ApiTokenRow(command.token, command.name, rights, now, ends_at)
    return add_token(tables, row) or list_tokens(tables, now)


def add_token(tables: Tables, row: ApiTokenRow) -> CommandRejected | None:
    """Store a new token, unless it exists. Tokens and app keys share their names."""
    if tables.get(ApiTokenRow, row.session) is None:
        for expired in tables.select(ApiTokenRow, "ends_at <= ?", row.created_at):
            tables.remove(expired)
        valid = tables.select(ApiTokenRow, "ends_at > ?", row.created_at)
        if any(each.name == row.name for each in valid):
            return NAME_TAKEN
        if len(valid) >= TOKENS_MAX:
            return TOO_MANY_TOKENS
        tables.add(row)
    return None


def remove_token(
    tables: Tables, now: int, command: RemoveToken
) -> Tokens | CommandRejected:
    """Revoke an API token."""
    rows = tables.select(ApiTokenRow, "name = ?", command.name)
    if not rows:
        return UNKNOWN_TOKEN
    tables.remove(rows[0])
    return list_tokens(tables, now)


def list_tokens(tables: Tables, now: int) -> Tokens:
    """Return the API tokens that are valid at ``now``, except those of apps."""
    rows = tables.select(ApiTokenRow, "ends_at > ? ORDER BY name", now)
    return Tokens(tuple(_describe(each) for each in rows if each.app_key is None))


def _describe(row: ApiTokenRow) -> Token:
    times = row.created_at, row.ends_at, row.used_at
    return Token(row.name, tuple(row.rights.split()), *times, bool(row.warned))
