"""Fixtures for all tests, including the setup that trial's TestCases expect."""

import fcntl
import gc
import os
import signal
import sys
from collections.abc import Generator, Iterator
from functools import cache
from importlib import import_module
from pathlib import Path
from typing import Any

import pytest
from werkzeug.routing import Rule

from cartnet.web.pages import templates
from tests.databases import reusing_connections
from tests.postgres.server import BIN, Server, running
from tests.system import forks

pytest_plugins = [
    "tests.passed_tests",
    "tests.prose_check",
    "tests.strict_warnings",
    "tests.tiers",
]

GC_THRESHOLD_OBJECTS = 200_000
"""Few objects outlive this many allocations, so collections have little to scan."""


@pytest.hookimpl(wrapper=True)
def pytest_collection() -> Generator[None, object, object]:
    """Keep the garbage collector away from the test modules, which live to the end.

    That speeds up their import, and the simulator's garbage collections.
    """
    gc.disable()
    try:
        return (yield)
    finally:
        gc.collect()
        gc.freeze()
        gc.set_threshold(GC_THRESHOLD_OBJECTS)
        gc.enable()


@pytest.hookimpl(wrapper=True)
def pytest_make_collect_report(
    collector: pytest.Collector,
) -> Generator[None, pytest.CollectReport, pytest.CollectReport]:
    """Let only one worker at a time import a given test module.

    The first compiles the module and its imports, and the others read its bytecode.
    Otherwise all the workers would compile the same files at the same moment.
    """
    if not isinstance(collector, pytest.Module):
        return (yield)
    with collector.path.open("rb") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        return (yield)


@pytest.fixture(scope="session", autouse=True)
def _signals() -> None:
    """Make sure that child processes do not ignore SIGINT and SIGHUP.

    Children inherit ignored signals. A shell's background jobs ignore SIGINT, and nohup
    ignores SIGHUP.
    """
    signal.signal(signal.SIGINT, signal.default_int_handler)
    if signal.getsignal(signal.SIGHUP) is signal.SIG_IGN:
        # Handlers are not inherited, so children get the default action.
        signal.signal(signal.SIGHUP, lambda number, frame: None)


@pytest.fixture(scope="session", autouse=True)
def _environment() -> None:
    """Remove the variables that the tests' subprocesses must not inherit.

    A pytest that a test starts has other plugins, and would refuse this run's options.
    The first ``S3Bucket`` would remove the variables for AWS in the middle of the run.
    """
    for name in list(os.environ):
        if name == "PYTEST_ADDOPTS" or name.startswith("AWS_"):
            del os.environ[name]


@pytest.fixture(scope="session", autouse=True)
def _compiled_routes() -> Iterator[None]:
    """Let Werkzeug compile each route once, instead of for each test's web server.

    Compiling all routes takes longer than most HTTP tests.
    """
    compile_, known = Rule.compile, {}

    def compile_once(rule: Rule) -> None:
        if rule.rule not in known:
            before = dict(vars(rule))
            compile_(rule)
            known[rule.rule] = {
                name: value
                for name, value in vars(rule).items()
                if name == "arguments" or value is not before.get(name)
            }
        vars(rule).update(known[rule.rule])

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Rule, "compile", compile_once)
        yield


@pytest.fixture(scope="session", autouse=True)
def _compiled_templates() -> Iterator[None]:
    """Compile each template once, instead of in every test that shows a page."""
    compile_, known = templates._Environment.compile, {}

    def compile_once(environment: Any, *arguments: Any) -> Any:
        if arguments not in known:
            known[arguments] = compile_(environment, *arguments)
        return known[arguments]

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(templates._Environment, "compile", compile_once)
        yield


@pytest.fixture(scope="session", autouse=True)
def _cheap_trial_support() -> Iterator[None]:
    """Remove two costs that pytest and trial add to each test.

    pytest parses Twisted's metadata to find its version. trial visits every module to
    clear its record of warnings, which Python does itself when trial sets a filter.
    If a new release renames either private function, the tests only get slower.
    """
    import_module("twisted.trial.unittest")  # pytest finds no version before this.
    trial = sys.modules.get("twisted.trial._synctest")
    plugin = sys.modules.get("_pytest.unittest")
    with pytest.MonkeyPatch.context() as patch:
        if hasattr(trial, "_setWarningRegistryToNone"):
            patch.setattr(trial, "_setWarningRegistryToNone", lambda modules: None)
        if find_version := getattr(plugin, "_get_twisted_version", None):
            patch.setattr(plugin, "_get_twisted_version", cache(find_version))
        yield


@pytest.fixture(scope="session", autouse=True)
def _working_folder(tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    """Work in a temporary folder, as trial does. ``mktemp`` creates paths there."""
    before = Path.cwd()
    os.chdir(tmp_path_factory.mktemp("tests"))
    yield
    os.chdir(before)


@pytest.fixture(scope="session", autouse=True)
def _fork_servers(_environment: None) -> Iterator[None]:
    """This comes after ``_environment``, because a later change prevents forks."""
    with forks.enabled():
        yield


@pytest.fixture(autouse=True)
def _reused_connections() -> Iterator[None]:
    with reusing_connections():
        yield


@pytest.fixture
def cold_starts(monkeypatch: pytest.MonkeyPatch) -> None:
    """Start each process of a ``ProcessCluster`` in a new interpreter, as users do."""
    monkeypatch.setattr(forks, "servers", None)


@pytest.fixture(scope="session")
def server() -> Iterator[Server]:
    """A PostgreSQL server shared by all tests in this process."""
    if BIN is None:
        pytest.skip("there is no PostgreSQL here")
    with running() as server:
        yield server
