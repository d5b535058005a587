"""Records of the audit log: who did what, from where, and with what outcome.

To write one, pass an :class:`AuditRecord` as the ``audit`` field of a log event of any
level.
"""

import json
from typing import Any

import msgspec


class AuditRecord(msgspec.Struct, frozen=True, omit_defaults=True):
    """One line of the audit log.

    :ivar who: a username or the name of an API token; None if unauthenticated.
    :ivar outcome: ``ok``, or an error code.
    :ivar session: identifies the login session, but cannot be used to authenticate.
    :ivar left_out: the number of audit records from the same port that were dropped
        between the last written record and this one.
    :ivar reason: the ``reason`` of an error, or ``recovery_code`` for a login with one.
    """

    who: str | None
    address: str | None
    what: str
    outcome: str
    args: dict[str, Any] = {}
    session: str | None = None
    left_out: int = 0
    reason: str | None = None

    def to_line(self, time: str, via: str) -> str:
        """Format the record as one line of JSON in printable ASCII."""
        return json.dumps({"at": time, "via": via, **msgspec.to_builtins(self)}) + "\n"


def describe_lost_records(count: int, first: str) -> str:
    """Return the line that replaces lost lines. It has the time of the first."""
    record = AuditRecord(None, None, "lost_events", "failed", {"count": count})
    return record.to_line(json.loads(first)["at"], "cartnet")
