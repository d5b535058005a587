"""Catalogue import and export, and picture uploads, over HTTP."""

import json
from pathlib import Path
from typing import Any
from unittest.mock import patch

import pytest
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.base.limits import HTTP_BODY_BYTES_MAX, IMPORT_FILE_BYTES_MAX
from cartnet.config.shop import ShopConfig
from cartnet.importer import importer, writer
from cartnet.importer.plan import comparison
from cartnet.shop.catalogue import handlers, rules
from cartnet.web.files import catalogue, file_response, upload_limits
from cartnet.web.files.upload_limits import HTTP_UPLOADS_MAX
from cartnet.web.http import channel
from cartnet.web.site.site import HTTP_IDLE_SECONDS_MAX
from tests.importer.files import excel
from tests.web.http_harness import (
    ConsoleHarness,
    HttpConnection,
    HttpResponse,
    asset_folder,
)

pytestmark = pytest.mark.standard

PATH = "/api/v1/catalogue"
PRICES = "Artikelnummer;Titel;Preis;Farbe\nmug;Becher;8,59;rot\nlamp;Lampe;1.279,00;\n"


class CatalogueFileTests(SynchronousTestCase):
    """Uploading and downloading the catalogue as a spreadsheet."""

    def setUp(self) -> None:
        self.console = ConsoleHarness(asset_folder(Path(self.mktemp())))
        self.addCleanup(self.console.stop)
        self.bearer = f"Bearer {self.console.operator()}"

    def send(self, data: bytes | str, query: str = "", **headers: str) -> HttpResponse:
        content = data.encode() if isinstance(data, str) else data
        headers = {"Authorization": self.bearer, "Content-Type": "text/csv"} | headers
        return self.console.request("POST", f"{PATH}?{query}", content, **headers)

    def items(self) -> dict[str, Any]:
        found = self.console.api("GET", "/inventory").json["items"]
        return {item["id"]: item for item in found}

    def test_rate_limit(self) -> None:
        """An import counts as two calls against the ``all`` rate limit."""
        tight = ShopConfig(address_limit=(("all", 4),))
        self.console = ConsoleHarness(asset_folder(Path(self.mktemp())), settings=tight)
        self.addCleanup(self.console.stop)
        self.bearer = f"Bearer {self.console.operator()}"

        sent = [self.send(PRICES, address="192.0.2.1").status for _ in range(3)]

        self.assertEqual(sent, [200, 200, 429])

    def test_checked_then_imported(self) -> None:
        """A check returns the same report as the import, but changes nothing."""
        before = self.items()

        checked = self.send(PRICES, "name=preise.csv&check=true").json

        self.assertEqual(self.items(), before)
        self.assertEqual(checked["format"], "CSV with semicolons")
        self.assertIn({"field": "name", "title": "Titel"}, checked["columns"])
        self.assertEqual(checked["columns_left_out"], ["Farbe"])
        self.assertEqual((checked["added"], checked["imported"]), (2, False))
        self.assertEqual(
            checked["items"][1],
            {
                "id": "lamp",
                "name": "Lampe",
                "price": "1279.00",
                "stock": 0,
                "change": "added",
            },
        )
        self.assertIn("they start with 0", checked["notices"][-1]["text"])

        done = self.send(PRICES, "name=preise.csv&stock=7").json

        self.assertEqual(
            done,
            {**checked, "imported": True}
            | {
                "notices": [],
                "items": [{**each, "stock": 7} for each in checked["items"]],
            },
        )
        self.assertEqual(self.items()["mug"]["price"], 859)
        self.assertEqual(self.items()["mug"]["stock"], 7)
        again = self.send(PRICES).json
        self.assertEqual((again["unchanged"], again["items"]), (2, []))

    def test_check_counts_weights_without_staging_them(self) -> None:
        header = "id,name,price,weight_grams\n"
        self.send(f"{header}a,A,1.00,\nb,B,1,\nc,C,1,\n")
        file = f"{header}a,A,1,5\nb,B,2,5\nc,C,1,\nd,D,1,5\n"

        checked = self.send(file, "check=true").json

        entries = b"".join(self.console.shop.inventory.entries)
        self.assertNotIn(b"weight_grams", entries)
        counts = [checked[name] for name in ("added", "changed", "unchanged")]
        self.assertEqual(counts, [1, 2, 1])
        self.assertEqual(self.send(file).json, checked | {"imported": True})

    def start_sale(self) -> None:
        """Take 50 % off everything."""
        started = self.console.api(
            "PUT", "/sales/half", {"percent": "50"}, Authorization=self.bearer
        )
        self.assertEqual(started.status, 200, started.body)

    def test_spreadsheets_hold_regular_prices_during_a_sale(self) -> None:
        def export() -> bytes:
            return self.console.request(
                "GET", f"{PATH}.csv", Authorization=self.bearer
            ).body

        self.send("id,name,price\nmug,Mug,8.00\n")
        before = export()
        self.start_sale()

        self.assertEqual(export(), before)
        self.assertEqual(self.send(before).json["unchanged"], 1)
        # Each new regular price is the one that the item has in the sale.
        self.send("id,name,price\nmug,Mug,4.00\ncup,Cup,6.00\n")
        with patch.object(importer, "SMALL_CATALOGUE_ITEMS_MAX", 0):
            self.send("id,price\ncup,3.00\n")
        prices = {item: each["regular_price"] for item, each in self.items().items()}
        self.assertEqual(prices, {"mug": 400, "cup": 300})

    def test_a_short_file_is_compared_with_regular_prices(self) -> None:
        """Its items are looked up by id, which gives the prices of the sale."""
        self.send("id,name,price\n" + "".join(f"i{n},N{n},8.00\n" for n in range(9)))
        self.start_sale()
        self.patch(handlers, "ORDERS_PAGE_BYTES_MAX", 200)
        self.patch(comparison, "_LOOKUP_COST", 1)

        self.assertEqual(
            self.send("id,price\ni8,8.00\n", "check=true").json["unchanged"], 1
        )

    def test_currency(self) -> None:
        """The shop's currency selects the price column, in a workbook too."""
        folder = asset_folder(Path(self.mktemp()))
        self.console = ConsoleHarness(folder, settings=ShopConfig(currency="EUR"))
        self.addCleanup(self.console.stop)
        self.bearer = f"Bearer {self.console.operator()}"
        rows = [["id", "name", "Price EUR", "Price USD"], ["mug", "Mug", "8", "9"]]

        self.assertEqual(self.send(excel(rows)).status, 200)
        rejected = self.send("id,name,Price USD\nmug,Mug,9\n")

        self.assertEqual(rejected.status_and_code, (400, "bad_request"))
        self.assertEqual(self.items()["mug"]["price"], 800)

    def test_file_with_errors(self) -> None:
        """A file with errors imports nothing, and a check lists all its errors."""
        wrong = PRICES + "x;Neu;;\ny;;5;\n"
        checked = self.send(wrong, "check=true")

        self.assertEqual((checked.status, checked.json["errors_count"]), (200, 2))
        self.assertEqual([each["row"] for each in checked.json["errors"]], [4, 5])
        rejected = self.send(wrong)
        self.assertEqual(rejected.status_and_code, (400, "bad_request"))
        self.assertEqual(rejected.json["error"]["details"]["report"], checked.json)
        self.assertNotIn("mug", self.items())
        for data, query in ((PRICES, "prices=5"), (PRICES, "columns=x"), ("no", "")):
            self.assertEqual(
                self.send(data, query).status_and_code, (400, "bad_request")
            )

    def test_sales_follow_the_calendar(self) -> None:
        """The date comes from the wall clock, and not from the monotonic one."""
        text = (
            "ID,Type,Name,Published,Date sale price ends,Sale price,Regular price\n"
            "1,simple,Over,1,2001-01-31,5.00,9.00\n2,simple,On,1,2999-01-31,5.00,9.00\n"
        )

        items = self.send(text, "check=true").json["items"]

        prices = [(item["price"], item.get("compare_at_price")) for item in items]
        self.assertEqual(prices, [("9.00", None), ("5.00", "9.00")])

    def test_only_staff_may_import(self) -> None:
        """Only staff may import or export the catalogue."""
        shopper = f"Bearer {self.console.token()}"
        self.assertEqual(self.send(PRICES, Authorization=shopper).status, 403)
        self.assertEqual(self.send(PRICES, Authorization="").status, 401)
        foreign = self.send(PRICES, Origin="https://elsewhere.example")
        self.assertEqual(foreign.status, 403)
        response = self.console.api("GET", "/catalogue.csv", Authorization=shopper)
        self.assertEqual(response.status, 403)

    def test_export_can_be_imported(self) -> None:
        """Importing an exported catalogue changes nothing."""
        self.send(PRICES)
        for query in ("", "?separator=;&decimal=,"):
            path = f"/catalogue.csv{query}"
            sheet = self.console.api("GET", path, Authorization=self.bearer)
            self.assertEqual(sheet.headers["content-type"], "text/csv; charset=utf-8")
            again = self.send(sheet.body, "replace=true").json
            counts = [again[name] for name in ("added", "changed", "removed")]
            self.assertEqual((counts, again["unchanged"]), ([0, 0, 0], 2))

    def test_workbook(self) -> None:
        """A workbook is imported like a CSV file, and a truncated one is rejected."""
        sheet = excel([["id", "name", "price", "stock"], ["mug", "Mug", "8.59", "3"]])
        report = self.send(sheet).json
        self.assertEqual((report["imported"], report["added"]), (True, 1))
        self.assertEqual(report["items"][0]["price"], "8.59")
        broken = self.send(sheet[: len(sheet) // 2])
        self.assertEqual(broken.status_and_code, (400, "bad_request"))

    def test_large_file(self) -> None:
        """Uploads may exceed the normal body limit, but only a few at once."""
        rows = "".join(f"i{n};Becher {n};8,59;{'x' * 80}\n" for n in range(900))
        self.assertGreater(len(rows), HTTP_BODY_BYTES_MAX)
        with patch.object(upload_limits, "HTTP_UPLOADS_MAX", 1):
            slow = self.console.connect()
            head = {"Content_Length": "100000", "Authorization": self.bearer}
            slow.send("POST", PATH, b"", **head)
            crowded = self.send(PRICES + rows)
            slow.transport.loseConnection()
            self.assertEqual(self.send(PRICES + rows).json["added"], 902)
        self.assertEqual(crowded.status_and_code, (503, "overloaded"))

    def test_slow_upload(self) -> None:
        """An upload that keeps arriving may take longer than the idle timeout."""
        blank_lines = b"\n" * 1024**2
        length = str(len(PRICES) + 3 * len(blank_lines))
        slow = self.console.connect()
        slow.send("POST", PATH, b"", Content_Length=length, Authorization=self.bearer)
        slow.send_raw(PRICES.encode())

        for _ in range(2):
            self.console.clock.advance(channel.HTTP_UPLOAD_SECONDS_MAX - 1)
            slow.send_raw(blank_lines)

        self.assertGreater(2 * channel.HTTP_UPLOAD_SECONDS_MAX, HTTP_IDLE_SECONDS_MAX)
        self.assertTrue(slow.is_open)
        self.console.clock.advance(channel.HTTP_UPLOAD_SECONDS_MAX)
        self.assertFalse(slow.is_open)

    def test_upload_slots_are_for_staff(self) -> None:
        """Uploads with a forged or a customer's session do not occupy upload slots."""
        forged = self.bearer[:-8] + "A" * 8
        for bearer in (forged, f"Bearer {self.console.token()}"):
            for _ in range(HTTP_UPLOADS_MAX):
                slow = self.console.connect()
                slow.send("POST", PATH, b"", Content_Length="99", Authorization=bearer)
            self.assertEqual(self.send(PRICES).status, 200)
            self.assertRegex(slow.transport.value(), rb"^HTTP/1.1 40[13]")

    def test_body_is_not_read_before_authorisation(self) -> None:
        """An upload is not read, and holds no slot, until its session is confirmed."""
        self.console.calls.holds = "list_items"
        *gone, last = [self.console.connect() for _ in range(HTTP_UPLOADS_MAX + 1)]
        for each in (*gone, last):
            each.send("POST", PATH, PRICES.encode(), Authorization=self.bearer)
            self.assertEqual(each.transport.producerState, "paused")
        self.console.calls.holds = None
        self.assertEqual(self.send(PRICES).status, 200)
        for each in gone:
            each.transport.loseConnection()

        self.console.calls.release()

        self.assertRegex(last.transport.value(), rb"^HTTP/1.1 200")
        self.assertEqual(last.transport.producerState, "producing")

    def test_upload_is_stored_only_for_staff(self) -> None:
        """No file is created for a stranger, or for a body that is too large."""
        shopper, too_large = f"Bearer {self.console.token()}", IMPORT_FILE_BYTES_MAX + 1
        with patch.object(channel.tempfile, "TemporaryFile") as create:
            for bearer, length, status in (
                ("", 10**9, 401),
                (shopper, 10**9, 403),
                (self.bearer, too_large, 413),
            ):
                client = self.console.connect()
                client.send(
                    "POST",
                    PATH,
                    b"x" * 9,
                    Content_Length=str(length),
                    Authorization=bearer,
                )
                self.assertEqual(client.read_response().status, status)
        create.assert_not_called()

    def test_full_disk(self) -> None:
        with patch.object(channel.tempfile, "TemporaryFile") as create:
            create().write.side_effect = OSError(28, "No space left on device")
            response = self.send(PRICES)
        self.assertEqual(response.status_and_code, (503, "unavailable"))
        self.assertIn("No space left", response.json["error"]["message"])

    def begin(self, method: str, path: str, body: str = "") -> HttpConnection:
        client = self.console.connect()
        client.send(method, path, body.encode() or None, Authorization=self.bearer)
        return client

    def lines(self, client: HttpConnection) -> list[Any]:
        """Return the lines of JSON in a chunked response."""
        lines = client.transport.value().splitlines()
        return [json.loads(line) for line in lines if line.startswith(b"{")]

    def use_jobs(self) -> None:
        """Make even the smallest import a job."""
        self.patch(importer, "SMALL_CATALOGUE_ITEMS_MAX", 0)

    def job(self, method: str, path: str, body: object = None) -> Any:
        return self.console.api(
            method, f"/imports{path}", body, Authorization=self.bearer
        ).json

    def test_progress_while_waiting_for_another_job(self) -> None:
        """The comparison is repeated, since the other job has changed the shop."""
        self.use_jobs()
        self.job("PUT", "/other", {"replace": True})
        client = self.begin("POST", f"{PATH}?progress=true", PRICES)
        self.console.clock.pump([1, 1])
        waiting = {"progress": {"step": "waiting", "done": 0, "total": 0}}
        self.assertEqual(self.lines(client), [waiting, waiting])

        self.job("DELETE", "/other")
        self.console.api(
            "PUT",
            "/inventory/mug",
            {"name": "Mug", "price": 1, "stock": 9},
            Authorization=self.bearer,
        )
        self.console.clock.advance(1)

        report = self.lines(client)[-1]["report"]
        self.assertEqual((report["added"], report["changed"]), (1, 1))
        self.assertEqual(self.items()["mug"]["stock"], 9)

    def test_progress_ends_with_the_error(self) -> None:
        client = self.begin("POST", f"{PATH}?progress=true", PRICES + "x;Neu;;\n")
        self.assertEqual(self.lines(client), [self.send(PRICES + "x;Neu;;\n").json])

    def test_error_of_an_empty_body_is_the_last_line_of_progress(self) -> None:
        client = self.begin("POST", f"{PATH}?progress=true", "")
        self.assertEqual(self.lines(client), [self.send("").json])

    def test_only_an_import_outlives_its_connection(self) -> None:
        for query, goes_on in (("check=true", False), ("", True)):
            self.console.calls.holds = "get_shop"
            with patch.object(catalogue, "Importer", wraps=importer.Importer) as run:
                client = self.begin("POST", f"{PATH}?progress=true&{query}", PRICES)
                client.transport.loseConnection()
                self.console.clock.advance(1)
                self.console.calls.holds = None
                self.console.calls.release()
            self.assertEqual((run.called, "mug" in self.items()), (goes_on, goes_on))

    def test_failed_job_is_cancelled(self) -> None:
        self.use_jobs()
        self.console.calls.holds = "add_import_items"
        client = self.begin("POST", PATH, "id,price\nA,1.23\n")
        self.console.api("DELETE", "/inventory/A", Authorization=self.bearer)
        self.console.calls.holds = None

        self.console.calls.release()

        self.assertEqual(client.read_response().status, 404)
        self.assertEqual(self.job("GET", "")["state"], "cancelled")

    def test_large_export_reads_each_page_once(self) -> None:
        """It has the column ``extra_categories`` only if an item uses it."""
        self.patch(writer, "SMALL_CATALOGUE_ITEMS_MAX", 0)
        self.patch(handlers, "ORDERS_PAGE_BYTES_MAX", 100)  # One item to a page.
        for paths in (["Men"], []):
            change = {"extra_categories": paths}
            self.console.api("PATCH", "/inventory/C", change, Authorization=self.bearer)

            with patch.object(rules, "list_page", wraps=rules.list_page) as list_page:
                data = self.begin("GET", f"{PATH}.csv").transport.value()

            cursors = [call.args[1] for call in list_page.call_args_list]
            pages = cursors[cursors.index(None) :]  # After the check of rights.
            self.assertEqual(pages, [None, "A", "B"])
            self.assertEqual(b'"extra_categories' in data, bool(paths))
            self.assertEqual(b'"Men"' in data, bool(paths))

    def test_export_waits_for_its_reader_and_aborts_on_failure(self) -> None:
        self.patch(writer, "SMALL_CATALOGUE_ITEMS_MAX", 0)
        self.patch(handlers, "ORDERS_PAGE_BYTES_MAX", 70)  # One item to a page.
        self.patch(file_response, "DOWNLOAD_PREPARATION_SECONDS_MAX", 0)
        complete = self.begin("GET", f"{PATH}.csv").transport.value()
        self.assertRegex(complete, rb'(?s)"A".*"B".*"C".*"\r\n\r\n0\r\n\r\n$')

        self.console.calls.holds = "get_shop"
        client = self.begin("GET", f"{PATH}.csv")
        self.console.calls.holds = None
        write = client.transport.write

        def write_and_pause(data: bytes) -> None:
            write(data)
            client.transport.producer.pauseProducing()

        self.patch(
            client.transport, "writeSequence", lambda d: write_and_pause(b"".join(d))
        )
        self.console.calls.release()
        self.assertRegex(client.transport.value(), rb'(?s)"A"(?!.*"B")')

        with patch.object(
            catalogue.ShopClient, "send_raw", side_effect=ApiError("forbidden", "no")
        ):
            client.transport.producer.resumeProducing()
        self.assertFalse(client.transport.connected)
        self.assertRegex(client.transport.value(), rb'"\r\n"ERROR: [^"]*"\r\n"\r\n$')
