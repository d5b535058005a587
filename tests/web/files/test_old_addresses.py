"""An imported file's old addresses lead to their products, or the report warns."""

import pytest

from tests.web.pages.shop_fixture import PagesTestCase

pytestmark = pytest.mark.standard

SQUARESPACE = "Product Page,Product URL,Title,SKU,Price,Visible\n"
PRESTASHOP = "ID,Name,Reference,Price tax excl.,URL rewritten\n"
LIST = "SKU,Name,Price,Product URL\n"


class OldAddressTests(PagesTestCase):
    def upload(self, file: str) -> str:
        """Import a file, and return its warnings about addresses."""
        bearer = f"Bearer {self._session}"
        headers = {"Authorization": bearer, "Content-Type": "text/csv"}
        sent = self.console.request(
            "POST", "/api/v1/catalogue", file.encode(), **headers
        )
        self.assertEqual(sent.status, 200, sent.body)
        texts = (each["text"] for each in sent.json["notices"] if each["warning"])
        return "\n".join(text for text in texts if "404" in text)

    def check(self, expected: dict[str, str | None]) -> None:
        for path, item in expected.items():
            location = self.console.request("GET", path).headers.get("location")
            self.assertEqual(location, item and f"/items/{item}", path)

    def test_squarespace(self) -> None:
        rows = "merch,mug,Mug,M,5.00,Yes\nsale,mug,Old mug,O,4.00,Yes\n"

        self.assertRegex(self.upload(SQUARESPACE + rows), "1 item.*: O ")
        self.check({"/merch/p/mug": "M", "/shop/mug": "M", "/merch/p/cup": None})

    def test_prestashop_tells_equal_slugs_apart(self) -> None:
        rows = "7,Diary,D,5.00,2031-diary\n8,Diary,E,6.00,2031-diary\n"

        self.assertEqual(self.upload(PRESTASHOP + rows), "")
        self.check(
            {
                "/7-2031-diary.html": "D",
                "/fr/paper/8-41-2031-diary-4006381333931.html": "E",
                "/9-2031-diary.html": None,
            }
        )

    def test_feed(self) -> None:
        paths = {
            "/products/hat?variant=1": "H",
            "/product-page/m%C3%BCtze": "M",
            "/shop/men/tie/": "T",
            "/men/3-cap.html": "C",
        }
        file = "id,title,price,availability,link\n" + "".join(
            f"{item},{item},5.00 EUR,in stock,https://old.example{path}\n"
            for path, item in paths.items()
        )

        self.assertEqual(self.upload(file), "")
        self.check({**paths})

    def test_other_addresses_get_a_warning(self) -> None:
        for file, warning in {
            f"{LIST}H,Hat,5.00,old.example/p.php?id=7\n": '"/p.php?id=7"',
            f"{LIST}C,Cap,5.00,cap\n": "only the slug",
            "sku,product_online,name,price,url_key\nT,1,Tie,5.00,tie\n": '"/tie.html"',
            "Item,Name,Is Visible,Price,Product URL\nProduct,Bib,Y,5,/bib/\n": "/bib/",
        }.items():
            self.assertIn(warning, self.upload(file))
        self.check({"/products/cap": "C"})

    def test_a_suppliers_links_replace_no_address(self) -> None:
        self.put("H", handle="hat")

        self.assertEqual(self.upload(f"{LIST}H,Hat,9.00,/products/h-77\n"), "")
        self.check({"/products/hat": "H", "/products/h-77": None})

    def test_links_change_neither_ids_nor_groups(self) -> None:
        self.upload("Name,Price,URL\nHat,5.00,/products/a\nCap,6.00,/products/a\n")

        for item in ("hat", "cap"):
            self.assertNotIn("group", self.call("get_item", item=item))

    def test_stored_redirect_wins(self) -> None:
        self.put("H", handle="hat")
        moved = {"source": "/shop/p/hat", "target": "/items/X"}
        self.call("put_redirects", redirects=[moved])

        self.check({"/shop/p/hat": "X"})
