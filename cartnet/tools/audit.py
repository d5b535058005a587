"""Writes an audit log entry for commands that read or replace a whole shop."""

import os
import pwd
import time  # noqa: TID251 (commands use the real system)
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from cartnet.base.logs.audit import AuditRecord
from cartnet.base.logs.loggers import append_audit_record
from cartnet.tools.progress import warn


@contextmanager
def audited(logs: Path, command: str, **args: object) -> Iterator[None]:
    """Record the outcome of the ``with`` block in this host's audit log.

    If the log cannot be written, the command still runs and prints a warning.
    """
    outcome = "failed"
    try:
        yield
        outcome = "ok"
    finally:
        try:
            append_audit_record(
                logs,
                AuditRecord(f"({_user()})", None, command, outcome, args),
                time.time(),
            )
        except OSError as error:
            warn(f"cannot write to the audit log in {logs}: {error.strerror or error}")


def _user() -> str:
    try:
        return pwd.getpwuid(os.getuid()).pw_name
    except KeyError:  # In a container, the uid may have no passwd entry.
        return f"uid {os.getuid()}"
