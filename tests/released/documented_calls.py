"""Reads the calls and routes that a manual documents in ``reference/``."""

import re
from pathlib import Path


def read_arguments(docs: Path) -> dict[str, set[str]]:
    """Return the names of the arguments of each call."""
    sections = re.findall(r"(?ms)^## `(\w+)`$(.*?)(?=^#|\Z)", _read_reference(docs))
    rows = [
        (call, " ".join(re.findall(r"(?m)^\|([^|]*)\|", text)))
        for call, text in sections
    ]
    return {call: set(re.findall(r"`(\w+)[`:]", names)) for call, names in rows}


def read_routes(docs: Path) -> set[tuple[str, str]]:
    """Return the method of each call's route, and its path after ``/api/v1``."""
    reference = _read_reference(docs)
    return set(re.findall(r"\*\*Route:\*\* `([A-Z]+) /api/v1(/\S+)`", reference))


def _read_reference(docs: Path) -> str:
    pages = set(docs.glob("reference/calls-*.md")) - {docs / "reference/calls-files.md"}
    return "".join(page.read_text("utf-8") for page in sorted(pages))
