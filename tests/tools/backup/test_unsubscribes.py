"""A restore tells the operator that it may have undone unsubscribes."""

import msgspec
import pytest

from cartnet.shop.settings.commands import SaveSettings
from cartnet.tools.backup.reconcile import warn_of_lost_unsubscribes
from tests.tools.backup.history import History
from tests.verification.offline.trade import SETTINGS


@pytest.mark.parametrize(("wording", "warns"), [("Email me.", True), (None, False)])
def test_only_a_shop_that_asks_for_consent_is_warned(wording, warns):
    history = History()
    settings = msgspec.structs.replace(SETTINGS, marketing_consent_text=wording)
    encoded = msgspec.json.encode(settings).decode()
    history.inventory(SaveSettings(None, None, 1, encoded, "hash", "boss"))

    with history.copy() as shop:
        notes = warn_of_lost_unsubscribes(shop.inventory)

    assert any("unsubscribed" in note for note in notes) == warns
