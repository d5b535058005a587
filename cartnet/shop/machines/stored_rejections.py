"""Rejections whose message is part of the replicated state, and must never change.

If a command with an idempotency key is rejected, the state machine stores the
rejection, including its message, so that a retry gets the same result. Replicas compare
digests of their state. If a release changed such a message, replicas on the old and the
new release would diverge.

To improve the wording for callers, add an entry to ``_REWORDINGS`` instead.
"""

import re
from typing import Any, Final

from cartnet.base.errors import Code
from cartnet.replication.objects.commands import CommandRejected

_REWORDINGS: Final = {
    r"The cart has changed since it was looked at; nothing was ordered\.": (
        "The cart has changed since you last saw it; nothing was ordered."
    ),
    r"The total is (\d+) by now, not what was expected; nothing was ordered\.": (
        r"The total is now \1, which is not the expected total; nothing was ordered."
    ),
    r"This checkout was cut off and has been undone; check out again\.": (
        "This checkout was interrupted and nothing was ordered; check out again."
    ),
    r"An order takes at most (\d+) changes\.": (
        r"An order can be changed at most \1 times."
    ),
    r"This shop needs the address's region to calculate the tax\.": (
        "This shop needs the address's region to calculate shipping and tax."
    ),
    r"This sale is running, so only its end can change\. (.*)": (
        r"This sale is running, so only its end and its exclusions can change. \1"
    ),
    r"This shop does not offer that payment method\.": (
        "That payment method is not available for this order. Choose one that the"
        " quote lists, or another shipping method."
    ),
    r"An order that is handed over must be paid\.": (
        "An order that is handed over must be paid, or be on invoice."
    ),
    r"Nothing has to be paid back for this order\.": "No refund is due for this order.",
    r"The names of all items, .* too long together: (\d+) bytes of (\d+)\.": (
        r"The catalogue is too large: its names, categories and picture URLs would take"
        r" \1 bytes, and the limit is \2."
    ),
}
"""Patterns of stored messages, and the text that callers get instead."""


def stored_rejection(
    code: Code, message: str, details: dict[str, Any] | None = None
) -> CommandRejected:
    """Build a rejection that may be stored in the replicated state.

    Never change the code, message or details where this function is called, including
    any limit that the message quotes: replicas on different releases would diverge.
    """
    return CommandRejected(code, message, details or {})


def reword(message: str) -> str:
    """Return the clearer wording of a stored rejection's message, if it has one."""
    for pattern, replacement in _REWORDINGS.items():
        if match := re.fullmatch(pattern, message):
            return match.expand(replacement)
    return message
