"""The examples in release 0.1.0's HTTP documentation still work."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

from twisted.trial.unittest import SynchronousTestCase

from cartnet.web.http.routes import ROUTES
from tests.released import source
from tests.released.comparison import differences
from tests.web.documented_examples import ExampleRunner, comparable
from tests.web.http_harness import ConsoleHarness, asset_folder


class ReleasedPageTests(SynchronousTestCase):
    """Responses contain everything that the page shows, and may contain more."""

    def setUp(self) -> None:
        page = (source() / "docs" / "api.md").read_text("utf-8")
        self.page = page.replace("TOKEN", "$SESSION")
        self.console = ConsoleHarness(asset_folder(Path(self.mktemp())))
        self.addCleanup(self.console.stop)

    def compare(self, examples: list[tuple[str, Any, str]]) -> None:
        for where, got, shown in examples:
            today, released = comparable(got, shown)
            self.assertEqual(list(differences(where, released, today)), [])

    def test_requests(self) -> None:
        examples = list(ExampleRunner(self.console).run_requests(self.page))
        self.assertGreater(len(examples), 12)
        self.compare(examples)

    def test_frames(self) -> None:
        self.console.token("ann")
        examples = list(ExampleRunner(self.console).run_frames(self.page))
        self.assertGreater(len(examples), 4)
        self.compare(examples)

    def test_tables(self) -> None:
        """Every route on the page still exists."""
        routes = re.findall(r"(?m)^\| `([A-Z]+) (/\S+)`", self.page)
        self.assertGreater(len(routes), 15)
        self.assertLessEqual({*routes}, {(each.method, each.path) for each in ROUTES})
