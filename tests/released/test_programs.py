"""Programs written for a release still work with today's code.

Each conversation is played against two real clusters side by side, one of the release
and one of today's code. The release's responses are the expected ones.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from tests.released import LATEST, RELEASES, source
from tests.released.conversation import (
    ADDED_BY,
    Request,
    parse,
    played_against,
    read,
)
from tests.released.corrections import hide_staff
from tests.released.player import Player, play
from tests.released.verdict import compare

STANDARD = {f"{LATEST}/selling"}
"""The conversations of the standard tier."""


def cases() -> Iterator[Any]:
    """Pair each release with its conversations."""
    origins = {path: each for each, paths in ADDED_BY.items() for path in paths}
    for version in RELEASES:
        for path in played_against(version):
            origin = "" if origins[path] == version else f" of {origins[path]}"
            name = f"{version}/{path.stem}{origin}"
            marks = [pytest.mark.standard] if name in STANDARD else []
            yield pytest.param(version, path, id=name, marks=marks)


@pytest.mark.parametrize("version", RELEASES)
def test_versions(version: str, tmp_path: Path) -> None:
    """The two sides really run different code, so the comparison is meaningful."""
    where = parse("here", "$ python -c 'import cartnet; print(cartnet.__file__)'")
    for release in (True, False):
        player = Player(tmp_path / str(release), release=release, version=version)
        ((response, _),) = play(player, [where])
        assert Path(response["out"]).is_relative_to(source(version)) is release, (
            response
        )


@pytest.mark.parametrize(("version", "path"), list(cases()))
def test_conversation(version: str, path: Path, tmp_path: Path) -> None:
    """Every response contains everything that the release's response contains."""
    player = partial(Player, version=version, files=path.parent)
    release = player(tmp_path / "release", release=True)
    today = player(tmp_path / "today", release=False)
    requests = read(path)
    if path not in ADDED_BY[version]:
        requests = list(map(without_expected_message, requests))

    compare(release, today, requests)


def test_only_customers_lose_staff_names() -> None:
    def order(*names: str) -> dict[str, Any]:
        return {"user": "ann", "changes": [{"by": name} for name in names]}

    released, hidden = order("ann", "stripe", "bob"), order("ann", "stripe", "staff")

    assert hide_staff([released], [{**hidden, "access_key": "key"}]) == [hidden]
    assert hide_staff(released, hidden, for_customer=True) == hidden
    assert hide_staff(released, hidden) == released


def without_expected_message(request: Request) -> Request:
    """Expect only a command's exit status, since later releases reword its message."""
    is_command = request.form == "shell"
    return (
        replace(request, ends=request.ends.partition(" ")[0]) if is_command else request
    )
