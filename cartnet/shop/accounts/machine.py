"""The account tables and commands of each group's state machine."""

from typing import Final, assert_never

from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts import (
    directory,
    login_changes,
    rules,
    shard_rules,
    staff_rules,
)
from cartnet.shop.accounts.access_notices import (
    watch_password,
    watch_staff,
    watch_token,
)
from cartnet.shop.accounts.commands import (
    AssignShard,
    CloseSession,
    CreateToken,
    EndSessions,
    OpenSession,
    PutStaff,
    ReassignShard,
    RemoveStaff,
    RemoveToken,
    SetOperatorPassword,
    SetPassword,
)
from cartnet.shop.accounts.tables import (
    AccountRow,
    ApiTokenRow,
    LookAlikeRow,
    ResetTokenRow,
    ShardAssignmentRow,
    StaffMemberRow,
)
from cartnet.shop.machines.machine import Part
from cartnet.shop.machines.results import NoResult
from cartnet.shop.machines.revocations import RevocationRow


def _assign(
    tables: Tables, index: int, now: int, command: AssignShard | ReassignShard
) -> CommandResult:
    return directory.assign(tables, index, command)


def _apply_in_shard(
    tables: Tables, index: int, now: int, command: shard_rules.AccountCommand
) -> CommandResult:
    return shard_rules.apply_account_command(tables, index, now, command)


def _set_operator_password(
    tables: Tables, index: int, now: int, command: SetOperatorPassword
) -> CommandResult:
    with watch_password(tables, index, now, "reset"):
        return rules.set_operator_password(
            tables, now, command.password_hash, replaced=command.replace
        )


def _apply_for_operator(
    tables: Tables,
    index: int,
    now: int,
    command: OpenSession | CloseSession | SetPassword | EndSessions,
) -> CommandResult:
    match command:
        case OpenSession():
            return rules.open_session(tables, index, now, command)
        case CloseSession():
            return rules.close_session(tables, now, command.session)
        case SetPassword():
            with watch_password(tables, index, now, "changed"):
                return rules.set_password(tables, now, command)
        case EndSessions():
            rules.end_sessions(tables, command.username)
            return NoResult()
        case _:
            assert_never(command)


def _manage_staff(
    tables: Tables, index: int, now: int, command: CreateToken | RemoveToken | PutStaff
) -> CommandResult:
    if rejection := staff_rules.reject_unless_operator(tables, command.session, now):
        return rejection
    if isinstance(command, PutStaff):
        watch = watch_staff(tables, index, now, command.user)
    else:
        watch = watch_token(tables, index, now, command.name)
    with watch:
        return staff_rules.apply_staff_command(tables, now, command)


def _remove_staff(
    tables: Tables, index: int, now: int, command: RemoveStaff
) -> CommandResult:
    with watch_staff(tables, index, now, command.user):
        return staff_rules.remove_staff(tables, command)


DIRECTORY: Final = Part((ShardAssignmentRow,), (_assign,))

# The package ``customers`` applies CreateAccount and DeleteAccount.
SHARD: Final = Part(
    (
        AccountRow,
        LookAlikeRow,
        ResetTokenRow,
        login_changes.LoginChangeRow,
        RevocationRow,
    ),
    (_apply_in_shard, login_changes.remove),
)

INVENTORY: Final = Part(
    (AccountRow, ApiTokenRow, StaffMemberRow, RevocationRow),
    rules=(_apply_for_operator, _manage_staff, _remove_staff),
    opening_rules=(_set_operator_password,),
)
