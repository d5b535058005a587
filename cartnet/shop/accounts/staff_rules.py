"""Who may do what: the operator everything, a program what its token says."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, Literal, NamedTuple, assert_never, get_args

from cartnet.base.limits import STAFF_MAX, TOKENS_MAX
from cartnet.shop.accounts import rules as accounts
from cartnet.shop.accounts.rules import OPERATOR
from cartnet.shop.machines import results, state
from cartnet.shop.machines.inventory_commands import CreateToken, PutStaff, RemoveToken
from cartnet.shop.machines.results import Refusal, Tokens

if TYPE_CHECKING:
    from cartnet.replication.objects.tables import Tables

Right = Literal["orders", "catalogue", "customers", "payments", "cluster"]

RIGHTS: Final[tuple[Right, ...]] = get_args(Right)

FORBIDDEN: Final = Refusal("forbidden", "You do not have the right for that.")
NAME_TAKEN: Final = Refusal(
    "conflict", "There is a token of this name: remove it first, or choose another."
)
TOO_MANY: Final = Refusal("too_large", f"There are at most {TOKENS_MAX} tokens.")
STAFF_TOO_MANY: Final = Refusal(
    "too_large", f"At most {STAFF_MAX} shoppers have rights: take some away first."
)
UNKNOWN: Final = Refusal("not_found", "There is no token of this name.")

_DAY_SECONDS: Final = 24 * 3600


class Staff(NamedTuple):
    """Who asks, and what they may do."""

    user: str
    rights: tuple[str, ...]


def find(tables: Tables, session: str | None, now: int) -> Staff | None:
    """Return whose session or token this is; ``None`` where it is nobody's."""
    if accounts.session_user(tables, session, now) == OPERATOR:
        return Staff(OPERATOR, RIGHTS)
    token = None if session is None else tables.get(state.Token, session)
    if token is None or token.ends_at <= now:
        return None
    return Staff(token.name, tuple(token.rights.split()))


def refuse(tables: Tables, session: str | None, now: int) -> Refusal | None:
    """Return what anybody is told who is not the operator."""
    if accounts.session_user(tables, session, now) == OPERATOR:
        return None
    known = find(tables, session, now) is not None
    return FORBIDDEN if known else accounts.UNAUTHENTICATED


def manage(
    tables: Tables, now: int, command: CreateToken | RemoveToken | PutStaff
) -> Tokens | results.Staff | Refusal:
    """Do what the operator decides about others."""
    match command:
        case CreateToken():
            return create_token(tables, now, command)
        case RemoveToken():
            return remove_token(tables, now, command)
        case PutStaff():
            return put(tables, command)
        case _:
            assert_never(command)


def put(tables: Tables, command: PutStaff) -> results.Staff | Refusal:
    """Give a shopper these rights and no others; without any they are no staff."""
    known = tables.get(state.StaffMember, command.user)
    if command.rights:
        if known is None and len(listing(tables).staff) >= STAFF_MAX:
            return STAFF_TOO_MANY
        rights = " ".join(command.rights)
        tables.put(state.StaffMember(command.user, rights, command.created_at))
    elif known is not None:
        tables.remove(known)
    return listing(tables)


def listing(tables: Tables) -> results.Staff:
    """Return all shoppers with rights, by name."""
    found = tables.select(state.StaffMember, "TRUE ORDER BY username")
    members = [
        results.StaffMember(each.username, tuple(each.rights.split())) for each in found
    ]
    return results.Staff(tuple(members))


def rights_of(tables: Tables, username: str, created_at: int) -> tuple[str, ...]:
    """Return what a shopper may do besides shopping.

    :param created_at: when the account was made: its name may have been another's.
    """
    found = tables.get(state.StaffMember, username)
    if found is None or found.created_at != created_at:
        return ()
    return tuple(found.rights.split())


def create_token(tables: Tables, now: int, command: CreateToken) -> Tokens | Refusal:
    """Let a program in; the same token again changes nothing."""
    if tables.get(state.Token, command.token) is None:
        for ended in tables.select(state.Token, "ends_at <= ?", now):
            tables.remove(ended)
        names = [each.name for each in tokens(tables, now).tokens]
        if command.name in names:
            return NAME_TAKEN
        if len(names) >= TOKENS_MAX:
            return TOO_MANY
        ends_at = now + command.days * _DAY_SECONDS
        rights = " ".join(command.rights)
        tables.add(state.Token(command.token, command.name, rights, now, ends_at))
    return tokens(tables, now)


def remove_token(tables: Tables, now: int, command: RemoveToken) -> Tokens | Refusal:
    """Let a program in no more."""
    found = tables.select(state.Token, "name = ?", command.name)
    if not found:
        return UNKNOWN
    tables.remove(found[0])
    return tokens(tables, now)


def tokens(tables: Tables, now: int) -> Tokens:
    """Return all that are valid at an instant of log time."""
    found = tables.select(state.Token, "ends_at > ? ORDER BY name", now)
    return Tokens(
        tuple(
            [
                results.Token(
                    each.name, tuple(each.rights.split()), each.created_at, each.ends_at
                )
                for each in found
            ]
        )
    )
