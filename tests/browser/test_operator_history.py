"""Charts and timeline of the days before a start."""

from __future__ import annotations

import time
from pathlib import Path

from playwright.sync_api import Browser, expect

from cartnet.web.monitoring.history import ConsoleHistory
from cartnet.web.monitoring.report import Event
from cartnet.web.monitoring.timeline import TIMELINE_SHOWN_FIRST
from tests.browser.operating import open_page
from tests.browser.visits import Shop, visiting
from tests.system.clusters import temporary_cluster
from tests.web.monitoring.test_history import report

DAY = 86_400


def test_days_ago(chromium: Browser, tmp_path: Path) -> None:
    """A new page of a new process shows them."""
    with temporary_cluster(
        tmp_path / "c", {"lb": 1, "s1": 1, "it": 1}, console=True
    ) as cluster:
        logs, then = cluster.folder / "logs", int(time.time()) - 3 * DAY
        logs.mkdir()
        history = ConsoleHistory(logs, str(cluster.console_port), lambda: {"A": 7})
        for at in range(then, then + DAY, 30):
            history.add_report(report(at, 321))
        for n in range(1, TIMELINE_SHOWN_FIRST + 9):
            history.add_event(
                Event(n, then + n, "died", "s1", "s1r0", 1, f"death {n}.")
            )
        history.close()
        cluster.start_all()
        with cluster.operator() as operator, visiting(chromium, cluster) as visits:
            page = open_page(visits, Shop(cluster, operator), "charts")
            page.get_by_role("button", name="7 d").click()
            page.get_by_role("button", name="Operations a second as a table").click()
            expect(page.get_by_role("table")).to_contain_text("321")
            page.goto("/operator#timeline")
            expect(page.locator(".entry").last).to_contain_text("death 1.")
