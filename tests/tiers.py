"""The pytest plugin that selects one of three tiers of tests.

Each tier includes the ones before it:

- ``quick``: tests that run in one process, and one smoke test of a real cluster.
- ``standard``: adds a sample of every slow folder. This is the default.
- ``full``: every test.

A test belongs to the tier that its closest marker names. Without a marker it is
``full`` in a slow folder, and ``quick`` elsewhere. Tests that the command line names by
path run whatever their tier, unless ``--tier`` is given too.
"""

from __future__ import annotations

from pathlib import Path

import pytest

TIERS = ("quick", "standard", "full")

SLOW_FOLDERS = [
    Path(__file__).with_name(name)
    for name in ("browser", "postgres", "released", "simulator", "system")
]


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption(
        "--tier",
        choices=TIERS,
        help="which tests to run (default: standard, or all tests in the given paths)",
    )


def pytest_configure(config: pytest.Config) -> None:
    for tier in TIERS:
        config.addinivalue_line(
            "markers", f"{tier}: the first tier that runs this test"
        )


def pytest_collection_modifyitems(
    config: pytest.Config, items: list[pytest.Item]
) -> None:
    has_paths = config.args_source is pytest.Config.ArgsSource.ARGS
    tier = config.getoption("tier") or ("full" if has_paths else "standard")
    included = TIERS[: TIERS.index(tier) + 1]
    deselected = [item for item in items if tier_of(item) not in included]
    items[:] = [item for item in items if tier_of(item) in included]
    config.hook.pytest_deselected(items=deselected)


def tier_of(item: pytest.Item) -> str:
    """Return the first tier that runs a test."""
    for marker in item.iter_markers():
        if marker.name in TIERS:
            return marker.name
    is_slow = any(item.path.is_relative_to(folder) for folder in SLOW_FOLDERS)
    return "full" if is_slow else "quick"
