"""Authenticates an admin connection, and runs and logs its commands."""

import enum
import hmac
from dataclasses import dataclass
from typing import Final

from twisted.internet.defer import Deferred
from twisted.internet.defer import TimeoutError as DeferredTimeoutError
from twisted.internet.interfaces import IReactorTime
from twisted.logger import Logger

from cartnet.base.errors import OUTCOME_UNKNOWN, ApiError
from cartnet.base.escapes import one_line
from cartnet.base.limits import ADMIN_COMMAND_SECONDS_MAX
from cartnet.base.logs.audit import AuditRecord
from cartnet.base.logs.rate_limit import LogRateLimit
from cartnet.ops.admin.commands import AdminCommandRunner, is_write_command, usage_error
from cartnet.ops.admin.lines import printable
from cartnet.ops.admin.replies import AdminReply, reply_text
from cartnet.replication.cluster.address import is_loopback
from cartnet.shop.api.admin_commands import ADMIN_COMMANDS

ADMIN_FAILURES_BEFORE_DELAY: Final = 5
"""The number of wrong admin passwords after which a host's logins are rate-limited."""

ADMIN_FAILURE_SECONDS: Final = 10.0
"""The time that a host must wait between admin logins once it has sent too many wrong
passwords.
"""

ADMIN_FAILURE_HOSTS_MAX: Final = 1_000
"""The most hosts whose wrong admin passwords are tracked. The oldest are evicted first.
"""


class ConnectionAction(enum.Enum):
    """The action to take on the connection after a reply."""

    STAY = enum.auto()
    CLOSE = enum.auto()
    EXIT = enum.auto()
    """Close the connection and stop the process."""


@dataclass(frozen=True)
class EncodedReply:
    """An encoded reply, and what to do with the connection after sending it.

    ``text`` holds newline-terminated lines. It is empty in reply to an empty line.
    """

    text: str
    after: ConnectionAction = ConnectionAction.STAY


class PasswordLock:
    """Checks the admin password, and rate-limits wrong guesses per host."""

    def __init__(self, clock: IReactorTime, password: str | None) -> None:
        self._clock = clock
        self._password = password
        self._failures: dict[str, tuple[int, float]] = {}

    @property
    def is_required(self) -> bool:
        return self._password is not None

    def check(self, host: str, typed: str) -> None:
        """Check a password that was sent from ``host``.

        :raises ApiError: ``unauthenticated`` if it is wrong, or ``rate_limited`` after
            too many wrong passwords from this host.
        """
        if self._password is None:
            return
        now = self._clock.seconds()
        count, last = self._failures.pop(host, (0, now))
        wait_seconds = last + ADMIN_FAILURE_SECONDS - now
        if count >= ADMIN_FAILURES_BEFORE_DELAY and wait_seconds > 0:
            self._failures[host] = count, last
            raise ApiError(
                "rate_limited",
                f"too many wrong passwords: try again in {wait_seconds:.0f} s",
                {"retry_after": round(wait_seconds)},
            )
        if hmac.compare_digest(typed.encode(), self._password.encode()):
            return
        self._failures[host] = count + 1, now
        if len(self._failures) > ADMIN_FAILURE_HOSTS_MAX:
            del self._failures[next(iter(self._failures))]
        raise ApiError("unauthenticated", "wrong password")


