"""Writes the history as one JSON object per operation, without passwords or tokens."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import msgspec

if TYPE_CHECKING:
    from typing import TextIO

    from cartnet.verification.live.observations import Seen
    from cartnet.verification.workload.history import Operation


def write(seen: Seen, file: TextIO) -> None:
    """Write all operations in order of invocation."""
    for each in seen.operations:
        file.write(msgspec.json.encode(record(seen, each)).decode() + "\n")


def record(seen: Seen, operation: Operation) -> dict[str, Any]:
    """Convert an operation to its JSON object.

    ``invoked`` and ``returned`` are logical times. ``called`` and ``ended`` are seconds
    since the workload started.
    """
    refused = operation.refused
    told: dict[str, Any] = {
        "by": seen.short(operation.by),
        "user": operation.user,
        "call": operation.call,
        "args": arguments(seen, operation),
        "key": operation.key,
        "invoked": operation.invoked,
        "returned": operation.returned,
        "called": _seconds(seen, operation.called),
        "ended": _seconds(seen, operation.ended),
        "ending": operation.ending,
        "sendings": operation.sendings,
    }
    for flag in ("again", "stale", "direct"):
        if getattr(operation, flag):
            told[flag] = True
    if operation.ending == "ok":
        told["answer"] = _answer(operation.answer)
    elif refused is not None:
        told["refused"] = {
            "code": refused.code,
            "message": refused.message,
            "details": refused.details,
        }
    return told


def arguments(seen: Seen, operation: Operation) -> dict[str, Any]:
    """Return an operation's arguments, with the secret part of any password removed."""
    args = dict(operation.args)
    if "password" in args:
        own = operation.user != "operator"
        args["password"] = args["password"].removesuffix(seen.share.secret)
        if not own:
            args["password"] = "..."
    return args


def _answer(answer: Any) -> Any:
    if "session" not in answer:
        return answer
    return {**answer, "session": answer["session"].partition(".")[0] + "...."}


def _seconds(seen: Seen, at: float | None) -> float | None:
    return None if at is None else round(at - seen.began, 6)
