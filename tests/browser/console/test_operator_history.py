"""The charts and the timeline include data from before the process started."""

import time
from pathlib import Path

from playwright.sync_api import Browser, expect

from cartnet.web.monitoring.history import ConsoleHistory
from cartnet.web.monitoring.timeline import TIMELINE_SHOWN_FIRST
from cartnet.web.report import Event
from tests.browser.browsers import ShopHelper, log_in, open_browsers
from tests.browser.operator_page import open_page
from tests.system.clusters import temporary_cluster
from tests.web.monitoring.samples import report

DAY = 86_400


def test_history_from_days_ago_is_shown(chromium: Browser, tmp_path: Path) -> None:
    with temporary_cluster(
        tmp_path / "c", {"lb": 1, "s1": 1, "it": 1}, console=True
    ) as cluster:
        logs, start = cluster.folder / "logs", int(time.time()) - 3 * DAY
        logs.mkdir()
        history = ConsoleHistory(logs, str(cluster.console_port), lambda: {"A": 7})
        for at in range(start, start + DAY, 30):
            history.add_report(report(at, 321))
        for n in range(1, TIMELINE_SHOWN_FIRST + 9):
            history.add_event(
                Event(n, start + n, "died", "s1", "s1r0", 1, f"death {n}.")
            )
        history.close()
        cluster.start_all()
        with (
            cluster.operator() as operator,
            open_browsers(chromium, cluster) as browsers,
        ):
            page = open_page(browsers, ShopHelper(cluster, operator), "charts")
            page.get_by_role("button", name="7 d").click()
            page.get_by_role("button", name="Operations per second as a table").click()
            expect(page.get_by_role("table")).to_contain_text("321")
            page.goto("/operator#timeline")
            expect(page.locator(".entry").last).to_contain_text("death 1.")

            # Staff who may not see the products get the recorded stock.
            user = ShopHelper(cluster, operator).create_account()
            operator.call("put_staff", {"user": user, "rights": ["cluster"]})
            page = browsers.page()
            log_in(page, user)
            page.goto("/operator#charts")
            page.get_by_role("button", name="7 d").click()
            expect(page.get_by_label("Stock of").locator("option")).to_contain_text(
                ["Lowest six", "Total", "A"]
            )
