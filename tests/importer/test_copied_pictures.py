"""An import keeps the copies of the pictures that it links to."""

from cartnet.shop.pictures import links
from tests.web.pages.shop_fixture import PagesTestCase

COPY = f"{'a' * 32}.jpg"
OLD, OTHER = "https://old.example/a.jpg", "https://old.example/b.jpg"


class CopiedPictureTests(PagesTestCase):
    def send(self, *rows: str):
        file = "\n".join(("id,name,price,picture", *rows)).encode()
        bearer = f"Bearer {self._session}"
        return self.console.api("POST", "/catalogue", file, Authorization=bearer).json

    def test_second_import_keeps_the_copy(self) -> None:
        self.patch(links, "LINKS_PER_CALL_MAX", 1)
        rows = f"cap,Cap,1.00,{OTHER}", f"hat,Hat,1.00,{OLD}"
        self.send(*rows)
        self.call("use_picture_copy", url=OLD, picture=COPY, items=["hat"])

        report = self.send(*rows, f"new,New,1.00,{OLD}")

        self.assertEqual([report[n] for n in ("added", "changed")], [1, 0])
        items = self.console.api("GET", "/inventory").json["items"]
        self.assertEqual([item["picture"] for item in items], [OTHER, COPY, COPY])
        self.assertIn("has copied 1 of the file's pictures", str(report["notices"]))
