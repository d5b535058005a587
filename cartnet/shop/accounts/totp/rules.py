"""State machine rules that check codes and limit guesses.

Changing the password ends the wait after wrong codes, but resetting it does not.
"""

from typing import Final

import msgspec
from msgspec.structs import replace

from cartnet.base.errors import Code
from cartnet.replication.objects import group
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts.totp.codes import find_step
from cartnet.shop.accounts.totp.commands import CodeAttempt
from cartnet.shop.accounts.totp.tables import FactorRow, OneTimeCodeRow, RequirementRow
from cartnet.shop.machines import old_rules, owner_notices
from cartnet.shop.sessions.users import is_guest

FAILURES_BEFORE_NOTICE: Final = 3
FAILURES_BEFORE_DELAY: Final = 5
FIRST_DELAY_SECONDS: Final = 30

CODE_DELAY_SECONDS_MAX: Final = 86_400
"""The longest wait after wrong codes of a second factor."""

_MESSAGES: Final = {
    "code_required": "This account has a second factor. Enter the code from your"
    " authenticator app, or a recovery code. Scripts need an API token.",
    "code_wrong": "The code is wrong or was already used. Enter the current code from"
    " your app, or an unused recovery code if you have one.",
    "code_used": "This code has already been used. Wait for the next one.",
}


class CodeRefused(msgspec.Struct, frozen=True):
    """The result of a refused code. Unlike a rejection, it may have changed a row."""

    reason: str

    def to_rejection(self, code: Code) -> CommandRejected:
        return CommandRejected(code, _MESSAGES[self.reason], {"reason": self.reason})


def find(tables: Tables, username: str) -> FactorRow | None:
    """Return an account's factor, even if it is not confirmed yet."""
    if is_guest(username) or not _is_available(tables):
        return None
    return tables.get(FactorRow, username)


def is_enabled(tables: Tables, username: str) -> bool:
    """Return whether an account needs a code to log in."""
    factor = find(tables, username)
    return factor is not None and factor.last_step is not None


def is_required(tables: Tables) -> bool:
    """Return whether staff need a second factor. Only the inventory group knows."""
    return _is_available(tables) and tables.get(RequirementRow, 1) is not None


def _is_available(tables: Tables) -> bool:
    return old_rules.SECOND_FACTORS.is_available(group.version(tables))


def _has_guards(tables: Tables) -> bool:
    return old_rules.FACTOR_GUARDS.is_available(group.version(tables))


def check_login(
    tables: Tables, now: int, username: str, code: CodeAttempt | None
) -> CodeRefused | CommandRejected | None:
    """Use up a code if the account needs one. Return None if the user may proceed."""
    factor = find(tables, username)
    if factor is None or factor.last_step is None:
        return None
    if code is None:
        return CodeRefused("code_required")
    return use_code(tables, now, factor, code)


def use_code(
    tables: Tables, now: int, factor: FactorRow, code: CodeAttempt
) -> CodeRefused | CommandRejected | None:
    """Use up a correct code and return None, or else return the refusal."""
    if code.id == factor.attempt:
        return None
    # One-time codes are too long to guess, so they work during a delay. A thief who has
    # the password therefore cannot lock the user out.
    row = tables.get(OneTimeCodeRow, code.code_hash)
    if row and row.username == factor.username and now <= (row.ends_at or now):
        tables.remove(row)
        # A command that runs regularly must not keep giving a thief new guesses.
        failures = 0 if row.ends_at is None else factor.failures
        tables.put(replace(factor, attempt=code.id, failures=failures))
        return None
    if (wait := _seconds_to_wait(factor, code.wall_time)) > 0:
        return CommandRejected(
            "rate_limited",
            "There were too many wrong codes. Try again later, or use a recovery code.",
            {"retry_after": wait, "reason": "code_delayed"},
        )
    step = find_step(factor.secret, code.code_hash, code.wall_time)
    if step is None:
        failures = factor.failures + 1
        tables.put(replace(factor, failures=failures, failed_at=code.wall_time))
        is_on = factor.last_step is not None
        if is_on and failures == FAILURES_BEFORE_NOTICE and _has_guards(tables):
            key, details = f"{now} {factor.username}", {"name": factor.username}
            owner_notices.queue(tables, now, "wrong_codes", key, details)
        return CodeRefused("code_wrong")
    if factor.last_step is not None and step <= factor.last_step:
        return CodeRefused("code_used")
    tables.put(replace(factor, last_step=step, attempt=code.id, failures=0))
    return None


def _seconds_to_wait(factor: FactorRow, wall_time: int) -> int:
    doublings = factor.failures - FAILURES_BEFORE_DELAY
    if doublings < 0:
        return 0
    delay = min(FIRST_DELAY_SECONDS << doublings, CODE_DELAY_SECONDS_MAX)
    # A failure that was recorded while the clock was far ahead causes no delay.
    return delay - abs(wall_time - factor.failed_at)


def forget_failures(tables: Tables, username: str) -> None:
    """Reset an account's count of wrong codes, which ends its wait."""
    if (factor := find(tables, username)) is not None and _has_guards(tables):
        tables.put(replace(factor, failures=0))


def erase(tables: Tables, username: str) -> None:
    """Remove an account's factor and one-time codes, if it has any."""
    if (factor := find(tables, username)) is not None:
        tables.remove(factor)
        for row in tables.select(OneTimeCodeRow, "username = ?", username):
            tables.remove(row)
