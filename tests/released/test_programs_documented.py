"""The examples in release 0.1.0's HTTP documentation still work."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

import msgspec
from twisted.trial.unittest import SynchronousTestCase
from typing_extensions import override

from cartnet.web.http.routes import ROUTES
from tests.released import source
from tests.released.comparison import differences
from tests.web.documented_examples import DocumentedExamples, normalise


class ReleasedPageTests(DocumentedExamples, SynchronousTestCase):
    """Responses contain everything that the page shows, and may contain more."""

    @property
    def page(self) -> Path:
        return source() / "docs" / "api.md"

    @override
    def compare(self, got: Any, shown: str, where: str) -> None:
        expected = msgspec.json.decode(shown) if shown else ""
        released = normalise(expected, expected)
        today = normalise(got, expected)
        self.assertEqual(list(differences(where, released, today)), [])

    @override
    def test_tables(self) -> None:
        """Every route on the page still exists."""
        routes = re.findall(r"(?m)^\| `([A-Z]+) (/\S+)`", self.page.read_text("utf-8"))
        self.assertGreater(len(routes), 15)
        self.assertLessEqual({*routes}, {(each.method, each.path) for each in ROUTES})
