"""The CSV export of orders: completeness, date filters and formula escaping."""

import csv
import io
from functools import partial
from pathlib import Path
from unittest.mock import patch
from urllib.parse import urlencode
from zoneinfo import ZoneInfo

import pytest
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.contact import Contact
from cartnet.shop.addresses.model import PostalAddress
from cartnet.shop.orders.results import Order, Paid, ShownLine
from cartnet.shop.pricing.results import ShippingOption, Tax
from cartnet.shop.refunds.results import Refund, RefundedLine
from cartnet.shop.settings.entries import PaymentMethod
from cartnet.web.files import order_export
from cartnet.web.files.csv_format import escape_cell
from cartnet.web.files.order_rows import OrderCsvFormat
from cartnet.web.files.shop_client import EXPORT_RETRY_SECONDS
from tests.web.http_harness import ConsoleHarness, asset_folder

pytestmark = pytest.mark.standard

CONTACT = {
    "name": "=1+1",
    "email": "ann@shop.example",
    "address": "Rue de l'Église 1\n1204 Genève",
    "phone": "+41 79 123 45 67",
}

RELEASED_COLUMNS = (
    "Number;Date;Time;Status;Delivery;Username;Name;E-mail;Address;Phone;Note;Items;"
    "Shipping;Tax;Total;Tracking;Paid;Reference;Refund;Turnover;Currency"
)


class CellTests(SynchronousTestCase):
    """The formatting of cells and rows."""

    def test_text_stays_text(self) -> None:
        """Text that looks like a formula, number or date is escaped."""
        for text in (
            *("=1+1", "+41 79 123 45 67", "-2", "@SUM(A1)", "\t=1", "\r=1", "\r\n=1"),
            *(" =1", "\u200b=1", "\uff1d1+1"),
            *("0791234567", "1e5", "3-4", "1/2", "12:30", "996012345678901234"),
        ):
            self.assertEqual(escape_cell(text), "'" + text.replace("\r\n", "\n"))
        for text in ("Ann", "a=b", "Bahnhofstrasse 3", "1Z999AA10123456784", "É", ""):
            self.assertEqual(escape_cell(text), text)

    def test_row(self) -> None:
        """An order becomes one row with the requested separators and time zone."""
        order = Order(
            id="x-1",
            status="placed",
            lines=(ShownLine("A", "Tea; green", 2, 1250),),
            total=3205,
            placed_at=1_795_389_300,
            number=1042,
            user="ann",
            contact=Contact(address="Rue 1\r\nGenève"),
            shipping=705,
            tracking="99.00.1",
            payment=Paid("=r1", 3205, "due"),
        )

        data = OrderCsvFormat(";", ",", ZoneInfo("Europe/Zurich")).rows(
            [order], with_header=True
        )

        self.assertTrue(data.startswith(b'\xef\xbb\xbf"Number";"Date";'))
        head, row = csv.reader(io.StringIO(data.decode("utf-8-sig")), delimiter=";")
        self.assertEqual(";".join(head[:21]), RELEASED_COLUMNS)
        self.assertEqual(len(row), len(head))
        self.assertEqual(
            row[:6], ["1042", "2026-11-23", "00:15", "placed", "open", "ann"]
        )
        self.assertEqual(row[8], "Rue 1\nGenève")
        self.assertEqual(row[11], "2 \u00d7 Tea; green (A)")
        self.assertEqual(
            ";".join(row[12:21]), "7,05;;32,05;'99.00.1;32,05;'=r1;due;32,05;"
        )

    def test_every_cell_is_quoted(self) -> None:
        """A spreadsheet may split at several separators, not only at the file's."""
        order = Order("x-1", "placed", (), 0, 0, contact=Contact("Ann;=1+1;x"))

        text = OrderCsvFormat(",", ".", ZoneInfo("UTC")).rows([order]).decode()

        self.assertIn(',"Ann;=1+1;x",', text)
        self.assertRegex(text, r'\A("[^"]*",)+"[^"]*"\r\n\Z')

    def test_invoice_figures(self) -> None:
        """Each rate has its sold and its refunded amounts, and new text stays text."""
        tea = (RefundedLine("A", 1, 963),)
        order = Order(
            id="x-1",
            status="placed",
            lines=(ShownLine("A", "Tea", 2, 1000), ShownLine("B", "Pot", 1, 5000)),
            total=7370,
            placed_at=0,
            shipping=500,
            tax=570,
            address=PostalAddress(name="A", line1="1", region="NY", country="US"),
            discount=700,
            discount_code="=TEN",
            shipping_method=ShippingOption("ups", "@UPS", 500),
            payment_method=PaymentMethod("stripe"),
            payment=Paid("pi_1", 7370),
            prices_include_tax=False,
            taxes=(Tax("8.875", 5000, 444), Tax("7", 1800, 126)),
            refunds=(
                Refund(
                    963, tea, 0, 63, (Tax("7", 900, 63),), id="5", status="done", at=1
                ),
                Refund(107, (), 0, 7, (Tax("7", 100, 7),), id="6", status="due", at=2),
            ),
        )

        cells = [f"{title}={cell}" for title, cell in self.cells(order).items()]
        self.assertEqual(
            ";".join(cells[19:44]),
            "Turnover=63,00;Currency=;Country=US;Region=NY;Shipping method='@UPS;"
            "Payment method=stripe;Discount code='=TEN;Subtotal=70,00;Discount=7,00;"
            "Prices include tax=no;Net=68,00;"
            "Refunded=10,70;Refunded tax=0,70;Refunds due=1,07;"
            "Rate 1=8,875;Net 1=50,00;Tax 1=4,44;"
            "Refunded net 1=0,00;Refunded tax 1=0,00;"
            "Rate 2=7;Net 2=18,00;Tax 2=1,26;"
            "Refunded net 2=10,00;Refunded tax 2=0,70;Rate 3=",
        )

    def test_unpaid_orders_and_tests_have_no_turnover(self) -> None:
        placed = partial(Order, "x-1", "placed", (), 500, 0)
        for order in (
            Order("x-1", "unpaid", (), 500, 0),
            placed(payment_method=PaymentMethod("on_delivery")),
            placed(payment=Paid("pi_1", 500, test=True)),
            placed(test=True),
        ):
            self.assertEqual(self.cells(order)["Turnover"], "0,00")
        self.assertEqual(self.cells(placed(test=True))["Test payment"], "yes")

    def test_more_rates_than_columns(self) -> None:
        """The last columns take all further rates, so the row still adds up."""
        taxes = tuple(Tax(str(rate), 100, rate) for rate in (23, 13, 9, 5, 2))
        cells = self.cells(Order("x-1", "placed", (), 552, 0, tax=52, taxes=taxes))

        last = [cells[f"{title} 4"] for title in ("Rate", "Net", "Tax")]
        self.assertEqual(last, ["5 and 2", "2,00", "0,07"])

    def cells(self, order: Order) -> dict[str, str]:
        data = OrderCsvFormat(";", ",", ZoneInfo("UTC")).rows([order], with_header=True)
        (row,) = csv.DictReader(io.StringIO(data.decode("utf-8-sig")), delimiter=";")
        return row


