"""Writes the history as one JSON object per operation, without passwords or tokens."""

from typing import Any, TextIO

import msgspec

from cartnet.verification.live.observations import Observations
from cartnet.verification.workload.history import Operation


def write(observations: Observations, file: TextIO) -> None:
    """Write all operations in order of invocation."""
    for each in observations.operations:
        file.write(msgspec.json.encode(record(observations, each)).decode() + "\n")


def record(observations: Observations, operation: Operation) -> dict[str, Any]:
    """Convert an operation to its JSON object.

    The fields ``invoked`` and ``returned`` are logical times (sequence numbers). The
    fields ``called`` and ``ended`` are seconds since the workload started.
    """
    error = operation.error
    fields: dict[str, Any] = {
        "by": observations.short_name(operation.by),
        "user": operation.user,
        "call": operation.call,
        "args": arguments(observations, operation),
        "key": operation.key,
        "invoked": operation.invoked,
        "returned": operation.returned,
        "called": _seconds(observations, operation.called),
        "ended": _seconds(observations, operation.ended),
        "ending": operation.outcome,
        "sendings": operation.attempts,
    }
    flags = {
        "again": operation.is_repeat,
        "stale": operation.stale,
        "direct": operation.direct,
    }
    fields.update({name: True for name, is_set in flags.items() if is_set})
    if operation.outcome == "ok":
        fields["answer"] = _redact_session(operation.response)
    elif error is not None:
        fields["refused"] = {
            "code": error.code,
            "message": error.message,
            "details": error.details,
        }
    return fields


def arguments(observations: Observations, operation: Operation) -> dict[str, Any]:
    """Return an operation's arguments, with the secret part of any password removed."""
    args = dict(operation.args)
    if "password" in args:
        is_customer = operation.user != "operator"
        args["password"] = args["password"].removesuffix(observations.scope.secret)
        if not is_customer:
            args["password"] = "..."
    return args


def _redact_session(response: Any) -> Any:
    if "session" not in response:
        return response
    return {**response, "session": response["session"].partition(".")[0] + "...."}


def _seconds(observations: Observations, at: float | None) -> float | None:
    return None if at is None else round(at - observations.began, 6)
