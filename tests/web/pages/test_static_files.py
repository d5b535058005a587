"""Pages and assets: versioning, caching and compression."""

import gzip
import re
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.resources import resource
from cartnet.web.pages.static_files import StaticFiles
from cartnet.web.pages.theme import Theme
from tests.web.http_harness import ConsoleHarness, asset_folder


class PagesTests(SynchronousTestCase):
    """Loading pages and assets from a folder."""

    def test_version(self) -> None:
        """Changing or renaming any asset changes the version hash."""
        folder = asset_folder(Path(self.mktemp()))
        versions = [StaticFiles(folder).version]
        (folder / "js" / "a.js").write_text("other")
        versions.append(StaticFiles(folder).version)
        (folder / "js" / "a.js").rename(folder / "js" / "b.js")
        versions.append(StaticFiles(folder).version)
        (folder / "js" / ".b.js.swp").write_text("an editor's")

        self.assertEqual(len(set(versions)), 3)
        self.assertEqual(StaticFiles(folder).version, versions[-1])

    def test_theme(self) -> None:
        """A theme's files have their own version, and cannot replace ours."""
        folder = asset_folder(Path(self.mktemp()))
        theme = Theme("7", {"static/Logo.PNG": bytes(999)}, {})
        files = StaticFiles(folder, theme=theme)

        logo = files.asset("7", "static/Logo.PNG")
        assert logo is not None
        self.assertEqual(logo.headers["Content-Type"], "image/png")
        self.assertIsNone(logo.zipped)
        self.assertIsNone(files.asset("7", "js/a.js"))
        self.assertIsNone(files.asset(files.version, "static/Logo.PNG"))
        self.assertEqual(files.version, StaticFiles(folder).version)

    def test_own_pages(self) -> None:
        """Every asset that the shipped pages refer to exists."""
        pages = StaticFiles(resource("web_console"))
        frame = (pages.templates / "base.html").read_text()
        for path in re.findall(r'"\{\{ static \}\}/([^"{]+)"', frame):
            self.assertIsNotNone(pages.asset(pages.version, path), path)
        page = pages.page("operator.html")
        assert page is not None
        self.assertNotIn(b'"/static/js', page.body)
        for part in page.body.decode().split(f'"/static/{pages.version}/')[1:]:
            asset = pages.asset(pages.version, part.partition('"')[0])
            self.assertIsNotNone(asset, part[:40])


class ServedTests(SynchronousTestCase):
    """Serving pages and assets over HTTP."""

    def setUp(self) -> None:
        folder = asset_folder(Path(self.mktemp()))
        self.console = ConsoleHarness(folder)
        self.addCleanup(self.console.stop)
        self.request = self.console.request
        self.version = StaticFiles(folder).version

    def test_not_found(self) -> None:
        """An unknown path gets an HTML 404 for browsers and JSON for API clients."""
        html = {"Accept": "text/html,application/xhtml+xml,*/*;q=0.8"}
        for path in ("/nope", "/operator/nope", "/404.html", "/%00"):
            page = self.request("GET", path, **html)
            self.assertEqual((page.status, page.body[:9]), (404, b"<!doctype"), path)
            self.assertEqual(page.headers["content-type"], "text/html; charset=utf-8")
            self.assertEqual(page.headers["cache-control"], "no-store")
            known = self.request(
                "GET", path, If_None_Match=page.headers["etag"], **html
            )
            self.assertEqual(known.status, 404)
            api_client = self.request("GET", path, Accept="*/*")
            self.assertEqual(api_client.status_and_code, (404, "not_found"))

        api = self.request("GET", "/api/v1/nope", **html)
        self.assertEqual(api.status_and_code, (404, "not_found"))
        self.assertEqual(
            self.request("PUT", "/", **html).status_and_code, (405, "bad_request")
        )

    def test_slash(self) -> None:
        """/operator/ redirects to /operator."""
        moved = self.request("GET", "/operator/")

        self.assertEqual((moved.status, moved.headers["location"]), (308, "/operator"))
        self.assertEqual(self.request("GET", "/operator").status, 200)

    def test_pages(self) -> None:
        """Pages are revalidated every time, and get 304 if they are unchanged."""
        page = self.request("GET", "/operator")
        again = self.request("GET", "/operator", If_None_Match=page.headers["etag"])
        weak = self.request(
            "GET", "/operator", If_None_Match='"x", W/' + page.headers["etag"]
        )

        self.assertEqual(page.headers["content-type"], "text/html; charset=utf-8")
        self.assertEqual(page.headers["cache-control"], "no-cache")
        self.assertIn(f"/static/{self.version}/js/a.js".encode(), page.body)
        for each in (again, weak):
            self.assertEqual((each.status, each.body), (304, b""))
            self.assertEqual(each.headers["etag"], page.headers["etag"])

    def test_assets(self) -> None:
        """Assets are immutable, and other versions' assets are not found."""
        asset = self.request("GET", f"/static/{self.version}/js/a.js")

        self.assertEqual(asset.status, 200)
        self.assertEqual(
            asset.headers["cache-control"], "public, max-age=31536000, immutable"
        )
        self.assertEqual(
            asset.headers["content-type"], "text/javascript; charset=utf-8"
        )
        for path in (
            "/static/0123456789abcdef/js/a.js",
            "/static/js/a.js",
            f"/static/{self.version}/js",
            f"/static/{self.version}/templates/base.html",
            f"/static/{self.version}/operator.html",
            f"/static/{self.version}/../operator.html",
            f"/static/{self.version}/js%2F..%2Foperator.html",
        ):
            response = self.request("GET", path)
            self.assertEqual(response.status_and_code, (404, "not_found"), path)
            self.assertEqual(response.headers["cache-control"], "no-store")

    def test_gzip(self) -> None:
        """Clients that accept gzip get it, with a separate ETag."""
        path = f"/static/{self.version}/js/a.js"
        plain = self.request("GET", path)
        for accept in ("gzip", "br, gzip;q=0.5", "*", "*;q=0, gzip", "GZIP"):
            zipped = self.request("GET", path, Accept_Encoding=accept)
            self.assertEqual(zipped.headers["content-encoding"], "gzip")
            self.assertEqual(gzip.decompress(zipped.body), plain.body)
            self.assertNotEqual(zipped.headers["etag"], plain.headers["etag"])
            self.assertEqual(zipped.headers["vary"], "Accept-Encoding")
        for accept in ("", "br", "gzip;q=0", "gzip;Q=0", "*, gzip;q=0", "identity"):
            response = self.request("GET", path, Accept_Encoding=accept)
            self.assertNotIn("content-encoding", response.headers, accept)

    def test_icon(self) -> None:
        """/favicon.ico serves the SVG icon."""
        response = self.request("GET", "/favicon.ico")

        self.assertEqual(response.status, 200)
        self.assertEqual(
            response.headers["content-type"], "image/svg+xml; charset=utf-8"
        )
