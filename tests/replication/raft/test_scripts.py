"""Runs the scenarios in ``scripts/`` and compares them with their recorded output.

``CARTNET_REWRITE=1`` regenerates the output. Commit the result only if you can explain
each change.
"""

import os
from pathlib import Path

import pytest

from tests.replication.raft import script

SCRIPTS = Path(__file__).parent / "scripts"


@pytest.mark.parametrize("path", sorted(SCRIPTS.glob("*.txt")), ids=lambda p: p.stem)
def test_script(path: Path) -> None:
    """The group's behaviour matches the recorded output exactly."""
    recorded = path.read_text(encoding="utf-8")

    happened = script.run(recorded)

    if os.environ.get("CARTNET_REWRITE") == "1":
        path.write_text(happened, encoding="utf-8")
        return
    assert happened == recorded


def test_there_are_scripts() -> None:
    """The scripts are found, so ``test_script`` does not pass vacuously."""
    assert len(list(SCRIPTS.glob("*.txt"))) >= 15
