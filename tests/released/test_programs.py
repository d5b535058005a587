"""Programs written for the latest release work with today's code.

Each conversation is played against two real clusters side by side, one of the release
and one of today's code. The release's responses are the expected ones.
"""

from pathlib import Path

import pytest

from tests.released import LATEST, source
from tests.released.conversation import CONVERSATIONS, parse, read
from tests.released.player import Player, play
from tests.released.verdict import compare

STANDARD = f"{LATEST}/selling"
"""The only conversation of the standard tier."""


def test_versions(tmp_path: Path) -> None:
    """The two sides really run different code, so the comparison is meaningful."""
    where = parse("here", "$ python -c 'import cartnet; print(cartnet.__file__)'")
    for release in (True, False):
        player = Player(tmp_path / str(release), release=release)
        ((response, _),) = play(player, [where])
        assert Path(response["out"]).is_relative_to(source(LATEST)) is release, response


@pytest.mark.parametrize(
    "name",
    [
        pytest.param(name, marks=pytest.mark.standard if name == STANDARD else ())
        for name in CONVERSATIONS
    ],
)
def test_conversation(name: str, tmp_path: Path) -> None:
    """Every response contains everything that the release's response contains."""
    path = CONVERSATIONS[name]
    release = Player(tmp_path / "release", release=True, files=path.parent)
    today = Player(tmp_path / "today", release=False, files=path.parent)

    compare(release, today, read(path))
