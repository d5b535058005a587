"""Reads the calls and routes that a release's manual documents.

Up to release 0.10.0, they are rows of tables in ``protocol.md`` and ``api.md``. Later
releases have a section for each call in ``reference/``.
"""

from __future__ import annotations

import re
from pathlib import Path


def read_arguments(docs: Path) -> dict[str, set[str]]:
    """Return the names of the arguments of each call."""
    if reference := _read_reference(docs):
        sections = re.findall(r"(?ms)^## `(\w+)`$(.*?)(?=^#|\Z)", reference)
        rows = [
            (call, " ".join(re.findall(r"(?m)^\|([^|]*)\|", text)))
            for call, text in sections
        ]
    else:
        page = (docs / "protocol.md").read_text("utf-8")
        calls = page.partition("## Between processes")[0]
        tables = "".join(re.findall(r"(?m)^\| call \| args .*\n((?:\|.*\n)+)", calls))
        rows = re.findall(r"(?m)^\| `(\w+)` \|([^|]*)\|", tables)
    return {call: set(re.findall(r"`(\w+)[`:]", names)) for call, names in rows}


def read_routes(docs: Path) -> set[tuple[str, str]]:
    """Return the method of each call's route, and its path after ``/api/v1``."""
    if reference := _read_reference(docs):
        return set(re.findall(r"\*\*Route:\*\* `([A-Z]+) /api/v1(/\S+)`", reference))
    page = (docs / "api.md").read_text("utf-8")
    return set(re.findall(r"(?m)^\| `([A-Z]+) (/\S+)`", page))


def _read_reference(docs: Path) -> str:
    pages = set(docs.glob("reference/calls-*.md")) - {docs / "reference/calls-files.md"}
    return "".join(page.read_text("utf-8") for page in sorted(pages))
