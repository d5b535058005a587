"""Programs written for the latest release on PostgreSQL work with today's code."""

import re
from pathlib import Path

import pytest

from tests.postgres.server import Server
from tests.released.conversation import CONVERSATIONS, FOLDER, read
from tests.released.player import Player
from tests.released.verdict import compare


@pytest.mark.parametrize(
    "name",
    [
        name
        for name, path in CONVERSATIONS.items()
        # The others need replicas, or work on their files.
        if path.parent != FOLDER and path.stem != "operations"
    ],
)
def test_conversation(name: str, tmp_path: Path, server: Server) -> None:
    """Responses match the release's when each side has its own database."""
    path = CONVERSATIONS[name]
    release, today = (
        Player(
            tmp_path / side,
            release=side == "release",
            engine=server.database(re.sub(r"\W", "_", f"{side}_{name}")),
            files=path.parent,
        )
        for side in ("release", "today")
    )

    compare(release, today, read(path))
