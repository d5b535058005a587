"""The shop's own pages in the storefront."""

from tests.web.pages.documents import sitemap_urls
from tests.web.pages.shop_fixture import ORIGIN, PagesTestCase


class ContentPageTests(PagesTestCase):
    """A page from its creation to its removal."""

    def write(self, method: str, path: str, body: object = None) -> None:
        token = f"Bearer {self._session}"
        response = self.console.request(
            method, f"/api/v1{path}", body, Authorization=token
        )
        self.assertLess(response.status, 300, response.body)

    def test_page_is_shown_until_it_is_removed(self) -> None:
        """Each edit shows at once. The footer and the sitemap lead to the page."""
        links = [{"name": "Terms", "url": "/pages/terms"}]
        self.write("PATCH", "/settings", {"expected_version": 0, "pages": links})
        for text in ("<b>{{ 1 }}", "Returns"):
            self.write("PUT", "/pages/terms", {"title": "<i>", "text": f"# {text}"})
            page = self.page("/pages/terms")
            self.assertEqual(page.texts("article/*"), ["<i>", text])
        self.assertEqual(page.canonical, f"{ORIGIN}/pages/terms")
        self.assertIn("/pages/terms", page.values("footer//a", "href"))
        self.assertEqual(sitemap_urls(self.get, ORIGIN), ["/", "/pages/terms"])

        self.write("DELETE", "/pages/terms")

        for path in ("/pages/terms", "/pages/No%20such", "/sitemap-pages.xml"):
            self.assertEqual(self.console.request("GET", path).status, 404, path)
