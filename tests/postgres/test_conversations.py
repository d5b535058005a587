"""API clients get the same responses from PostgreSQL as from replicas."""

import re
from pathlib import Path

import pytest

from tests.released.comparison import Difference, differences
from tests.released.conversation import FOLDER, Request, read
from tests.released.corrections import is_intended
from tests.released.player import Player, play_both

REPLICA_REQUESTS = re.compile(
    "s1r|@it0|@admin|status|heartbeat|cluster|replica|readyz|metrics|get_log|op@ws<|late"
)
"""Matches the requests that only make sense with replicas."""

ORDER_NUMBER = re.compile(r"(ok|body)(\.orders\.\d+)?\.number")
"""Matches the paths of order numbers, in which the engines leave different gaps.

``test_programs_postgresql.py`` compares them with the release's on the same engine.
"""


def shop_requests(path: Path) -> list[Request]:
    """Return the requests of a conversation that are not about replicas."""
    return [
        request
        for request in read(path)
        if not REPLICA_REQUESTS.search(request.text)
        and not request.ends.endswith(("timeout", "unavailable"))
    ]


@pytest.mark.parametrize("name", ["calls", "http", "sockets"])
def test_responses_match_the_latest_release(
    name: str, tmp_path: Path, engine: str
) -> None:
    """Every response contains everything that the latest release's response does."""
    requests = shop_requests(FOLDER / f"{name}.txt")
    release = Player(tmp_path / "release", release=True)
    database = Player(tmp_path / "database", release=False, engine=engine)

    found: list[Difference] = []
    for request, expected, actual in play_both(release, database, requests):
        assert "failed" not in expected[0], (request.place, expected[0])
        if request.form != "shell":  # Shell output describes the replicas.
            found += differences(request.text, expected[1], actual[1])
    found = [each for each in found if not ORDER_NUMBER.fullmatch(each.at)]
    faults = [str(each) for each in found if not is_intended(each)]
    assert not faults, "\n".join(faults)
