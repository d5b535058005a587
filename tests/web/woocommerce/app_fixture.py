"""An in-memory shop with a connected app."""

from base64 import b64encode
from typing import Any

from tests.web.http_harness import HttpResponse
from tests.web.pages.shop_fixture import PagesTestCase


def basic(key: dict[str, str]) -> str:
    """Return the ``Authorization`` header for an app key."""
    pair = f"{key['consumer_key']}:{key['consumer_secret']}"
    return f"Basic {b64encode(pair.encode()).decode()}"


class AppTestCase(PagesTestCase):
    """A shop with the app ``erp``, which may read and write but not record payments."""

    def setUp(self) -> None:
        super().setUp()
        self.key = self.create_key("erp")

    def staff(self, method: str, path: str, body: Any = None) -> HttpResponse:
        """Send a request to the shop's own API, as the operator."""
        bearer = f"Bearer {self._session}"
        return self.console.api(method, path, body, Authorization=bearer)

    def create_key(self, name: str, scope: str = "read_write", **more: Any) -> Any:
        created = self.staff("POST", "/apps", {"name": name, "scope": scope, **more})
        self.assertEqual(created.status, 201, created.body)
        return created.json

    def wc(
        self, method: str, path: str, body: Any = None, key: Any = None
    ) -> HttpResponse:
        """Send a request as the app. ``path`` may leave out ``/wp-json/wc/v3``."""
        if not path.startswith("/wp-json"):
            path = f"/wp-json/wc/v3/{path.lstrip('/')}"
        return self.console.request(
            method, path, body, secure=True, Authorization=basic(key or self.key)
        )
