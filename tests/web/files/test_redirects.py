"""Uploading and downloading redirects as a table."""

from pathlib import Path

import pytest
from twisted.trial.unittest import SynchronousTestCase

from cartnet.shop.redirects import rules
from cartnet.web.files import redirects
from tests.importer.files import excel
from tests.web.http_harness import ConsoleHarness, asset_folder

PATH = "/api/v1/redirects.csv"


class UploadTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.console = ConsoleHarness(asset_folder(Path(self.mktemp())))
        self.addCleanup(self.console.stop)
        self.bearer = f"Bearer {self.console.operator()}"

    def send(self, method, path, body=None):
        return self.console.request(method, path, body, Authorization=self.bearer)

    def counts(self, data):
        report = self.send("POST", PATH, data).json
        return report["added"], report["changed"], report["unchanged"]

    def test_round_trip(self) -> None:
        self.patch(rules, "REDIRECTS_PER_PAGE_MAX", 2)
        self.patch(redirects, "REDIRECTS_PER_CALL_MAX", 2)
        self.assertEqual(self.counts('/c,/\n"/b,ü",/\n/a_,/\n'.encode()), (3, 0, 0))
        self.assertEqual(self.counts(b"/C,/search\n/ab,/\n/a_,/\n"), (1, 1, 1))

        file = self.send("GET", PATH).body

        self.assertEqual(
            file.decode("utf-8-sig").split("\r\n"),
            [
                '"Redirect from","Redirect to"',
                *('"/C","/search"', '"/a_","/"', '"/ab","/"', '"/b,%C3%BC","/"', ""),
            ],
        )
        self.assertEqual(self.counts(file), (0, 0, 4))
        for search, source in (("A_", "/a_"), ("%C3%BC", "/b,%C3%BC"), ("sea", "/C")):
            found = self.send("GET", f"/api/v1/redirects?search={search}").json
            self.assertEqual([each["source"] for each in found["redirects"]], [source])

    @pytest.mark.full
    def test_file_past_the_limit_stores_nothing(self) -> None:
        self.patch(redirects, "REDIRECTS_MAX", 2)
        self.counts(b"/a,/")
        self.assertEqual(self.send("POST", PATH, b"/b,/\n/c,/").status, 413)
        self.assertEqual(self.send("GET", "/api/v1/redirects").json["total"], 1)

    @pytest.mark.full
    def test_needs_the_right_settings(self) -> None:
        body = {"name": "products", "rights": ["catalogue"]}
        self.bearer = (
            f"Bearer {self.send('POST', '/api/v1/tokens', body).json['token']}"
        )
        self.assertEqual(self.send("POST", PATH, b"/a,/").status, 403)
        self.assertEqual(self.send("GET", PATH).status, 403)

    @pytest.mark.full
    def test_workbook(self) -> None:
        self.assertEqual(self.counts(excel([["From", "To"], ["/a", "/"]])), (1, 0, 0))
        refused = self.send("POST", PATH, b"PK\x03\x04 and so on")
        self.assertIn("damaged", refused.json["error"]["message"])

    def test_missing_targets_are_reported(self) -> None:
        self.patch(redirects, "REDIRECTS_PER_CALL_MAX", 3)
        for name, hidden in (("cap", False), ("hat", True)):
            item = {"name": name, "price": 1, "stock": 0, "hidden": hidden}
            item |= {"handle": name, "category": f"Für dich > {name}"}
            self.send("PUT", f"/api/v1/inventory/{name}", item)
        self.send("PUT", "/api/v1/pages/us", {"title": "Us", "text": "Hello"})
        places = ("/items", "/products", "/categories/F%C3%BCr%20dich")
        good = [*(f"{at}/cap?a=1" for at in places), "/pages/us", "/items/moved"]
        dead = [f"{at}/{name}" for at in places for name in ("hat", "x", "%00")]
        good += ["/collections/fur-dich", "/collections/all"]
        dead += ["/items/CAP2", "/pages/them", "/dead/0", "/collections/hat"]
        rows = [f"/good/{at},{target}" for at, target in enumerate(good)]
        rows += [f"/dead/{at},{target}" for at, target in enumerate(dead)]
        # The page of an item that exists wins over a redirect from its address.
        rows += ["/items/moved,/items/cap", "/items/cap,/items/x"]
        expected = [*(f"/dead/{at}" for at in range(len(dead))), "/items/cap"]

        for _ in ("added", "unchanged"):
            report = self.send("POST", PATH, "\n".join(rows).encode()).json
            self.assertEqual([each["source"] for each in report["warnings"]], expected)
            self.assertEqual(report["warnings_count"], len(expected))

    def test_put_redirects_lists_missing_targets(self) -> None:
        pairs = {"/a": "/items/old", "/items/old": "/items/A", "/b": "/products/gone"}
        body = {"redirects": [{"source": s, "target": t} for s, t in pairs.items()]}
        self.assertEqual(
            self.send("POST", "/api/v1/redirects", body).json,
            {"total": 3, "missing": ["/products/gone"]},
        )
