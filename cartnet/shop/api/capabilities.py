"""Tells clients which recently added arguments they can use during an upgrade.

Processes are upgraded one at a time, and an older release rejects unknown arguments. A
response therefore lists the new arguments that are accepted by every process that the
client's next call may pass through.
"""

from __future__ import annotations

from functools import cache
from typing import Final

CHECKOUT_ARGUMENTS_SINCE: Final = {"version": 3, "contact": 4}
"""The arguments added to ``checkout`` after release 0.1.0, with their format versions.
"""


@cache
def checkout_arguments(version: int) -> tuple[str, ...]:
    """Return the ``checkout`` arguments added since 0.1.0, up to format ``version``."""
    return tuple(
        name for name, since in CHECKOUT_ARGUMENTS_SINCE.items() if since <= version
    )
