"""A cluster with a console, and a browser before it: one of each for all tests here.

They end with the last of these: an idle cluster takes a tenth of a core.
"""

from __future__ import annotations

import os
import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest
from playwright.sync_api import Browser, Playwright, sync_playwright

from tests.browser.scenes import furnish
from tests.browser.visits import Shop, Visits, visiting
from tests.postgres.server import Server
from tests.system.clusters import ProcessCluster, temporary_cluster

CHROMIUM = (
    os.environ.get("CARTNET_CHROMIUM")
    or shutil.which("chromium-headless-shell")
    or shutil.which("chromium")
)
"""The shell is Chromium without its windows, which take half of the tests' time."""


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Nothing here can be tried without a browser."""
    if CHROMIUM is None:
        reason = "no chromium: install it, or name one in CARTNET_CHROMIUM"
        for item in items:
            if Path(__file__).parent in item.path.parents:
                item.add_marker(pytest.mark.skip(reason=reason))


def pytest_configure(config: pytest.Config) -> None:
    marker = "engines(*names): what has the shop's objects, if not replicas alone"
    config.addinivalue_line("markers", marker)


def pytest_generate_tests(metafunc: pytest.Metafunc) -> None:
    """Run each test on replicas, or on the engines that its marker names.

    Those run on PostgreSQL, too, in which it matters what the engine answers, or how
    soon a page hears of what others have done. What is left is the pages' own doing,
    or that of replicas.
    """
    if "cluster" in metafunc.fixturenames:
        marker = metafunc.definition.get_closest_marker("engines")
        engines = [
            pytest.param(name, id=pytest.HIDDEN_PARAM if name == "replicas" else name)
            for name in (marker.args if marker else ("replicas",))
        ]
        metafunc.parametrize("cluster", engines, indirect=True, scope="package")


def launch(playwright: Playwright) -> Browser:
    """A browser that finds this machine alone.

    Else it would ask its maker's servers about every form that a page shows.
    """
    known = ("EXCLUDE localhost", "EXCLUDE 127.0.0.1")
    nobody_else = f"--host-resolver-rules={', '.join(('MAP * ~NOTFOUND', *known))}"
    return playwright.chromium.launch(
        executable_path=CHROMIUM,
        args=[nobody_else, "--disable-dev-shm-usage", "--disable-gpu"],
    )


@pytest.fixture(scope="package")
def chromium() -> Iterator[Browser]:
    with sync_playwright() as playwright:
        browser = launch(playwright)
        yield browser
        browser.close()


@pytest.fixture(scope="package")
def cluster(
    request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[ProcessCluster]:
    """The whole cluster in one process, with its console."""
    folder = tmp_path_factory.mktemp("browser") / "cluster"
    if request.param == "postgresql":
        server: Server = request.getfixturevalue("server")
        engine = server.database(folder.parent.name)
        started = temporary_cluster(folder, {"lb": 1}, console=True, engine=engine)
    else:
        started = temporary_cluster(folder, console=True, extra="chaos = yes\n")
    with started as cluster:
        cluster.start_all()
        yield cluster


@pytest.fixture(scope="package")
def stocked(cluster: ProcessCluster) -> Iterator[Shop]:
    """The shop's other side: its operator, and accounts that no other test has."""
    with cluster.operator() as operator:
        yield Shop(cluster, operator)


@pytest.fixture
def shop(stocked: Shop) -> Shop:
    """The shop without the items of other tests, which would fill the page."""
    stocked.operator.call("reset_inventory")
    return stocked


@pytest.fixture(scope="module")
def furnished(stocked: Shop) -> Shop:
    """The shop with the items that the scenes show."""
    furnish(stocked)
    return stocked


@pytest.fixture
def visits(chromium: Browser, cluster: ProcessCluster) -> Iterator[Visits]:
    """Browsers that share nothing, each with a page; what it complains of fails."""
    with visiting(chromium, cluster) as visits:
        yield visits
