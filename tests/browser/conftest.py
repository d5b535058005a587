"""Fixtures for the browser tests, which share one cluster and one Chromium.

Both stop after this package's last test, because an idle cluster still uses a tenth of
a CPU core.
"""

import os
import shutil
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest
from playwright.sync_api import Browser, Playwright, sync_playwright

from tests.browser.browsers import Browsers, ShopHelper, open_browsers
from tests.browser.scenes import add_sample_items
from tests.postgres.server import Server
from tests.system import surroundings
from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.surroundings import (  # noqa: F401
    function_timeout,
    in_memory,
    is_marked,
    module_timeout,
    shop_folders,
    shop_timeout,
    tmp_path,
)

CHROMIUM = (
    os.environ.get("CARTNET_CHROMIUM")
    or shutil.which("chromium-headless-shell")
    or shutil.which("chromium")
)
"""The path of Chromium. The headless shell is preferred: it halves the test time."""


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Skip the browser tests if Chromium is not installed."""
    if CHROMIUM is None:
        reason = "no chromium: install it, or name one in CARTNET_CHROMIUM"
        for item in items:
            if Path(__file__).parent in item.path.parents:
                item.add_marker(pytest.mark.skip(reason=reason))


def pytest_configure(config: pytest.Config) -> None:
    marker = "engines(*names): the storage engines to test on (default: replicas)"
    config.addinivalue_line("markers", marker)
    surroundings.pytest_configure(config)


def pytest_generate_tests(metafunc: pytest.Metafunc) -> None:
    """Run each test on replicas, or on the engines that its ``engines`` marker names.

    A test should also run on PostgreSQL if it depends on the engine's responses, or on
    how quickly a page learns of other users' changes. Only the full tier does that.

    The shared cluster is replaced for a test that needs the product's timeout.
    """
    if "cluster" in metafunc.fixturenames:
        marker = metafunc.definition.get_closest_marker("engines")
        is_real = is_marked(metafunc.definition, "real_timeout")
        engines = [
            pytest.param((name, is_real), id=pytest.HIDDEN_PARAM)
            if name == "replicas"
            else pytest.param((name, is_real), id=name, marks=pytest.mark.full)
            for name in (marker.args if marker else ("replicas",))
        ]
        metafunc.parametrize("cluster", engines, indirect=True, scope="package")


def launch(playwright: Playwright, *rules: str) -> Browser:
    """Launch a Chromium that can resolve only localhost.

    Otherwise it would contact Google's servers about every form on a page.

    :param rules: exceptions for a network namespace, as ``MAP shop.example 10.0.0.1``.
    """
    rules += ("MAP * ~NOTFOUND", "EXCLUDE localhost", "EXCLUDE 127.0.0.1")
    resolver_rules = f"--host-resolver-rules={', '.join(rules)}"
    return playwright.chromium.launch(
        executable_path=CHROMIUM,
        args=[resolver_rules, "--disable-dev-shm-usage", "--disable-gpu"],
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
    """Run the whole cluster, including its console, in one process."""
    engine, is_real = request.param
    with ExitStack() as stack:
        on_disk = tmp_path_factory.mktemp("browser")
        folder = stack.enter_context(in_memory(on_disk, request.session)) / "cluster"
        if engine == "postgresql":
            server: Server = request.getfixturevalue("server")
            url = server.database(on_disk.name)
            started = temporary_cluster(folder, {"lb": 1}, console=True, engine=url)
        else:
            started = temporary_cluster(folder, console=True, extra="chaos = yes\n")
        with shop_timeout(is_real=is_real):
            cluster = stack.enter_context(started)
        cluster.start_all()
        yield cluster


@pytest.fixture(scope="package")
def shared_shop(cluster: ProcessCluster) -> Iterator[ShopHelper]:
    """Provide operator access to the cluster's shop, shared by all tests."""
    with cluster.operator() as operator:
        yield ShopHelper(cluster, operator)


@pytest.fixture
def shop(shared_shop: ShopHelper) -> ShopHelper:
    """Provide the shop, after removing the items that earlier tests added."""
    shared_shop.operator.call("reset_inventory")
    return shared_shop


@pytest.fixture(scope="module")
def sample_shop(shared_shop: ShopHelper) -> ShopHelper:
    """Provide the shop with the sample catalogue that the scenes need."""
    shared_shop.operator.call("reset_inventory")
    add_sample_items(shared_shop)
    return shared_shop


@pytest.fixture
def browsers(chromium: Browser, cluster: ProcessCluster) -> Iterator[Browsers]:
    """Provide isolated browser contexts. An unexpected page error fails the test."""
    with open_browsers(chromium, cluster) as browsers:
        yield browsers
