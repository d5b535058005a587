"""Authenticates an admin connection, and runs and logs its commands."""

from __future__ import annotations

import enum
import hmac
from dataclasses import dataclass
from typing import TYPE_CHECKING

from twisted.internet.defer import Deferred
from twisted.internet.defer import TimeoutError as DeferredTimeoutError

from cartnet.base.errors import OUTCOME_UNKNOWN, Refused
from cartnet.base.limits import (
    ADMIN_COMMAND_SECONDS_MAX,
    ADMIN_FAILURE_HOSTS_MAX,
    ADMIN_FAILURE_SECONDS,
    ADMIN_FAILURES_FREE,
)
from cartnet.base.logs.audit import Act
from cartnet.base.quoting import one_line
from cartnet.ops.admin.commands import Commands, changes, misuse
from cartnet.ops.admin.lines import printable
from cartnet.ops.admin.replies import Reply, reply_text
from cartnet.replication.cluster.address import is_loopback
from cartnet.shop.api.admin_commands import VERBS

if TYPE_CHECKING:
    from twisted.internet.interfaces import IReactorTime
    from twisted.logger import Logger

    from cartnet.base.logs.rate_limit import Ration


class After(enum.Enum):
    """What happens to the connection after a reply."""

    STAY = enum.auto()
    CLOSE = enum.auto()
    EXIT = enum.auto()
    """Close the connection and stop the process."""


@dataclass(frozen=True)
class Said:
    """An encoded reply, and what to do with the connection after sending it.

    ``text`` holds newline-terminated lines. It is empty in reply to an empty line.
    """

    text: str
    after: After = After.STAY


class PasswordLock:
    """Checks the admin password, and rate-limits wrong guesses per host."""

    def __init__(self, clock: IReactorTime, password: str | None) -> None:
        self._clock = clock
        self._password = password
        self._failures: dict[str, tuple[int, float]] = {}

    @property
    def closed(self) -> bool:
        """Whether a password is required."""
        return self._password is not None

    def check(self, host: str, typed: str) -> None:
        """Check a password that was sent from ``host``.

        :raises Refused: ``unauthenticated`` if it is wrong, or ``rate_limited`` after
            too many wrong passwords from this host.
        """
        if self._password is None:
            return
        now = self._clock.seconds()
        count, last = self._failures.pop(host, (0, now))
        left = last + ADMIN_FAILURE_SECONDS - now
        if count >= ADMIN_FAILURES_FREE and left > 0:
            self._failures[host] = count, last
            raise Refused(
                "rate_limited",
                f"too many wrong passwords: try again in {left:.0f} s",
                {"retry_after": round(left)},
            )
        if hmac.compare_digest(typed.encode(), self._password.encode()):
            return
        self._failures[host] = count + 1, now
        if len(self._failures) > ADMIN_FAILURE_HOSTS_MAX:
            del self._failures[next(iter(self._failures))]
        raise Refused("unauthenticated", "wrong password")


class Session:
    """The login state of one admin connection. Runs its commands in order."""

    def __init__(
        self,
        clock: IReactorTime,
        commands: Commands,
        lock: PasswordLock,
        cluster_name: str,
        who: str,
        host: str | None,
        logger: Logger,
        ration: Ration,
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
        self._who = who
        self._host = host or ""
        self._is_local = host is None or is_loopback(host)
        self._logger = logger
        self._ration = ration
        self._is_open = not lock.closed

    async def answer(self, line: bytes) -> Said:
        """Run the command in ``line``. Any input produces exactly one reply."""
        typed = printable(line.decode("utf-8", "replace"))
        words = typed.split()
        as_json = words[:1] == ["json"]
        if as_json:
            words = words[1:]
        elif not words:
            return Said("")
        if words[:1] == ["password"]:
            # A password may contain spaces, so take the whole rest of the line.
            secret = typed.partition("password")[2].strip()
            words = ["password", secret] if secret else ["password"]
        after = After.STAY
        try:
            reply, after = await self._bounded(words)
            outcome, is_done = "ok", changes(words) or self._has_logged_in(words)
            text = reply_text(reply, as_json)
        except Refused as refused:
            outcome, is_done = refused.code, refused.code in OUTCOME_UNKNOWN
            if _is_command(words):
                outcome += f": {refused.message}"
            text = reply_text(refused, as_json)
        if is_done or self._ration.admits():
            who, code = "(admin)" if self._is_open else None, outcome.partition(":")[0]
            self._logger.info(
                "admin {who}: {command}: {outcome}",
                who=self._who,
                command=_audited(words),
                outcome=one_line(outcome),
                audit=Act(who, self._host or None, _audited(words), code),
            )
        return Said(text, after)

    def _has_logged_in(self, words: list[str]) -> bool:
        return self._lock.closed and words[0] == "password"

    async def _bounded(self, words: list[str]) -> tuple[Reply, After]:
        done = Deferred.fromCoroutine(self._do(words))
        done.addTimeout(ADMIN_COMMAND_SECONDS_MAX, self._clock)
        try:
            return await done
        except DeferredTimeoutError:
            raise Refused(
                "timeout", "no answer in time: it may or may not have been done"
            ) from None
        except Refused:
            raise
        except Exception:
            self._logger.failure("admin {who}: a command failed", who=self._who)
            raise Refused(
                "internal", "that failed for a reason that the log has"
            ) from None

    async def _do(self, words: list[str]) -> tuple[Reply, After]:
        match words:
            case ["quit"]:
                return Reply(("bye",), "bye"), After.CLOSE
            case ["password", typed]:
                self._lock.check(self._host, typed)
                self._is_open = True
                return Reply(("ok",), "ok"), After.STAY
            case []:
                raise misuse("json")
            case [verb, *_] if not self._is_open and verb != "help":
                raise Refused("unauthenticated", "password required")
            case ["exit", *confirmation]:
                return self._exit(confirmation), After.EXIT
            case _:
                return await self._commands.run(words), After.STAY

    def _exit(self, confirmation: list[str]) -> Reply:
        if confirmation not in ([], [self._cluster_name]):
            raise misuse("exit")
        if not confirmation and not self._is_local:
            raise Refused(
                "bad_request",
                "this stops all replicas of this process; to go ahead: "
                f"exit {self._cluster_name}",
            )
        return Reply(("stopping",), "stopping")


def _is_command(words: list[str]) -> bool:
    """Return whether the first word is a command.

    Anything else might be a password typed by mistake, and must not be logged.
    """
    return not words or words[0] in VERBS


def _audited(words: list[str]) -> str:
    """Return the command's text for the audit log, without any password."""
    if words[:1] == ["password"]:
        return "password (not logged)"
    if not _is_command(words):
        return "no command (not logged)"
    return one_line(" ".join(words), 200)
