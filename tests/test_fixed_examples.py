"""Hypothesis's fixed examples do not depend on the modules that are loaded."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

# A new release of Hypothesis may break this, so it must stay out of the quick tier.
pytestmark = pytest.mark.standard

TOP = Path(__file__).resolve().parent.parent

LITERAL = "a literal of the module"

DRAW_BEFORE_AND_AFTER_IMPORT = """
import tests
from hypothesis import given, settings, strategies

@settings(derandomize=True, max_examples=300)
@given(strategies.binary())
def draw(data):
    print(data)

draw()
print("importing")
import literals
draw()
"""


def draw_examples(folder: Path) -> tuple[str, str]:
    """Return a test's examples before and after a module with a literal is imported."""
    (folder / "literals.py").write_text(f"DATA = b{LITERAL!r}")
    printed = subprocess.check_output(
        [sys.executable, "-c", DRAW_BEFORE_AND_AFTER_IMPORT],
        cwd=folder,
        env={**os.environ, "PYTHONPATH": str(TOP), "CARTNET_EXAMPLES": "0"},
        text=True,
    )
    before, after = printed.split("importing\n")
    return before, after


def test_import_does_not_change_fixed_examples(tmp_path):
    before, after = draw_examples(tmp_path)

    assert len(before.splitlines()) == 300
    assert after == before
