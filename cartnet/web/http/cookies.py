"""What a browser sends along by itself: the page's origin, and our cookies."""

from __future__ import annotations

import re
from typing import Final, Literal

from cartnet.base.limits import SESSION_CHARACTERS_MAX
from cartnet.replication.cluster.address import is_loopback

Cookie = Literal["session", "device"]
"""The session's, or the one that outlives it: the last login's token, by which the next
login is known to come from where its user has logged in before."""

_HOST: Final = re.compile(r"(?:\[([^\]]+)\]|([^:\[\]]+))(?::[0-9]*)?")

TOKEN: Final = re.compile(rf"[!-~]{{1,{SESSION_CHARACTERS_MAX}}}")
"""What a session's token looks like, at most."""


def cookie_name(cookie: Cookie = "session", *, secure: bool) -> str:
    """The name of a cookie; ``secure``: over TLS."""
    return f"__Host-cartnet_{cookie}" if secure else f"cartnet_{cookie}"


def is_foreign(origin: str | None, host: str | None, *, secure: bool) -> bool:
    """Say whether a request comes from another site's page.

    Programs send no origin, and may come. ``null`` is nobody's own.

    :param origin: the ``Origin`` header, if any.
    :param host: the ``Host`` header, which browsers do not let a page choose.
    """
    if origin is None:
        return False
    scheme, port = ("https", ":443") if secure else ("http", ":80")
    own = f"{scheme}://{(host or '').lower()}"
    return not host or origin.lower().removesuffix(port) != own.removesuffix(port)


def names_loopback(host: str | None) -> bool:
    """Say whether a ``Host`` header names this machine as only itself can reach it."""
    found = _HOST.fullmatch(host or "")
    return found is not None and is_loopback((found[1] or found[2]).lower())


def session_in(
    cookies: str | None, cookie: Cookie = "session", *, secure: bool
) -> str | None:
    """Find a session in a ``Cookie`` header; whether it is good is not known."""
    for each in (cookies or "").split(";"):
        name, _, value = each.strip().partition("=")
        if name == cookie_name(cookie, secure=secure):
            return value if TOKEN.fullmatch(value) else None
    return None
