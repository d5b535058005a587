"""The reference's pages on running a shop are current, and leave nothing out."""

import re
from types import ModuleType

import pytest

from cartnet.config.configuration import KEYS
from cartnet.supervisor.problems import KINDS
from cartnet.tools.commands import doctor
from tests.reference import (
    ENTRY_WORDS_MAX,
    commands,
    compare_or_rewrite,
    configuration,
    files,
    invariants,
    limits,
    metrics,
    problems,
)
from tests.reference.passages import read_passage
from tests.repository import TOP


def find_in_sources(folder: str, pattern: str) -> set[str]:
    sources = (path.read_text("utf-8") for path in (TOP / folder).rglob("*.py"))
    return {found for source in sources for found in re.findall(pattern, source)}


@pytest.mark.parametrize(
    "module",
    [
        commands,
        configuration,
        files,
        invariants,
        pytest.param(limits, marks=pytest.mark.standard),
        metrics,
        problems,
    ],
)
def test_page_is_current_and_its_entries_are_short(module: ModuleType) -> None:
    page = module.generate()

    compare_or_rewrite(f"{module.__name__.rpartition('.')[2]}.md", page)

    explanations = page.partition("\n## Accepted titles")[0]
    cells = re.findall(r"(?<!\\)\| (.*?)(?= \|)", explanations)
    assert [cell for cell in cells if len(cell.split()) > ENTRY_WORDS_MAX] == []


def test_every_configuration_key_is_in_its_section() -> None:
    page = configuration.generate()
    for section, keys in KEYS.items():
        text = page.partition(f"## `[{section}]`")[2].partition("\n## ")[0]
        assert [key for key in keys if f"`{key}`" not in text] == [], section


def test_every_kind_of_problem_has_a_row() -> None:
    assert re.findall(r"(?m)^\| `(\w+)` \|", problems.generate()) == list(KINDS)


def test_every_check_of_the_doctor_is_explained() -> None:
    finding = r'\b(?:ok|warning|failed|skipped|Check)\(\s*"(\w+)"'

    subjects = find_in_sources("cartnet/tools/doctor", finding)

    assert read_passage(doctor).names("check") == subjects


def test_every_metric_in_the_alerting_rules_is_listed() -> None:
    rules = (TOP / "deploy" / "prometheus-rules.yml").read_text("utf-8")
    name = re.compile(r"cartnet_\w+")

    assert set(name.findall(rules)) <= set(name.findall(metrics.generate()))


def test_every_maximum_is_listed_or_marked_as_internal() -> None:
    assert limits.find_unlisted() == set(limits.INTERNAL.read_text("utf-8").split()), (
        "Name each limit once: in LISTED in tests/reference/limits.py if users can"
        " reach it, and otherwise in tests/reference/internal_limits.txt."
    )


def test_the_explained_invariants_are_those_that_checks_name() -> None:
    prefixes = find_in_sources("cartnet/verification", r'"((?:[A-Z]\d+ )+)')
    named = set(" ".join(prefixes).split())
    guarantees = {code for code in named if code[0] in "SLPBU"} | {"W1"}
    scripted = {"D6", "D7", "D8"}

    explained = set(", ".join(invariants.find_invariants()).split(", "))

    assert explained - scripted == named - guarantees
