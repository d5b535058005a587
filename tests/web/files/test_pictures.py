"""Uploading and serving item pictures over HTTP."""

from __future__ import annotations

from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.limits import UPLOADED_PICTURE_BYTES_MAX
from tests.shop.pictures.photos import decode, encode, name_of, noise, small
from tests.shop.pictures.replicas import PictureGroup
from tests.web.http_harness import ConsoleHarness, HttpResponse, asset_folder


class PictureTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.group = PictureGroup(Path(self.mktemp()))
        self.addCleanup(self.group.library.stop)
        self.console = ConsoleHarness(
            asset_folder(Path(self.mktemp())), pictures=self.group.library
        )
        self.addCleanup(self.console.stop)
        self.bearer = f"Bearer {self.console.operator()}"

    def send(self, data: bytes, **headers: str) -> HttpResponse:
        headers = {"Authorization": self.bearer, "Content-Type": "image/png"} | headers
        return self.console.request("POST", "/api/v1/pictures", data, **headers)

    def get(self, name: str) -> HttpResponse:
        return self.console.request("GET", f"/pictures/{name}")

    def test_picture_is_stored_and_served(self) -> None:
        """A picture is stored under its content hash and served as immutable."""
        data = encode(noise(400, 300), "PNG")
        name = name_of(data)

        self.assertEqual(self.send(data).json, {"picture": name})

        shown, thumbnail = self.get(name), self.get(f"{name}?width=160")
        self.assertEqual((shown.status, shown.body), (200, data))
        self.assertEqual(shown.headers["content-type"], "image/png")
        self.assertIn("immutable", shown.headers["cache-control"])
        self.assertEqual(decode(thumbnail.body).size, (160, 120))
        self.assertEqual(thumbnail.headers["content-type"], "image/webp")
        self.assertEqual(self.get(f"{name}?width=480").body, data)
        self.assertEqual(self.get(f"{name}?width=161").status, 400)
        self.assertFalse(self.group.legacy.is_in_use())

    def test_nothing_but_pictures(self) -> None:
        """Files that are not pictures are neither accepted nor served."""
        page = self.send(b"<svg onload='alert(1)'>")
        self.assertEqual(page.status_and_code, (415, "bad_request"))
        heic = self.send(b"\0\0\0\x18ftypheic\0\0\0\0mif1heic")
        self.assertIn("export the photo as JPEG", heic.json["error"]["message"])
        self.assertEqual(self.send(small(0), Authorization="").status, 401)
        large = self.send(small(0).ljust(UPLOADED_PICTURE_BYTES_MAX + 1))
        self.assertEqual(large.status_and_code, (413, "too_large"))
        self.group.legacy.path.mkdir(parents=True)
        (self.group.legacy.path / "secret.html").write_text("secret")
        for name in ("secret.html", "..%2Fsecret.png", f"{'0' * 32}.png?width=160"):
            missing = self.get(name)
            self.assertEqual(missing.status, 404)
            self.assertEqual(missing.headers["cache-control"], "no-store")
