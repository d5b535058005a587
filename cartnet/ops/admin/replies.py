"""Encodes an admin command's reply as lines of text or as one line of JSON."""

from dataclasses import dataclass

import msgspec

from cartnet.base.errors import ApiError
from cartnet.base.escapes import one_line


@dataclass(frozen=True)
class AdminReply:
    """A command's result, as lines of text and as a value for ``json`` mode."""

    lines: tuple[str, ...]
    value: object


def reply_text(outcome: AdminReply | ApiError, as_json: bool) -> str:
    """Encode a reply or an error as newline-terminated text."""
    if isinstance(outcome, AdminReply):
        if as_json:
            return _json({"ok": outcome.value})
        return "".join(f"{line}\n" for line in outcome.lines)
    if as_json:
        return _json({"error": {"code": outcome.code, "message": outcome.message}})
    return f"error: {one_line(outcome.message, 1_000)}\n"


def _json(value: object) -> str:
    return msgspec.json.encode(value).decode() + "\n"
