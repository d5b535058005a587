"""Compares today's conversation with the latest release's."""

from tests.released.comparison import differences
from tests.released.conversation import Request, has_outcome
from tests.released.corrections import is_intended
from tests.released.player import Player, play_both


def compare(release: Player, today: Player, requests: list[Request]) -> None:
    """Fail if the release does not follow the script, or on an unintended change."""
    faults: list[str] = []
    for request, released, current in play_both(release, today, requests):
        if not has_outcome(released[0], request.ends):
            faults.append(f"{request.place}: the release answered {released[0]}")
        found = differences(request.text, released[1], current[1])
        faults += [str(each) for each in found if not is_intended(each)]
    assert not faults, "\n".join(faults)
