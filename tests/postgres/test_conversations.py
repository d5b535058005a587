"""API clients get the same responses from PostgreSQL as from replicas."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from tests.released.comparing import Difference, differences
from tests.released.conversation import FOLDER, Request, read
from tests.released.corrections import CORRECTED
from tests.released.playing import Player, play_both

OF_REPLICAS = re.compile(
    "s1r|@it0|@admin|status|heartbeat|cluster|replica|readyz|metrics|get_log|op@ws<|late"
)
"""Matches the requests that only make sense with replicas."""


def of_the_shop(path: Path) -> list[Request]:
    """Return the requests of a conversation that are not about replicas."""
    return [
        request
        for request in read(path)
        if not OF_REPLICAS.search(request.text)
        and not request.ends.endswith(("timeout", "unavailable"))
    ]


@pytest.mark.parametrize("name", ["calls", "http", "sockets"])
def test_conversation(name: str, tmp_path: Path, engine: str) -> None:
    """Every response contains everything that the first release's response does."""
    requests = of_the_shop(FOLDER / f"{name}.txt")
    release = Player(tmp_path / "release", release=True)
    database = Player(tmp_path / "database", release=False, engine=engine)

    found: list[Difference] = []
    for request, theirs, ours in play_both(release, database, requests):
        assert "failed" not in theirs[0], (request.place, theirs[0])
        if request.form != "shell":  # Shell output describes the replicas.
            found += differences(request.text, theirs[1], ours[1])
    unexpected = [each for each in found if each not in CORRECTED]
    assert not unexpected, "\n".join(map(str, unexpected))
