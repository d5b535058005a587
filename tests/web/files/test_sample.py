"""Loading and removing the sample catalogue over HTTP."""

from pathlib import Path
from typing import Any

import pytest
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.resources import resource
from cartnet.web.files.sample.handlers import SAMPLE
from cartnet.web.files.sample.items import sample_items
from tests.shop.pictures.replicas import PictureGroup
from tests.web.http_harness import ConsoleHarness, asset_folder

pytestmark = pytest.mark.standard

COUNT = len(list(sample_items()))


class SampleTests(SynchronousTestCase):
    def setUp(self) -> None:
        library = PictureGroup(Path(self.mktemp())).library
        self.addCleanup(library.stop)
        self.console = ConsoleHarness(
            asset_folder(Path(self.mktemp())), pictures=library
        )
        self.addCleanup(self.console.stop)
        self.bearer = f"Bearer {self.console.operator()}"

    def api(self, method: str, path: str = "/catalogue/sample", **body: Any) -> Any:
        response = self.console.api(
            method, path, body or None, Authorization=self.bearer
        )
        self.assertLess(response.status, 300, response.body)
        return response.json

    def items(self) -> dict[str, Any]:
        return {item["id"]: item for item in self.api("GET", "/items")["items"]}

    def test_new_shop(self) -> None:
        """The sample replaces A, B and C, with prices and pictures intact."""
        self.assertEqual(
            self.api("POST"), {"items": COUNT, "added": COUNT, "removed": 3}
        )

        stored = self.items()
        self.assertEqual(
            len({each.get("group", key) for key, each in stored.items()}), 16
        )
        self.assertEqual(stored["sample-bowl"]["compare_at_price"], 4500)
        self.assertEqual(stored["sample-plates"]["net_content"], "4 pcs")
        self.assertIn("brand", stored["sample-mug-ink"])
        self.assertIn("## Care", stored["sample-casserole-ink"]["description_markdown"])
        for item in sample_items():
            self.assertEqual(stored[item.id]["price"], item.price)
            self.assertEqual(stored[item.id].get("options"), item.options)
        shown = self.console.request(
            "GET", f"/pictures/{stored['sample-jug']['picture']}"
        )
        self.assertEqual(
            shown.body, (resource("web_console") / "sample/jug.webp").read_bytes()
        )
        self.assertEqual(self.api("GET")["items"], COUNT)

    @pytest.mark.full
    def test_owners_items_are_left_alone(self) -> None:
        """Neither loading, repeating nor removing touches what the owner has made."""
        self.api("PUT", "/inventory/sample-jug", name="My jug", price=5, stock=1)
        self.api("PATCH", "/inventory/sample-jug", hidden=True)
        own = self.items()

        self.assertEqual(self.api("POST")["added"], COUNT - 1)
        self.api("PATCH", "/inventory/sample-lamp", stock=0, price=7, hidden=True)
        edited = self.items()
        self.assertEqual(self.api("POST")["added"], 0)
        self.api("DELETE", "/inventory/sample-vase")
        self.assertEqual(self.api("POST")["added"], 1)
        self.assertEqual(self.items(), edited)

        self.assertEqual(self.api("DELETE")["removed"], COUNT - 1)
        self.assertEqual(self.items(), own)

    @pytest.mark.full
    def test_language_and_currency(self) -> None:
        self.api(
            "PATCH", "/settings", expected_version=0, language="de", currency="JPY"
        )
        self.api("POST")

        teapot = self.items()["sample-teapot"]
        self.assertEqual((teapot["name"], teapot["price"]), ("Teekanne", 5800))

    def test_only_staff_on_this_site(self) -> None:
        customer = {"Authorization": f"Bearer {self.console.token()}"}
        elsewhere = {"Authorization": self.bearer, "Origin": "https://other.example"}
        for method in ("GET", "POST", "DELETE"):
            for headers, status in (({}, 401), (customer, 403), (elsewhere, 403)):
                response = self.console.request(method, SAMPLE, None, **headers)
                self.assertEqual(response.status, status)
        self.assertEqual(list(self.items()), ["A", "B", "C"])
