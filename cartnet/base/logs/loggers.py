"""Human-readable log files: one per replica, and one for the process.

A line has the time (UTC), the level, the replica, its term and the message::

    2026-11-22T14:13:07.250Z info     s1r0 term=3 leads

Messages are escaped, so that untrusted input cannot forge a line or send control
sequences to a terminal. A traceback follows its line, indented.
"""

import stat
from collections.abc import Callable
from contextlib import closing, suppress
from datetime import UTC, datetime
from pathlib import Path
from typing import Final, override

from twisted.application.service import IService, MultiService
from twisted.logger import (
    ILogObserver,
    LogEvent,
    Logger,
    LogLevel,
    LogPublisher,
    formatEvent,
    globalLogPublisher,
)
from twisted.python.components import Componentized
from zope.interface import implementer

from cartnet.base.errors import ApiError
from cartnet.base.log_status import LogStatus
from cartnet.base.logs.audit import AuditRecord, describe_lost_records
from cartnet.base.logs.log_file import LogFile, tail
from cartnet.base.logs.terminal import print_error

LOG_MESSAGE_CHARACTERS_MAX: Final = 8_192
"""A longer log message is truncated, with a note of how much was cut."""

LOG_TRACEBACK_CHARACTERS_MAX: Final = 32_768
"""Only this many characters from the end of a traceback are logged."""

AUDIT_FILE_BYTES_MAX: Final = 64 * 1024 * 1024
"""The size at which the audit log is rotated."""

LOG_RETRY_SECONDS: Final = 5.0
"""The interval between attempts to write the entries that wait in memory."""

PROCESS: Final = "cartnet"
AUDIT: Final = "audit"

_NOISE: Final = frozenset(
    {"Starting factory {factory!r}", "Stopping factory {factory!r}"}
)
"""Twisted messages that are not logged. They occur on every connection attempt, so an
unreachable peer would flood the log.
"""

_STALE_PID_FILE: Final = "Removing stale pidfile "
"""The start of a routine message after a crash, which twistd logs as critical."""


def escape(text: str) -> str:
    """Escape backslashes and unprintable characters as in a Python literal."""
    if text.isprintable() and "\\" not in text:
        return text
    return "".join(
        character
        if character.isprintable() and character != "\\"
        else character.encode("unicode_escape", "surrogatepass").decode("ascii")
        for character in text
    )


def format_line(event: LogEvent, replica: str, term: int | None) -> str:
    """Format an event and its traceback, if any, with a trailing line feed."""
    level = event.get("log_level") or LogLevel.info
    message = formatEvent(event)
    if message.startswith(_STALE_PID_FILE):
        level = LogLevel.info
    if len(message) > LOG_MESSAGE_CHARACTERS_MAX:
        rest = len(message) - LOG_MESSAGE_CHARACTERS_MAX
        message = f"{message[:LOG_MESSAGE_CHARACTERS_MAX]}... ({rest} more)"
    who = replica if term is None else f"{replica} term={term}"
    line = f"{_time(event)} {level.name:<8} {who} {escape(message)}\n"
    return line + _traceback(event)


def _time(event: LogEvent) -> str:
    at = datetime.fromtimestamp(event.get("log_time", 0), UTC)
    return at.isoformat(timespec="milliseconds").replace("+00:00", "Z")


def _traceback(event: LogEvent) -> str:
    failure = event.get("log_failure")
    if failure is None:
        return ""
    # Keep the end of a long traceback, which is the most informative part.
    text = failure.getTraceback()[-LOG_TRACEBACK_CHARACTERS_MAX:]
    return "".join(f"    {escape(line)}\n" for line in text.splitlines())


def _should_log(event: LogEvent) -> bool:
    level = event.get("log_level") or LogLevel.info
    return level >= LogLevel.info and event.get("log_format") not in _NOISE


@implementer(ILogObserver)
class FileObserver:
    """A log observer that writes events to one file.

    :param term: returns the replica's current term; None for the process's own log.
    :param audit: the file for events that carry an audit record.
    """

    def __init__(
        self,
        file: LogFile,
        replica: str,
        term: Callable[[], int] | None,
        audit: LogFile | None = None,
    ) -> None:
        self._file = file
        self._replica = replica
        self._term = term
        self._audit = audit

    def __call__(self, event: LogEvent) -> None:
        is_own = event.get("cartnet_replica", self._replica) == self._replica
        if AUDIT in event and is_own and self._audit is not None:
            self._audit.write(event[AUDIT].to_line(_time(event), self._replica))
        if not _should_log(event):
            return
        # A replica's event keeps its name and term in the process's file too.
        replica = event.get("cartnet_replica", self._replica)
        term = event.get("cartnet_term", self._term() if self._term else None)
        self._file.write(format_line(event, replica, term))


def _open_audit_log(folder: Path) -> LogFile:
    return LogFile(folder / f"{AUDIT}.log", AUDIT_FILE_BYTES_MAX, describe_lost_records)