class AdminSession:
    """The login state of one admin connection. Runs its commands in order."""

    def __init__(
        self,
        clock: IReactorTime,
        commands: AdminCommandRunner,
        lock: PasswordLock,
        cluster_name: str,
        peer: str,
        host: str | None,
        logger: Logger,
        log_limit: LogRateLimit,
    ) -> None:
        """Create the session of one connection.

        :param peer: the client's address, for the log.
        :param host: the client's host, or None for a UNIX socket.
        :param log_limit: limits log lines about commands that changed nothing.
        """
        self._clock = clock
        self._commands = commands
        self._lock = lock
        self._cluster_name = cluster_name
        self._peer = peer
        self._host = host or ""
        self._is_local = host is None or is_loopback(host)
        self._logger = logger
        self._log_limit = log_limit
        self._is_authenticated = not lock.is_required

    async def handle_line(self, line: bytes) -> EncodedReply:
        """Run the command in ``line``. Any input produces exactly one reply."""
        typed = printable(line.decode("utf-8", "replace"))
        words = typed.split()
        as_json = words[:1] == ["json"]
        if as_json:
            words = words[1:]
        elif not words:
            return EncodedReply("")
        if words[:1] == ["password"]:
            # A password may contain spaces, so take the whole rest of the line.
            secret = typed.partition("password")[2].strip()
            words = ["password", secret] if secret else ["password"]
        after = ConnectionAction.STAY
        try:
            reply, after = await self._run_with_timeout(words)
            outcome, must_log = (
                "ok",
                is_write_command(words) or self._has_logged_in(words),
            )
            text = reply_text(reply, as_json)
        except ApiError as error:
            outcome, must_log = error.code, error.code in OUTCOME_UNKNOWN
            if _is_command(words):
                outcome += f": {error.message}"
            text = reply_text(error, as_json)
        if must_log or self._log_limit.allow():
            actor, code = (
                "(admin)" if self._is_authenticated else None,
                outcome.partition(":")[0],
            )
            self._logger.info(
                "admin {who}: {command}: {outcome}",
                who=self._peer,
                command=_audit_text(words),
                outcome=one_line(outcome),
                audit=AuditRecord(actor, self._host or None, _audit_text(words), code),
            )
        return EncodedReply(text, after)

    def _has_logged_in(self, words: list[str]) -> bool:
        return self._lock.is_required and words[0] == "password"

    async def _run_with_timeout(
        self, words: list[str]
    ) -> tuple[AdminReply, ConnectionAction]:
        pending = Deferred.fromCoroutine(self._run(words))
        pending.addTimeout(ADMIN_COMMAND_SECONDS_MAX, self._clock)
        try:
            return await pending
        except DeferredTimeoutError:
            raise ApiError(
                "timeout", "the command timed out: it may or may not have taken effect"
            ) from None
        except ApiError:
            raise
        except Exception:
            self._logger.failure("admin {who}: a command failed", who=self._peer)
            raise ApiError(
                "internal", "the command failed with an internal error: see the log"
            ) from None

    async def _run(self, words: list[str]) -> tuple[AdminReply, ConnectionAction]:
        match words:
            case ["quit"]:
                return AdminReply(("bye",), "bye"), ConnectionAction.CLOSE
            case ["password", typed]:
                self._lock.check(self._host, typed)
                self._is_authenticated = True
                return AdminReply(("ok",), "ok"), ConnectionAction.STAY
            case []:
                raise usage_error("json")
            case [verb, *_] if not self._is_authenticated and verb != "help":
                raise ApiError("unauthenticated", "password required")
            case ["exit", *confirmation]:
                return self._exit(confirmation), ConnectionAction.EXIT
            case _:
                return await self._commands.run(words), ConnectionAction.STAY

    def _exit(self, confirmation: list[str]) -> AdminReply:
        if confirmation not in ([], [self._cluster_name]):
            raise usage_error("exit")
        if not confirmation and not self._is_local:
            raise ApiError(
                "bad_request",
                "this stops all replicas of this process; to confirm, type: "
                f"exit {self._cluster_name}",
            )
        return AdminReply(("stopping",), "stopping")


def _is_command(words: list[str]) -> bool:
    """Return whether the first word is a command.

    Anything else might be a password typed by mistake, and must not be logged.
    """
    return not words or words[0] in ADMIN_COMMANDS


def _audit_text(words: list[str]) -> str:
    """Return the command's text for the audit log, without any password."""
    if words[:1] == ["password"]:
        return "password (not logged)"
    if not _is_command(words):
        return "unknown command (not logged)"
    return one_line(" ".join(words), 200)
