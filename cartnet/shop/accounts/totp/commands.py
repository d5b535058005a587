"""Log commands for second factors."""

from typing import Annotated

import msgspec

from cartnet.base import versions
from cartnet.replication.objects.commands import Command
from cartnet.replication.objects.layout import Since
from cartnet.shop.machines.commands import KeyedCommand
from cartnet.shop.machines.locks import Lock


class CodeAttempt(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A code that a user has entered.

    :ivar id: Stays the same if the request is resent, as after a failover.
    :ivar wall_time: The leader's Unix time. The replicated clock cannot be used for
        codes, because it stays ahead once a wrong clock has advanced it.
    """

    id: str
    code_hash: str
    wall_time: int


class FactorCommand(Command, frozen=True):
    """Base class of the commands that change one account's second factor."""

    locks = (Lock.NAMED_ACCOUNT,)

    username: str


class BeginTotp(FactorCommand, frozen=True, tag="begin_totp"):
    """Store a secret, which has no effect until it is confirmed."""

    session: str
    secret: str


class ConfirmTotp(FactorCommand, frozen=True, tag="confirm_totp"):
    """Turn a factor on, and end the account's sessions except ``session``."""

    session: str
    code: CodeAttempt
    recovery_hashes: tuple[str, ...]


class DisableTotp(FactorCommand, frozen=True, tag="disable_totp"):
    """Remove a factor if its user has entered a correct code.

    :ivar session: If it is set, the account's other sessions end.
    """

    code: CodeAttempt
    session: Annotated[str | None, Since(versions.V10)] = None


class RemoveTotp(FactorCommand, frozen=True, tag="remove_totp"):
    """Remove a lost factor, and end the account's sessions."""


class CreateLoginCode(FactorCommand, frozen=True, tag="create_login_code"):
    """Store a short-lived code with which a command on the server logs in."""

    code_hash: str


class RequireTotp(KeyedCommand, frozen=True, tag="require_totp"):
    """Set whether staff need a second factor to use their rights."""

    call = "require_totp"
    locks = (Lock.OPERATOR_ACCOUNT,)

    required: bool
