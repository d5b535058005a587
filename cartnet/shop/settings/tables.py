"""The table that stores the shop's settings."""

from typing import Annotated

import msgspec

from cartnet.base import versions
from cartnet.replication.objects.layout import Since, stored


@stored("settings", "id", kept=True, caches_absence=True)
class SettingsRow(msgspec.Struct, frozen=True, gc=False):
    """The saved settings.

    Until they are first saved, only a shop that has started closed has this row. Its
    version is then 0.

    :ivar settings: The settings as JSON, exactly as the leader encoded them.
    :ivar awaits_opening: 1 if the shop has not been open since it started closed.
    :ivar withdrawal_holds: 1 turns that setting on, whatever the JSON says. The JSON
        leaves out a false value, so it cannot tell a choice from the old default. The
        migration that adds this column thereby turns the setting on in every shop.
    :ivar lost_payment: 1 if the shop has not been open since it lost its last way to
        pay.
    """

    id: int
    version: int
    settings: str
    awaits_opening: Annotated[int, Since(versions.V15)] = 0
    withdrawal_holds: Annotated[int, Since(versions.V15)] = 1
    lost_payment: Annotated[int, Since(versions.V15)] = 0