def append_audit_record(folder: Path, record: AuditRecord, at: float) -> None:
    """Append a record to the audit log from a process without :class:`Logs`.

    :param at: the time in Unix seconds.
    :raises OSError: if the record cannot be written.
    """
    folder.mkdir(mode=stat.S_IRWXU, parents=True, exist_ok=True)
    with closing(_open_audit_log(folder)) as file:
        file.write(record.to_line(_time({"log_time": at}), "tool"))
        if file.failure:
            raise OSError(file.failure)


class Logs:
    """The log files of one process, all in one folder.

    :ivar process: the observer that writes all events, including those of replicas, to
        ``cartnet.log``.
    """

    def __init__(
        self, folder: Path, publisher: ILogObserver = globalLogPublisher
    ) -> None:
        """Create the folder (mode 0700) if necessary, and open ``cartnet.log``.

        :param publisher: also receives the replicas' events.
        :raises OSError: if the folder or the file cannot be created.
        """
        folder.mkdir(mode=stat.S_IRWXU, parents=True, exist_ok=True)
        self._folder = folder
        self._publisher = publisher
        self._files: dict[str, LogFile] = {}
        self._failure: str | None = None
        own = self._file(PROCESS)
        self._files[AUDIT] = _open_audit_log(folder)
        self.process = FileObserver(own, PROCESS, None, self._files[AUDIT])

    def _file(self, name: str) -> LogFile:
        if name not in self._files:
            self._files[name] = LogFile(self._folder / f"{name}.log")
        return self._files[name]

    def replica_logger(self, name: str, term: Callable[[], int]) -> Logger:
        """Return a logger that writes to a replica's file and to the process's.

        :param term: returns the replica's current term.
        :raises OSError: if the replica's file cannot be opened.
        """
        own = FileObserver(self._file(name), name, term, self._files[AUDIT])
        both = LogPublisher(own, self._publisher)

        @implementer(ILogObserver)
        def observe(event: LogEvent) -> None:
            both({**event, "cartnet_replica": name, "cartnet_term": term()})

        return Logger(namespace=f"cartnet.{name}", observer=observe)

    def tail(self, name: str, lines_max: int) -> list[str]:
        """Return the last lines of a replica's log, or no lines if it never ran.

        :param name: a replica name from the topology, never raw client input.
        :raises ApiError: ``unavailable`` if the file cannot be read.
        """
        try:
            return tail(self._folder / f"{name}.log", lines_max)
        except FileNotFoundError:
            return []
        except OSError as error:
            raise ApiError(
                "unavailable", f"the log of {name} cannot be read: {error.strerror}"
            ) from None

    def reopen(self) -> None:
        """Recreate any log files that have been renamed or deleted."""
        for file in self._files.values():
            with suppress(OSError):  # The next write tries again.
                file.reopen()

    def flush(self) -> None:
        """Try again to write the entries that wait in memory. Report a new failure."""
        for file in self._files.values():
            file.flush()
        status = self.status()
        previous, self._failure = self._failure, status.failure if status else None
        if self._failure and not previous:
            print_error(
                f"cartnet: The logs in {self._folder} cannot be written:"
                f" {self._failure}. New entries wait in memory."
            )
        elif previous and not self._failure:
            print_error(f"cartnet: The logs in {self._folder} can be written again.")

    def status(self) -> LogStatus | None:
        """Return what could not be written, or None if all is well."""
        files = self._files
        failure = next((file.failure for file in files.values() if file.failure), None)
        # The process's log has the replicas' messages too, so a sum would count twice.
        messages = max(file.lost_count for name, file in files.items() if name != AUDIT)
        if not (failure or messages or files[AUDIT].lost_count):
            return None
        folder = bytes(self._folder.absolute()).decode(errors="replace")
        return LogStatus(folder, failure, files[AUDIT].lost_count, messages)

    def flush_or_print(self) -> None:
        """Write the waiting entries before an exit, if necessary to standard error."""
        self.flush()
        for file in (self._files[PROCESS], self._files[AUDIT]):
            if file.waiting:
                file.mark_gap()
                entries = b"".join(file.waiting).decode().removesuffix("\n")
                print_error(
                    f"cartnet: These lines could not be written to {file.path}:"
                    f" {file.failure}.\n{entries}"
                )

    def close(self) -> None:
        """Close every file. Nothing may be logged afterwards."""
        for file in self._files.values():
            file.close()
        self._files.clear()


class LoggedService(MultiService):
    """The root service of a process, which makes twistd log to ``observer``.

    This keeps standard output free for :mod:`cartnet.base.logs.terminal`. twistd looks
    up the application's observer after creating this service and before starting it.
    Its own ``--logger`` option still takes precedence.
    """

    def __init__(self, observer: ILogObserver, service: IService) -> None:
        super().__init__()
        self._observer = observer
        service.setServiceParent(self)

    @override
    def setServiceParent(self, parent: object) -> None:
        super().setServiceParent(parent)
        if isinstance(parent, Componentized):
            parent.setComponent(ILogObserver, self._observer)
