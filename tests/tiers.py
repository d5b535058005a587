"""The pytest plugin that selects one of three tiers of tests.

Each tier includes the ones before it:

- ``quick``: fast tests that run in one process, a smoke test of a real cluster, and one
  simulation. This is the default.
- ``standard``: adds slower tests, and a sample of every slow folder.
- ``full``: every test.

A test belongs to the tier that its closest marker names. Without a marker it is
``full`` in a slow folder, and ``quick`` elsewhere. Tests that the command line names by
path run whatever their tier, unless ``--tier`` is given too.

Below the full tier, randomised tests run only a fifth of their cases.
"""

import math
import re
from collections import Counter
from collections.abc import Generator
from functools import cache
from pathlib import Path

import pytest

from tests import run_fewer_cases

TIERS = ("quick", "standard", "full")

SLOW_FOLDERS = tuple(
    f"{Path(__file__).with_name(name)}/"
    for name in ("browser", "postgres", "released", "simulator", "system")
)

SECONDS_MAX = {"quick": 1, "standard": 10}
"""``--list-slow`` names the tests that take longer than this."""

MODULES_LISTED = 15
"""``--list-slow`` also gives the durations of this many modules, the longest first."""

SMOKE_TESTS = ("tests/system/test_smoke.py", "tests/simulator/test_run.py")
"""These are in the quick tier although they are slow, so ``--list-slow`` omits them."""

MARKER = re.compile(rf"mark\.({'|'.join(TIERS)})\b")
MODULE_MARKER = re.compile(rf"\npytestmark = pytest\.{MARKER.pattern}\n")


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption(
        "--tier",
        choices=TIERS,
        help="which tests to run (default: quick, or all tests in the given paths)",
    )
    parser.addoption(
        "--without-quick",
        action="store_true",
        help="leave out the quick tier, because it has already run",
    )
    parser.addoption(
        "--list-slow",
        action="store_true",
        help="list the slowest modules, and the tests that have outgrown their tier",
    )
    parser.addoption(
        "--no-skips",
        action="store_true",
        help="fail if a test is skipped, for example because a program is missing",
    )


def pytest_configure(config: pytest.Config) -> None:
    if selected_tier(config) != "full":
        run_fewer_cases()
    for tier in TIERS:
        config.addinivalue_line(
            "markers", f"{tier}: the first tier that runs this test"
        )


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """Do not import a test module if none of its tests can be selected."""
    if not collection_path.match("test_*.py"):
        return None
    return possible_tiers(collection_path).isdisjoint(included_tiers(config)) or None


def pytest_collection_modifyitems(
    config: pytest.Config, items: list[pytest.Item]
) -> None:
    for path, tier in {(item.path, tier_of(item)) for item in items}:
        # Otherwise pytest_ignore_collect would silently drop the test from its tier.
        if tier not in possible_tiers(path):
            raise pytest.UsageError(f"{path} must name pytest.mark.{tier} itself.")
    included = included_tiers(config)
    deselected = [item for item in items if tier_of(item) not in included]
    items[:] = [item for item in items if tier_of(item) in included]
    config.hook.pytest_deselected(items=deselected)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item,
) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Add the tier to each report, because xdist's controller sees only reports."""
    report = yield
    report.tier = tier_of(item)
    return report


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    if not terminalreporter.config.getoption("list_slow"):
        return
    seconds = Counter()
    for reports in terminalreporter.stats.values():
        for report in reports:
            if isinstance(report, pytest.TestReport):
                seconds[report.nodeid.partition("::")[0]] += report.duration
    terminalreporter.section(f"the slowest modules, of {seconds.total():.0f} s in all")
    for module, total in seconds.most_common(MODULES_LISTED):
        terminalreporter.line(f"{total:5.1f} s {module}")
    slow = [
        report
        for report in terminalreporter.stats.get("passed", [])
        if report.duration > SECONDS_MAX.get(report.tier, math.inf)
        and not report.nodeid.startswith(SMOKE_TESTS)
    ]
    if slow:
        terminalreporter.section("tests that have outgrown their tier")
    for report in sorted(slow, key=lambda report: -report.duration):
        terminalreporter.line(f"{report.duration:5.1f} s {report.tier} {report.nodeid}")


def pytest_sessionfinish(session: pytest.Session) -> None:
    config = session.config
    if not config.getoption("no_skips") or hasattr(config, "workerinput"):
        return
    reporter = config.pluginmanager.get_plugin("terminalreporter")
    if reporter.stats.get("skipped"):
        session.shouldfail = "tests were skipped, which --no-skips forbids"
        session.exitstatus = session.exitstatus or pytest.ExitCode.TESTS_FAILED


def selected_tier(config: pytest.Config) -> str:
    has_paths = config.args_source is pytest.Config.ArgsSource.ARGS
    return config.getoption("tier") or ("full" if has_paths else "quick")


def included_tiers(config: pytest.Config) -> tuple[str, ...]:
    first = 1 if config.getoption("without_quick") else 0
    return TIERS[first : TIERS.index(selected_tier(config)) + 1]


def default_tier(path: Path) -> str:
    return "full" if str(path).startswith(SLOW_FOLDERS) else "quick"


@cache
def possible_tiers(path: Path) -> set[str]:
    """Return the tiers that a module's tests can have, judging by its text."""
    text = path.read_text("utf-8")
    named = {"full", *MARKER.findall(text)}  # The full tier imports every module.
    return named if MODULE_MARKER.search(text) else {*named, default_tier(path)}


def tier_of(item: pytest.Item) -> str:
    """Return the first tier that runs a test."""
    of_parameters = item.callspec.marks if hasattr(item, "callspec") else []
    for marker in (*of_parameters, *item.iter_markers()):
        if marker.name in TIERS:
            return marker.name
    return default_tier(item.path)
