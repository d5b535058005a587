"""Keeping a WooCommerce shop's addresses with WordPress's own export."""

import pytest

from tests.importer.wordpress import EXPORT, PRODUCTS, export, post
from tests.web.pages.shop_fixture import PagesTestCase

pytestmark = pytest.mark.standard


class MoveTests(PagesTestCase):
    def send(self, method, path, body=None):
        bearer = f"Bearer {self._session}"
        return self.console.request(method, path, body, Authorization=bearer)

    def upload(self, text, path="catalogue"):
        response = self.send("POST", f"/api/v1/{path}", text.encode()).json
        return response.get("report", response)

    def handles(self):
        items = self.call("list_items")["items"]
        return {each["id"]: each["handle"] for each in items if each.get("handle")}

    def test_export_sets_only_handles(self) -> None:
        self.assertIn("no slugs", str(self.upload(PRODUCTS)["notices"]))
        self.put("own")

        report = self.upload(EXPORT, "catalogue?replace=true")

        self.assertEqual(
            [report[k] for k in ("added", "changed", "removed")], [0, 6, 0]
        )
        self.assertRegex(report["notices"][0]["text"], "need redirects: hamper$")
        self.get("/items/own")
        for text in (EXPORT, PRODUCTS):
            report = self.upload(text)
            self.assertEqual((report["changed"], report["unchanged"]), (0, 6))
            self.assertNotIn("no slugs", str(report["notices"]))
        self.assertEqual(
            self.handles(),
            {"JAM": "jam", "12": "чай", "CUP-S": "cup", "15": "cup"}
            | {"salt": "salt", "pepper": "pepper"},
        )

    def test_export_without_variations_needs_a_unique_name(self) -> None:
        self.upload(PRODUCTS)
        cups = [post(n, "Cup &amp; saucer", f"cup-{n}") for n in (13, 20)]
        self.assertIn("first import", self.upload(export(*cups))["error"]["message"])
        self.upload(export(cups[0]))
        self.assertEqual(self.handles(), {"CUP-S": "cup-13", "15": "cup-13"})

    def test_owners_handles_and_redirects_stay(self) -> None:
        self.put("own", group="Mug", option="S", handle="my-mug")
        self.put("1")
        text = export(post(1, "Mug", "mug"), post(2, "Jam", "jam", "1", old="jelly"))
        self.upload(text)
        self.assertEqual(self.handles(), {"own": "my-mug", "1": "jam"})
        self.upload("/produkt/jelly,/search", "redirects.csv")
        self.assertEqual(self.upload(text, "redirects.csv")["changed"], 0)

    def test_former_slugs_and_custom_permalinks(self) -> None:
        self.upload(PRODUCTS)
        self.upload(EXPORT)
        self.assertEqual(self.upload(EXPORT, "redirects.csv")["added"], 3)
        for path, item in {
            "/produkt/jelly/": "JAM",
            "/produkt/%d1%87%d0%b0%d0%b9/": "12",
            "/spices/pepper/": "pepper",
        }.items():
            location = self.send("GET", path).headers["location"]
            self.assertEqual(location, f"/items/{item}")