class OrderExportTests(SynchronousTestCase):
    """The download of orders.csv."""

    def setUp(self) -> None:
        self.console = ConsoleHarness(asset_folder(Path(self.mktemp())))
        self.addCleanup(self.console.stop)

    def order(self, count: int, **choices: object) -> None:
        bearer = f"Bearer {self.console.token()}"
        for _ in range(count):
            for path, body in (
                ("/cart/items", {"item": "A", "quantity": 1}),
                ("/checkout", {"contact": CONTACT, **choices}),
            ):
                response = self.console.api("POST", path, body, Authorization=bearer)
                self.assertLess(response.status, 300, response.body)

    def send(self, query: str = "") -> tuple[str, bytes]:
        """Request the file as the operator; return the headers and the body."""
        bearer = f"Bearer {self.console.operator()}"
        self.wire = self.console.connect()
        self.wire.send("GET", f"/api/v1/orders.csv{query}", Authorization=bearer)
        return self.received()

    def received(self) -> tuple[str, bytes]:
        head, _, body = self.wire.transport.value().partition(b"\r\n\r\n")
        self.whole = f"Content-Length: {len(body)}\r\n" in f"{head.decode()}\r\n"
        return head.decode(), body

    def rows(self, data: bytes) -> list[dict[str, str]]:
        return list(csv.DictReader(io.StringIO(data.decode("utf-8-sig"))))

    def test_all_pages(self) -> None:
        """Each order appears once, even across several pages."""
        self.order(5)

        with patch.object(order_export, "ORDERS_PER_EXPORT_PAGE", 2):
            head, data = self.send()

        self.assertIn("Content-Type: text/csv; charset=utf-8", head)
        self.assertIn('attachment; filename="orders.csv"', head)
        self.assertTrue(self.whole)
        rows = self.rows(data)
        self.assertEqual([row["Number"] for row in rows], ["5", "4", "3", "2", "1"])
        self.assertEqual(rows[0]["Name"], "'=1+1")
        self.assertEqual(rows[0]["Phone"], "'+41 79 123 45 67")
        self.assertEqual(rows[0]["Address"], CONTACT["address"])

    def test_date_range(self) -> None:
        """The date range includes both end days, and the search filters apply."""
        self.order(1)
        day = self.rows(self.send()[1])[0]["Date"]

        head, data = self.send(f"?since={day}&until={day}&status=placed")
        self.assertIn(f'filename="orders-{day}.csv"', head)
        self.assertEqual(len(self.rows(data)), 1)
        for query in (
            *("since=2999-01-01", "until=1999-12-31"),
            *("delivery=shipped", "any_refund=true"),
        ):
            self.assertEqual(self.rows(self.send(f"?{query}")[1]), [], query)

    def test_saved_time_zone(self) -> None:
        """Times follow the time zone in the saved settings."""
        self.order(1)
        (before,) = self.rows(self.send()[1])
        response = self.console.api(
            "PATCH",
            "/settings",
            {"expected_version": 0, "timezone": "Asia/Tokyo"},
            Authorization=f"Bearer {self.console.operator()}",
        )
        self.assertEqual(response.status, 200, response.body)
        self.console.clock.advance(1)

        (after,) = self.rows(self.send()[1])
        hours = int(after["Time"][:2]) - int(before["Time"][:2])
        self.assertEqual(hours % 24, 9)

    def set_statistics(self, value: str) -> None:
        response = self.console.api(
            "PATCH",
            "/settings",
            {"expected_version": 0, "statistics": value},
            Authorization=f"Bearer {self.console.operator()}",
        )
        self.assertEqual(response.status, 200, response.body)
        self.console.shop.tell_shard(response.json)
        self.console.clock.advance(1)

    def test_sources_stay_text(self) -> None:
        """Strangers choose the tags, so none may become a formula or a further cell."""
        self.set_statistics("all")
        self.order(1)
        tags = {"utm_source": "=1+1", "utm_medium": "-2", "utm_campaign": '+a","=b'}
        self.order(1, arrival={"query": urlencode(tags)})

        tagged, unknown = [list(row.items())[-3:] for row in self.rows(self.send()[1])]

        self.assertEqual(
            tagged,
            [("Source", "'=1+1"), ("Medium", "'-2"), ("Campaign", '\'+a","=b')],
        )
        self.assertEqual(unknown, [("Source", ""), ("Medium", ""), ("Campaign", "")])

    def test_no_source_columns_with_visits_only(self) -> None:
        self.set_statistics("visits")
        self.order(1)

        self.assertNotIn("Source", self.rows(self.send()[1])[0])

    def test_errors(self) -> None:
        """A missing permission or an invalid query gets an error instead of a file."""
        path = "/orders.csv"
        shopper = f"Bearer {self.console.token()}"
        operator = f"Bearer {self.console.operator()}"

        self.assertEqual(self.console.api("GET", path).status_and_code[0], 401)
        response = self.console.api("GET", path, Authorization=shopper)
        self.assertEqual(response.status_and_code, (403, "forbidden"))
        for query in (
            *("since=today", "until=2026-02-30", "until=9999-12-31", "since=2026-W1-1"),
            *("separator=x", "decimal=%3B", "status=lost", "refund=maybe", "limit=1"),
        ):
            response = self.console.api(
                "GET", f"{path}?{query}", Authorization=operator
            )
            self.assertEqual(response.status_and_code, (400, "bad_request"), query)
        response = self.console.api(
            "GET", path, Authorization=operator, Origin="http://elsewhere.example"
        )
        self.assertEqual(response.status_and_code, (403, "forbidden"))

    def test_an_election(self) -> None:
        """An election only delays the download."""
        self.order(5)
        calls = self.console.calls
        calls.holds = "find_orders"

        with patch.object(order_export, "ORDERS_PER_EXPORT_PAGE", 2):
            self.send()
            calls.release()
            shard = self.console.shop.shard
            leader, shard.leader = shard.leader, None
            calls.holds = None
            calls.release()
            self.assertEqual(self.wire.transport.value(), b"")
            shard.leader = leader
            self.console.clock.advance(EXPORT_RETRY_SECONDS)

        self.assertEqual(len(self.rows(self.received()[1])), 5)
        self.assertTrue(self.whole)
