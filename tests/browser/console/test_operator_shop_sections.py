"""The warnings about hosts whose ``[shop]`` sections differ, on both engines."""

from pathlib import Path

import pytest
from playwright.sync_api import Browser, Route, expect

from tests.browser.browsers import ShopHelper, open_browsers, violations
from tests.browser.operator_page import open_page
from tests.system.clusters import temporary_cluster
from tests.system.customers import RetryingClient

USUAL = "[shop]\nname = Usual\ncurrency = CHF\nshipping = 590\n"
WARNING = "warning  {}: [shop] name, shipping: this host differs from "


@pytest.mark.parametrize("on_postgres", [False, True], ids=["replicas", "postgres"])
def test_every_host_warns_and_the_form_is_saved_as_shown(
    chromium: Browser, tmp_path: Path, request: pytest.FixtureRequest, on_postgres: bool
) -> None:
    """The web server has another file than the hosts of the balancers."""
    engine = request.getfixturevalue("server").database("files") if on_postgres else ""
    groups = {"lb": 2} if on_postgres else {"lb": 2, "s1": 1, "it": 1}
    with temporary_cluster(
        tmp_path / "shop", groups, engine=engine, console=True, extra=USUAL
    ) as cluster:
        cluster.warnings.append(r"warning  \S+ \[shop\] .+\n")
        usual = (cluster.folder / "cartnet.ini").read_text()
        other = usual.replace("Usual", "Other").replace("= 590", "= 990")
        (cluster.folder / "other.ini").write_text(other)
        first = [f"--replica={name}" for name in cluster.addresses if name != "lb1"]
        cluster.start("first", *first)
        cluster.start_replica("lb1")
        cluster.start("web", "--role", "console", "--config", "other.ini")
        for name in ("first", "lb1"):
            cluster.wait_for_output(name, WARNING.format("cartnet.ini"))
        cluster.wait_for_output("web", WARNING.format("other.ini") + "127.0.0.1 (lb")
        assert f"(web server on port {cluster.console_port})" in cluster.out("lb1")

        with (
            cluster.operator() as operator,
            open_browsers(chromium, cluster) as browsers,
        ):
            page = open_page(browsers, ShopHelper(cluster, operator), "settings")
            notice = page.locator("#shop-notices")
            expect(notice).to_contain_text("other values for name and shipping on 127")
            assert violations(page) == []

            page.route("**/settings", lambda route: save_through(operator, route))
            page.get_by_label("Tax number").fill("CHE-1")
            page.get_by_role("button", name="Save", exact=True).click()

            expect(notice).to_be_empty()
            saved = operator.call("get_settings")
            assert (saved["name"], saved["shipping"]) == ("Other", 990)
            assert saved["tax_number"] == "CHE-1"
        cluster.stop()


def save_through(operator: RetryingClient, route: Route) -> None:
    """Send the page's save to another host, as a load balancer might."""
    if route.request.method != "PATCH":
        route.fallback()
        return
    route.fulfill(json=operator.call("change_settings", route.request.post_data_json))
