"""The pytest plugin that selects one of three tiers of tests.

Each tier includes the ones before it:

- ``quick``: tests that run in one process, and one smoke test of a real cluster.
- ``standard``: adds a sample of every slow folder. This is the default.
- ``full``: every test.

A test belongs to the tier that its closest marker names. Without a marker it is
``full`` in a slow folder, and ``quick`` elsewhere. Tests that the command line names by
path run whatever their tier, unless ``--tier`` is given too.

Below the full tier, randomised tests run only a fifth of their cases.
"""

from __future__ import annotations

from pathlib import Path

import pytest

from tests import run_fewer_cases

TIERS = ("quick", "standard", "full")

SLOW_FOLDERS = tuple(
    f"{Path(__file__).with_name(name)}/"
    for name in ("browser", "postgres", "released", "simulator", "system")
)


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption(
        "--tier",
        choices=TIERS,
        help="which tests to run (default: standard, or all tests in the given paths)",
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


def pytest_collection_modifyitems(
    config: pytest.Config, items: list[pytest.Item]
) -> None:
    included = TIERS[: TIERS.index(selected_tier(config)) + 1]
    deselected = [item for item in items if tier_of(item) not in included]
    items[:] = [item for item in items if tier_of(item) in included]
    config.hook.pytest_deselected(items=deselected)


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
    return config.getoption("tier") or ("full" if has_paths else "standard")


def tier_of(item: pytest.Item) -> str:
    """Return the first tier that runs a test."""
    of_parameters = item.callspec.marks if hasattr(item, "callspec") else []
    for marker in (*of_parameters, *item.iter_markers()):
        if marker.name in TIERS:
            return marker.name
    return "full" if str(item.path).startswith(SLOW_FOLDERS) else "quick"
