"""Uploading and serving item pictures over HTTP."""

from pathlib import Path
from unittest.mock import patch

import pytest
from PIL import Image
from twisted.internet.defer import Deferred
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.limits import UPLOADED_PICTURE_BYTES_MAX
from cartnet.shop.pictures import library
from cartnet.shop.pictures.cache import DiskCache
from cartnet.shop.pictures.image_process import ImageProcess, RefusedPicture
from cartnet.web.files import pictures
from cartnet.web.site import app
from tests.shop.pictures.photos import decode, encode, name_of, noise, small
from tests.shop.pictures.replicas import PictureGroup
from tests.web.http_harness import ConsoleHarness, HttpResponse, asset_folder

pytestmark = pytest.mark.standard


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

    def test_who_may_upload(self) -> None:
        """Staff who edit the settings may upload a logo, but not a catalogue."""
        ann = f"Bearer {self.console.token('ann')}"
        large = encode(noise(400, 300), "PNG")
        for right, status in (("orders", 403), ("settings", 201)):
            self.console.api(
                "PUT", "/staff/ann", {"rights": [right]}, Authorization=self.bearer
            )
            self.assertEqual(self.send(large, Authorization=ann).status, status)
        imported = self.console.request(
            "POST", "/api/v1/catalogue", b"id,name,price\nX,X,1", Authorization=ann
        )
        self.assertEqual(imported.status_and_code, (403, "forbidden"))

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
        self.assertFalse(self.group.legacy.path.exists())

    def test_picture_for_mails(self) -> None:
        """It is a square JPEG on white, which mail clients of any origin may load."""
        clear = Image.new("RGBA", (90, 30), (0, 0, 0, 0))
        name = self.send(encode(clear, "WEBP", lossless=True)).json["picture"]

        for _ in range(2):  # The second response comes from the cache in memory.
            plain = self.get(f"{name}?width=160")
            mail = self.get(f"{name}?width=160&for=mail")
            policies = [
                x.headers["cross-origin-resource-policy"] for x in (plain, mail)
            ]
            self.assertEqual(policies, ["same-origin", "cross-origin"])
            self.assertEqual(mail.headers["content-type"], "image/jpeg")
        image = decode(mail.body)
        self.assertEqual((image.size, image.getpixel((9, 9))), ((160, 160), (255,) * 3))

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

    def test_unreadable_old_picture(self) -> None:
        """The log calls the old folder replicated only once every file is."""
        group, names = self.group, [name_of(small(0)), name_of(small(1))]
        group.write_legacy(names[0], small(0))
        group.write_legacy(names[1], b"damaged")
        group.start()
        group.run()

        self.assertEqual(len(group.holders(names[0])), 3)
        self.assertEqual([names[1] in line for line in group.log], [True])

        (group.legacy.path / names[1]).write_bytes(small(1))
        group.run()

        self.assertEqual(len(group.holders(names[1])), 3)
        self.assertEqual(["now replicated" in x for x in group.log], [False, True])

    def test_old_pictures_that_need_no_copy(self) -> None:
        self.send(small(0))
        self.group.write_legacy(name_of(small(0)), small(0))
        self.group.start()
        self.group.run()

        self.assertEqual(["now replicated" in x for x in self.group.log], [True])

    def test_failed_thumbnail_is_not_cached(self) -> None:
        name = self.send(encode(noise(400, 300), "PNG")).json["picture"]
        failure = RefusedPicture("too slow")
        with patch.object(ImageProcess, "convert", side_effect=failure) as convert:
            for _ in range(2):
                failed = self.get(f"{name}?width=160")
                self.assertEqual(failed.status, 307)
                self.assertEqual(failed.headers["location"], f"/pictures/{name}")
                self.assertEqual(failed.headers["cache-control"], "no-store")
        self.assertEqual(convert.call_count, 1)

        self.group.clock.advance(library.THUMBNAIL_RETRY_SECONDS)

        self.assertEqual(decode(self.get(f"{name}?width=160").body).size, (160, 120))

    def assert_one_download_at_a_time(self, data: bytes) -> None:
        name = self.send(data).json["picture"]
        stalled: Deferred[None] = Deferred()

        async def stall(*_: object) -> None:
            await stalled

        with patch.object(pictures, "send_in_pieces", stall):
            self.console.connect().send("GET", f"/pictures/{name}")
        with patch.object(app, "HTTP_REQUESTS_MAX", 1):
            self.assertEqual(self.console.api("GET", "/inventory").status, 200)
        self.assertEqual(self.get(name).status_and_code, (503, "overloaded"))
        stalled.callback(None)
        self.assertEqual(self.get(name).body, data)

    def test_slow_downloads_have_their_own_limit(self) -> None:
        self.patch(pictures, "PICTURE_DOWNLOADS_MAX", 1)
        self.assert_one_download_at_a_time(encode(noise(400, 300), "PNG"))

    def test_downloads_from_memory_are_limited(self) -> None:
        data = encode(noise(400, 300), "PNG")
        self.patch(pictures, "UNCACHED_DOWNLOAD_BYTES_MAX", len(data))
        self.patch(DiskCache, "put", lambda *_: None)
        self.assert_one_download_at_a_time(data)
