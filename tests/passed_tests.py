"""The pytest plugin that lets ``.ci/full --resume`` go on where a run has failed."""

from collections.abc import Generator
from pathlib import Path

import pytest

SHARED_SCOPES = {"class", "module", "package"}
"""The session's fixtures are not included, because their teardown checks nothing."""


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
    """A file with the id of one test on each line.

    The teardown of a shared fixture, such as a cluster, checks what all its tests did,
    but pytest blames only the last one. Such tests are therefore added at the end of
    the session, and only if all those teardowns have run and passed.
    """

    def __init__(self, path: Path, config: pytest.Config) -> None:
        self._path = path
        self._config = config
        self._not_passed: set[str] = set()
        self._passed_with_shared_fixtures: list[str] = []
        self._shared_fixtures_passed = True
        self._ends_shared_fixture = False

    def pytest_collection_modifyitems(self, items: list[pytest.Item]) -> None:
        passed = set(self._path.read_text("utf-8").splitlines())
        deselected = [item for item in items if item.nodeid in passed]
        items[:] = [item for item in items if item.nodeid not in passed]
        self._config.hook.pytest_deselected(items=deselected)

    def pytest_fixture_post_finalizer(self, fixturedef: pytest.FixtureDef) -> None:
        self._ends_shared_fixture |= fixturedef.scope in SHARED_SCOPES

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_makereport(
        self, item: pytest.Function
    ) -> Generator[None, pytest.TestReport, pytest.TestReport]:
        report = yield
        fixtures = item._fixtureinfo.name2fixturedefs.values()
        report.shares_fixture = any(e[-1].scope in SHARED_SCOPES for e in fixtures)
        report.ends_shared_fixture = self._ends_shared_fixture
        self._ends_shared_fixture = False
        return report

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        if hasattr(self._config, "workerinput"):
            return  # xdist's controller gets the same report.
        if not report.passed:
            self._not_passed.add(report.nodeid)
            # The report of a worker's crash lacks the attribute.
            if getattr(report, "ends_shared_fixture", True):
                self._shared_fixtures_passed = False
        if report.when == "teardown" and report.nodeid not in self._not_passed:
            if report.shares_fixture:
                self._passed_with_shared_fixtures.append(report.nodeid)
            else:
                self._add([report.nodeid])

    def pytest_sessionfinish(self, exitstatus: int) -> None:
        has_ended = exitstatus in (pytest.ExitCode.OK, pytest.ExitCode.TESTS_FAILED)
        if has_ended and self._shared_fixtures_passed:
            self._add(self._passed_with_shared_fixtures)

    def _add(self, tests: list[str]) -> None:
        with self._path.open("a", encoding="utf-8") as file:
            file.writelines(f"{test}\n" for test in tests)
