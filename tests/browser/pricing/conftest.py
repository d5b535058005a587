"""A new shop for each test, because ended sales and invoices cannot be removed."""

from collections.abc import Iterator
from pathlib import Path

import pytest
from playwright.sync_api import Browser

from tests.browser.browsers import Browsers, ShopHelper, open_browsers
from tests.browser.shops import NEW_YORK, change_settings
from tests.system.clusters import temporary_cluster


@pytest.fixture(params=["replicas", "postgresql"])
def shop(request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[ShopHelper]:
    folder = tmp_path / "cluster"
    if request.param == "postgresql":
        engine = request.getfixturevalue("server").database(tmp_path.name)
        started = temporary_cluster(folder, {"lb": 1}, console=True, engine=engine)
    else:
        started = temporary_cluster(folder, {"lb": 1, "s1": 1, "it": 1}, console=True)
    with started as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            shop = ShopHelper(cluster, operator)
            change_settings(shop, {**NEW_YORK, "timezone": "America/New_York"})
            yield shop


@pytest.fixture
def browsers(chromium: Browser, shop: ShopHelper) -> Iterator[Browsers]:
    with open_browsers(chromium, shop.cluster) as browsers:
        yield browsers
