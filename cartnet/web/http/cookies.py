"""Session cookies and checks of the ``Origin`` and ``Host`` headers."""

import re
from typing import Final, Literal

from werkzeug.sansio.http import parse_cookie

from cartnet.base.limits import SESSION_CHARACTERS_MAX
from cartnet.replication.cluster.address import is_loopback

Cookie = Literal["session", "device"]
"""The kinds of cookie. ``session`` holds the session token. ``device`` holds the last
login's token and outlives the session, so that the next login can be recognised as
coming from a known device.
"""

_HOST: Final = re.compile(r"(?:\[([^\]]+)\]|([^:\[\]]+))(?::[0-9]*)?")

TOKEN: Final = re.compile(rf"[!-~]{{1,{SESSION_CHARACTERS_MAX}}}")
"""The syntax of a session token: printable ASCII of limited length."""


def cookie_name(cookie: Cookie = "session", *, secure: bool) -> str:
    """Return a cookie's name, which has the ``__Host-`` prefix over HTTPS."""
    return f"__Host-cartnet_{cookie}" if secure else f"cartnet_{cookie}"


def is_cross_origin(origin: str | None, host: str | None, *, secure: bool) -> bool:
    """Return whether a request comes from a page of another site.

    API clients send no ``Origin`` header and are allowed. The origin
    ``null`` counts as another site.

    :param origin: the ``Origin`` header, if any.
    :param host: the ``Host`` header, which browsers do not let a page choose.
    """
    if origin is None:
        return False
    scheme, port = ("https", ":443") if secure else ("http", ":80")
    own = f"{scheme}://{(host or '').lower()}"
    return not host or origin.lower().removesuffix(port) != own.removesuffix(port)


def is_loopback_host(host: str | None) -> bool:
    """Return whether a ``Host`` header is ``localhost`` or a loopback address."""
    found = _HOST.fullmatch(host or "")
    return found is not None and is_loopback((found[1] or found[2]).lower())


def session_from_cookies(
    cookies: str | None, cookie: Cookie = "session", *, secure: bool
) -> str | None:
    """Extract a session token from a ``Cookie`` header, checking only its syntax."""
    value = parse_cookie(cookies).get(cookie_name(cookie, secure=secure), "")
    return value if TOKEN.fullmatch(value) else None
