"""The audit log: who has done what, from where, and what came of it.

Any logger takes an :class:`Act`, as the field ``audit`` of an event of any level.
"""

from __future__ import annotations

import json
from typing import Any

import msgspec


class Act(msgspec.Struct, frozen=True, omit_defaults=True):
    """One line of the audit log.

    :ivar who: a user, or the name of a program's token; None where nobody is known.
    :ivar outcome: ``ok``, or the code of an error.
    :ivar session: the same for all acts of one login, and of no use to who reads it.
    :ivar left_out: acts at this port since its last line that got none.
    """

    who: str | None
    address: str | None
    what: str
    outcome: str
    args: dict[str, Any] = {}
    session: str | None = None
    left_out: int = 0

    def line(self, time: str, via: str) -> str:
        """Return it as JSON in printable ASCII, whatever people have typed."""
        return json.dumps({"at": time, "via": via, **msgspec.to_builtins(self)}) + "\n"
