"""Collects the measurements and formats them as a Markdown table."""

from collections.abc import Iterable, Sequence
from statistics import median
from typing import NamedTuple


class Figure(NamedTuple):
    """One measurement. Its name includes the unit."""

    name: str
    value: float
    goal: str = ""


class Table:
    """The results of all rounds. Ratios compare the first system with the others."""

    def __init__(self, systems: Sequence[str]) -> None:
        self._systems = systems
        self._rows: dict[str, dict[tuple[str, str], dict[str, list[float]]]] = {}

    def add(self, title: str, system: str, figures: Iterable[Figure]) -> None:
        """Record and print the results of one round."""
        parts = []
        for name, value, goal in figures:
            row = self._rows.setdefault(title, {}).setdefault((name, goal), {})
            row.setdefault(system, []).append(value)
            parts.append(f"{name}: {number(value)}")
        print(f"  {title}; {system}: {'; '.join(parts)}", flush=True)

    def ratios_by_round(self, title: str, name: str) -> list[float]:
        """Return one ratio for each round: our result divided by the other system's."""
        row = self._rows[title][name, ""]
        ours, theirs = (row[system] for system in self._systems)
        pairs = zip(ours, theirs, strict=True)
        return [our / their for our, their in pairs if their]

    def markdown(self) -> str:
        ours, *others = self._systems
        lines = [
            ["median (least to most)", "", *self._systems, "ratio", "target"],
            ["---", "---", *["--:"] * len(self._systems), "---", "---"],
        ]
        for title, rows in self._rows.items():
            for at, ((name, goal), row) in enumerate(rows.items()):
                cells = [spread(row.get(system, [])) for system in self._systems]
                ratios = ", ".join(
                    f"{median(row[ours]) / median(row[other]):.2f} x {other}"
                    for other in others
                    if ours in row and other in row and median(row[other])
                )
                lines.append(["" if at else title, name, *cells, ratios, goal])
        return "\n".join(f"| {' | '.join(line)} |" for line in lines)


def number(value: float) -> str:
    return f"{value:,.0f}" if value >= 100 else f"{value:.3g}"


def spread(values: list[float]) -> str:
    if len(values) < 2:
        return "".join(map(number, values))
    return f"{number(median(values))} ({number(min(values))} to {number(max(values))})"
