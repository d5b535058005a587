"""The log command that saves the shop's settings."""

from __future__ import annotations

from cartnet.base import versions
from cartnet.shop.machines.commands import KeyedCommand
from cartnet.shop.machines.locks import Lock


class SaveSettings(KeyedCommand, frozen=True, tag="save_settings"):
    """Replace the settings, provided their version is still ``expected_version``.

    :ivar settings: All settings as JSON. The leader has validated them.
    :ivar request_hash: A hash of the caller's arguments. It is stored with the
        idempotency key, to detect a reuse of the key with other arguments.
    """

    since = versions.V7
    call = "change_settings"
    key_fields = ("expected_version", "request_hash")
    locks = (Lock.SETTINGS,)

    expected_version: int
    settings: str
    request_hash: str
    by: str
