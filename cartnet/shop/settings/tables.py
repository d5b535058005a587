"""The table that stores the shop's settings."""

from __future__ import annotations

import msgspec

from cartnet.replication.objects.layout import stored


@stored("settings", "id", kept=True, caches_absence=True)
class SettingsRow(msgspec.Struct, frozen=True, gc=False):
    """The saved settings. The row does not exist until they are first saved.

    :ivar settings: The settings as JSON, exactly as the leader encoded them.
    """

    id: int
    version: int
    settings: str
