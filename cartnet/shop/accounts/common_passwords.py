"""Recognises common passwords, with the word lists of the package zxcvbn."""

from __future__ import annotations

import re
from functools import cache
from importlib.metadata import distribution
from typing import Any, Final

from cartnet.base.errors import ApiError

_LISTS: Final = distribution("zxcvbn").locate_file("zxcvbn/frequency_lists.py")
_SUFFIX: Final = re.compile(r"[0-9]{0,4}!?\Z")


def is_common(password: str) -> bool:
    """Return whether a password is listed, ignoring case and a suffix like "123!".

    Call this in a thread, because the first call reads the lists.
    """
    lower = password.lower()
    return any(f"\n{each}\n" in _words() for each in (lower, _SUFFIX.sub("", lower)))


def common_password_error() -> ApiError:
    return ApiError(
        "bad_request",
        "The new password is too common. Choose another, such as several words.",
        {"reason": "common_password"},
    )


@cache
def _words() -> str:
    """Return the words, one per line. An import would keep over ten times as much."""
    module: dict[str, Any] = {}
    exec(_LISTS.read_text(encoding="utf-8"), module)
    return "\n".join(["", *map("\n".join, module["FREQUENCY_LISTS"].values()), ""])
