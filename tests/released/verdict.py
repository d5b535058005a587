"""Compares today's conversation with a release's, allowing only known corrections."""

from __future__ import annotations

from tests.released import BEFORE_V10
from tests.released.comparison import Difference, differences
from tests.released.conversation import Request, has_outcome
from tests.released.corrections import (
    CORRECTED,
    add_identifier_exists,
    add_ignored_weight,
    hide_staff,
    lift_mail_limit,
)
from tests.released.player import Player, play_both


def compare(release: Player, today: Player, requests: list[Request]) -> None:
    """Fail unless the differences are exactly the known corrections."""
    found: list[Difference] = []
    for request, released, current in play_both(release, today, requests):
        assert has_outcome(released[0], request.ends), (request.place, released[0])
        is_export = "export_guest" in request.text or "guests/export" in request.text
        corrected = hide_staff(released[1], current[1], for_customer=is_export)
        if request.text == "$ cartnet export-catalog":
            corrected = add_ignored_weight(corrected)
        if request.text == "curl /feeds/google.xml" and release.version == BEFORE_V10:
            corrected = add_identifier_exists(corrected)
        if "cartnet config" in request.text:
            corrected = lift_mail_limit(corrected)
        found += differences(request.text, corrected, current[1])
    texts = {request.text for request in requests}
    known = CORRECTED.get(release.version, {})
    expected = {each for each in known if each.request in texts}
    assert not set(found) ^ expected, "\n".join(map(str, set(found) ^ expected))
