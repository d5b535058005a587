"""Generates ``invariants.md`` from the docstrings of the simulator's checks."""

from importlib import import_module
from pkgutil import walk_packages
from typing import Final

from cartnet.verification.simulator import checks, product_reviews, visits
from tests.reference import format_table
from tests.reference.passages import format_page, read_passage

_TOPICS: Final = {
    "R": "The replicated log",
    "D": "The directory of usernames",
    "K": "Carts",
    "I": "The inventory",
    "O": "Orders",
    "F": "Feeds of events",
    "C": "The catalogue and prices",
    "A": "Access",
    "V": "Visits",
    "W": "Whole workloads",
}
"""The heading for the first letter of each code."""

_INTRODUCTION: Final = """\
When a check of [the simulator](../developer/proof.md#the-simulator) fails, its name
begins with the codes of the [guarantees](../integrator/guarantees.md) that it covers,
or of these more detailed invariants. To find an invariant's checks, search
`cartnet/verification/` for its code. D6 to D8 concern lost shards, so only scripted
runs check them."""


def find_invariants() -> dict[str, str]:
    """Return the text of each invariant by its codes, such as ``I2, I6``."""
    found = dict(read_passage(product_reviews).entries("invariant"))
    found |= read_passage(visits).entries("invariant")
    for module in walk_packages(checks.__path__, f"{checks.__name__}."):
        found |= read_passage(import_module(module.name)).entries("invariant")
    return found


def generate() -> str:
    texts = find_invariants()
    rows: dict[str, list[tuple[str, str]]] = {topic: [] for topic in _TOPICS.values()}
    for codes in sorted(texts, key=lambda codes: int(codes[1:].partition(",")[0])):
        rows[_TOPICS[codes[0]]].append((codes, texts[codes]))
    blocks = [_INTRODUCTION]
    for topic, table in rows.items():
        blocks += [f"## {topic}", format_table(("code", "invariant"), table)]
    return format_page("Invariants", *blocks)
