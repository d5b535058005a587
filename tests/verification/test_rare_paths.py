"""Tests that the log messages by which the simulator counts rare paths still exist."""

import ast
from collections.abc import Iterator
from pathlib import Path

import pytest

import cartnet
from cartnet.verification.simulator.rare_paths import RARE_PATHS, count_rare_paths
from cartnet.verification.workload.findings import Tally

pytestmark = pytest.mark.full


def string_literals(*folders: Path) -> Iterator[str]:
    """Yield the string literals in the folders' modules, except for docstrings."""
    for path in (path for folder in folders for path in folder.rglob("*.py")):
        nodes = list(ast.walk(ast.parse(path.read_text("utf-8"))))
        docstrings = {node.value for node in nodes if isinstance(node, ast.Expr)}
        for node in nodes:
            if (
                isinstance(node, ast.Constant)
                and isinstance(node.value, str)
                and node not in docstrings
            ):
                yield node.value


def test_current_code_has_every_message() -> None:
    package = Path(cartnet.__file__).parent
    texts = "\n".join(
        string_literals(package / "replication", package / "shop" / "checkout")
    )

    assert [path.name for path in RARE_PATHS if path.text not in texts] == []


def test_lines_are_counted_by_their_message() -> None:
    tally = Tally()
    lines = ["this replica discards its database and rebuilds: damaged", "leads"]

    count_rare_paths(lines, tally)

    assert +tally.reached == {"a file was rebuilt": 1}
