"""Generates ``problems.md`` from the kinds of problem."""

import re
from typing import Final

from cartnet.supervisor import problems
from tests.reference import format_table
from tests.reference.passages import format_page, read_passage

_CITATION: Final = re.compile(r"`([\w ]+)` in docs/(\S+\.md)")

_INTRODUCTION: Final = """\
cartnet keeps one list of problems. It appears under **Cluster** on the operator's page,
in `/metrics` and in [alerts](../operator/monitoring.md#alerts). The most urgent kinds
come first here."""


def generate() -> str:
    conditions = read_passage(problems, "KINDS").entries("kind")
    rows = [
        (
            f"`{name}`",
            kind.title,
            conditions[name],
            _CITATION.sub(_format_link, kind.advice) or "Read the problem's own text.",
        )
        for name, kind in problems.KINDS.items()
    ]
    header = ("kind", "the alert's subject", "when it is reported", "what to do")
    table = format_table(header, rows)
    return format_page("Problems", _INTRODUCTION, table)


def _format_link(citation: re.Match[str]) -> str:
    heading, page = citation.groups()
    return f"[{heading}](../{page}#{heading.lower().replace(' ', '-')})"
