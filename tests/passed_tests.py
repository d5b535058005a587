"""The pytest plugin that lets ``.ci/full --resume`` go on where a run has failed."""

from __future__ import annotations

from pathlib import Path

import pytest


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption(
        "--passed",
        metavar="FILE",
        type=Path,
        help="leave out the tests that this file lists, and add those that pass",
    )


def pytest_configure(config: pytest.Config) -> None:
    if (path := config.getoption("passed")) is None:
        return
    config.pluginmanager.register(PassedTests(path.absolute(), config))


class PassedTests:
    """A file with the id of one test on each line."""

    def __init__(self, path: Path, config: pytest.Config) -> None:
        self._path = path
        self._config = config
        self._not_passed: set[str] = set()

    def pytest_collection_modifyitems(self, items: list[pytest.Item]) -> None:
        passed = set(self._path.read_text("utf-8").splitlines())
        deselected = [item for item in items if item.nodeid in passed]
        items[:] = [item for item in items if item.nodeid not in passed]
        self._config.hook.pytest_deselected(items=deselected)

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        if hasattr(self._config, "workerinput"):
            return  # xdist's controller gets the same report.
        if not report.passed:
            self._not_passed.add(report.nodeid)
        if report.when == "teardown" and report.nodeid not in self._not_passed:
            with self._path.open("a", encoding="utf-8") as file:
                print(report.nodeid, file=file)
