"""The report of ``cartnet check``: one line per guarantee, followed by its findings."""

from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, field
from typing import Final

from cartnet.base.escapes import one_line
from cartnet.base.limits import CHECK_FINDINGS_SHOWN_MAX

SAFETY: Final = {
    "S1": "durable",
    "S2": "one leader/term",
    "S3": "log matching",
    "S4": "same state",
    "S5": "linearizable",
    "S6": "idempotent",
    "S7": "stock is conserved",
    "S8": "checkout is atomic",
    "S9": "unique usernames",
    "S10": "truthful errors",
}
TITLES: Final = {
    "files": "readable",
    **{number: title for number, title in SAFETY.items() if number != "S10"},
    "B1": "gapless numbers",
    "B2": "lasting documents",
    "B3": "books add up",
    "B4": "complete ledger",
    "P7": "disputed money",
    "W1": "acknowledged",
}
"""The titles of the guarantees in an offline check's report. Guarantee S10 is left out:
it is about responses to clients, which database files do not record.
"""

FINDING_CHARACTERS_MAX: Final = 400


@dataclass
class ReportSection:
    """The findings about one guarantee.

    :ivar summary: a description of what was checked; empty if nothing could be.
    :ivar problems: the violations of the guarantee.
    :ivar notes: observations that are harmless or inconclusive.
    """

    summary: str = ""
    problems: list[str] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)

    @property
    def verdict(self) -> str:
        if self.problems:
            return "WRONG"
        return "ok" if self.summary else "not seen"

    @contextmanager
    def reading(self, subject: str) -> Iterator[None]:
        """Report any exception raised in the block as damage to the file being read."""
        try:
            yield
        except Exception as error:
            kind = type(error).__name__
            self.problems.append(f"{subject} cannot be read: {kind}: {error}")


@dataclass
class CheckReport:
    """The findings about all guarantees, in order.

    :ivar titles: the title of each guarantee, by its id.
    :ivar unchecked_text: the summary shown for a guarantee that could not be checked.
    """

    heading: str = ""
    titles: Mapping[str, str] = field(default_factory=lambda: TITLES)
    unchecked_text: str = "these files cannot show it"
    sections: dict[str, ReportSection] = field(init=False)

    def __post_init__(self) -> None:
        self.sections = {name: ReportSection() for name in self.titles}

    def __getitem__(self, name: str) -> ReportSection:
        return self.sections[name]

    @property
    def clean(self) -> bool:
        return not any(section.problems for section in self.sections.values())

    def summary(self, section: ReportSection) -> str:
        """Return a section's summary, or the default text if it checked nothing."""
        return section.summary or ("" if section.problems else self.unchecked_text)

    def lines(self) -> Iterator[str]:
        yield self.heading
        for name, section in self.sections.items():
            summary = self.summary(section)
            line = f"{name:<6}{self.titles[name]:<20}{section.verdict:<10}{summary}"
            yield line.rstrip()
            yield from _finding_lines(section.problems, "wrong: ")
            yield from _finding_lines(section.notes, "note: ")
        broken = [name for name, section in self.sections.items() if section.problems]
        yield "clean" if not broken else f"wrong: {', '.join(broken)}"


def _finding_lines(findings: list[str], label: str) -> Iterator[str]:
    for finding in findings[:CHECK_FINDINGS_SHOWN_MAX]:
        yield f"      {label}{one_line(finding, FINDING_CHARACTERS_MAX)}"
    if len(findings) > CHECK_FINDINGS_SHOWN_MAX:
        yield f"      {label}and {len(findings) - CHECK_FINDINGS_SHOWN_MAX} more"
