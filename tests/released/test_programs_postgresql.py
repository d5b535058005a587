"""Programs written for a release on PostgreSQL still work with today's code."""

from __future__ import annotations

from functools import partial
from pathlib import Path

import pytest

from tests.postgres.server import Server
from tests.released import BEFORE_V7, releases_from
from tests.released.conversation import ADDED_BY, FOLDER, read
from tests.released.player import Player
from tests.released.verdict import compare


@pytest.mark.parametrize(
    ("version", "name"),
    [
        (release, path.stem)
        for release in releases_from(BEFORE_V7)
        for path in ADDED_BY[release]
        if path.stem != "operations"  # Those work on the files of replicas.
    ],
)
def test_conversation(version: str, name: str, tmp_path: Path, server: Server) -> None:
    """Responses match the release's when each side has its own database."""
    player = partial(Player, version=version, files=FOLDER / version)
    release, today = (
        player(
            tmp_path / side,
            release=side == "release",
            engine=server.database(f"{side}_{name}_{version.replace('.', '_')}"),
        )
        for side in ("release", "today")
    )

    compare(release, today, read(FOLDER / version / f"{name}.txt"))
