"""Checks the names of time zones, which must mean the same on all hosts and browsers.

Besides the names of the IANA database, :class:`ZoneInfo` accepts the name of any other
file in the system's folder of time zones. Browsers do not know those.
"""

from typing import Final
from zoneinfo import ZoneInfo

_NO_PLACE: Final = frozenset({"localtime", "posixrules", "factory"})
"""Time zone files that name no place, such as the one for the host's own zone."""


def is_installed(name: str) -> bool:
    """Return whether this host has a time zone of that name."""
    try:
        ZoneInfo(name)
    except KeyError, ValueError, OSError:
        return False
    return True


def standard_name(name: str) -> str:
    """Return a time zone's IANA name, or ``UTC`` if it stands for no fixed place."""
    name = name.removeprefix("posix/").removeprefix("right/")
    return "UTC" if name.lower() in _NO_PLACE else name
