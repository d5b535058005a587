"""The limits and lists that the scripts in ``web_console/js`` share with the server.

The server turns them into a JavaScript module, which is not a file in the checkout::

    import { STOCK_MAX } from "../../generated/constants.js";

Browsers cache the module like any other asset, and anyone can read it. A value must
therefore be public, and the same in every process of a release.
"""

from __future__ import annotations

from typing import Final

import msgspec

from cartnet.base import limits
from cartnet.base.contact import CONTACT_FIELDS
from cartnet.shop.api import field_types
from cartnet.web.websocket.server import WEBSOCKETS_PER_SESSION_MAX

CONSTANTS: Final[dict[str, object]] = {
    # Connections
    "WEBSOCKETS_PER_SESSION_MAX": WEBSOCKETS_PER_SESSION_MAX,
    # Accounts
    "PASSWORD_CHARACTERS_MAX": limits.PASSWORD_CHARACTERS_MAX,
    "PASSWORD_CHARACTERS_MIN": limits.PASSWORD_CHARACTERS_MIN,
    "USERNAME_CHARACTERS_MAX": limits.USERNAME_CHARACTERS_MAX,
    # Contact details
    "CONTACT_CHARACTERS_MAX": field_types.CONTACT_CHARACTERS_MAX,
    "CONTACT_FIELDS": CONTACT_FIELDS,
    "NOTE_CHARACTERS_MAX": field_types.NOTE_CHARACTERS_MAX,
}
"""The module's exports. A value is anything that msgspec can encode as JSON."""


def constants_module() -> bytes:
    """Return the source of the JavaScript module."""
    return b"".join(
        b"export const %b = %b;\n" % (name.encode(), _encode(value))
        for name, value in CONSTANTS.items()
    )


def _encode(value: object) -> bytes:
    # The order of a set differs between processes, and would change the assets' hash.
    is_set = isinstance(value, set | frozenset)
    return msgspec.json.encode(value, order="deterministic" if is_set else None)
