"""New arguments, offered before anybody sends them.

Processes are upgraded one by one, and an older release refuses an argument that it does
not know. So an answer says which new ones are taken by now, by all processes that the
next call may come to.
"""

from __future__ import annotations

from functools import cache
from typing import Final

CHECKOUT: Final = {"version": 3, "contact": 4}
"""The arguments that ``checkout`` has got since release 0.1.0, each with the version
that a group has to speak for it."""


@cache
def of_checkout(version: int) -> tuple[str, ...]:
    """Return those that a group takes which speaks ``version``."""
    return tuple(name for name, since in CHECKOUT.items() if since <= version)
