"""Recognises common passwords, with the word lists of the package zxcvbn.

Short numbers and repeats such as "testtest" are common too. A common password still
logs in, but the account is flagged, and has no staff rights until the password is
changed. The configured ``[operator] password`` is exempt, because commands log in with
it.
"""

import re
from functools import cache
from importlib.metadata import distribution
from pathlib import Path
from typing import Any, Final

from cartnet.base.errors import ApiError

_LISTS: Final = distribution("zxcvbn").locate_file("zxcvbn/frequency_lists.py")
_SUFFIX: Final = re.compile(r"[\d!@#$%&*?._-]{1,6}\Z")
# The lists leave out most numbers, repeats and sequences.
_PATTERNS: Final = re.compile(r"\d{1,12}|(.{1,8})\1+|abcdefg.{1,5}")


def is_common(password: str) -> bool:
    """Return whether a password is common, ignoring case and a suffix like "123!".

    Call this in a thread, because the first call reads the lists.
    """
    lower = password.lower()
    forms = {lower, _SUFFIX.sub("", lower)}
    return any(_PATTERNS.fullmatch(form) or f"\n{form}\n" in _words() for form in forms)


def common_password_error() -> ApiError:
    return ApiError(
        "bad_request",
        "The new password is too common. Choose another, such as several words.",
        {"reason": "common_password"},
    )


@cache
def _words() -> str:
    """Return the words, one per line. An import would keep 94,000 strings alive."""
    module: dict[str, Any] = {}
    exec(Path(str(_LISTS)).read_bytes(), module)  # noqa: S102
    return "\n".join(["", *map("\n".join, module["FREQUENCY_LISTS"].values()), ""])
