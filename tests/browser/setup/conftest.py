"""Fixtures that give each test a new shop."""

import pytest

from tests.browser.browsers import UNREPLICATED, ShopHelper, open_browsers
from tests.system.clusters import temporary_cluster


@pytest.fixture
def new_cluster(tmp_path):
    """Provide a cluster that has not started, so that a test can configure it."""
    with temporary_cluster(tmp_path / "shop", UNREPLICATED, console=True) as cluster:
        yield cluster


@pytest.fixture
def shop(new_cluster):
    new_cluster.start_all()
    with new_cluster.operator() as operator:
        yield ShopHelper(new_cluster, operator)


@pytest.fixture
def browsers(chromium, new_cluster):
    with open_browsers(chromium, new_cluster) as browsers:
        yield browsers
