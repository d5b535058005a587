"""Generators of the pages in ``docs/reference``, one module for each subject.

``CARTNET_REWRITE=1 pytest tests/test_reference_*.py`` rewrites the pages.
"""

import os
from collections.abc import Iterable, Sequence
from typing import Final

from tests.repository import TOP

REFERENCE: Final = TOP / "docs" / "reference"

ENTRY_WORDS_MAX: Final = 79
"""The length of the longest description that a call, field or other entry may have."""


def compare_or_rewrite(name: str, generated: str) -> None:
    """Check that a page, such as ``types.md``, has the text ``generated``.

    With ``CARTNET_REWRITE=1`` in the environment, write the page instead.
    """
    path = REFERENCE / name
    if os.environ.get("CARTNET_REWRITE") == "1":
        REFERENCE.mkdir(exist_ok=True)
        path.write_text(generated, "utf-8")
    assert path.read_text("utf-8") == generated, (
        f"{name} is out of date. Run this test with CARTNET_REWRITE=1 to rewrite it."
    )


def format_table(header: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    """Return a Markdown table, without a final newline."""
    lines = [_format_row(header), "|---" * len(header) + "|", *map(_format_row, rows)]
    return "\n".join(lines)


def _format_row(cells: Sequence[str]) -> str:
    joined = " | ".join(cell.replace("|", r"\|") for cell in cells)
    return " ".join(f"| {joined} |".split())
