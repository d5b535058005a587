"""Makes untrusted input safe to include in a message or a log line."""

import json

from cartnet.base.limits import QUOTED_CHARACTERS_MAX


def quote_value(value: object) -> str:
    """Format a JSON value in printable ASCII, up to ``QUOTED_CHARACTERS_MAX``."""
    if isinstance(value, dict):
        return "an object"
    if isinstance(value, list | tuple):
        return "a list"
    if isinstance(value, bytes):
        value = value[: QUOTED_CHARACTERS_MAX + 1].decode("latin-1")
    if isinstance(value, str):
        value = value[: QUOTED_CHARACTERS_MAX + 1]
    text = json.dumps(value, default=repr).replace("\x7f", "\\u007f")
    if len(text) <= QUOTED_CHARACTERS_MAX:
        return text
    return text[: QUOTED_CHARACTERS_MAX - 3] + "..."


def describe_exception(error: BaseException | None) -> str:
    """Describe an unexpected exception by its class and its message, if it has one."""
    return one_line(f"{type(error).__name__}: {error}".removesuffix(": "))


def describe_error(error: BaseException) -> str:
    """Return the first line of an error's message, or else the name of its class."""
    return one_line(str(error).partition("\n")[0] or type(error).__name__, 200)


def one_line(text: str, characters_max: int = 300) -> str:
    """Escape and truncate untrusted text to one line of printable ASCII."""
    escaped = json.dumps(text[:characters_max])[1:-1].replace("\x7f", "\\u007f")
    return escaped.replace('\\"', '"')[:characters_max]
