"""Sales by product and by buyer, for orders that a shop has really handled."""

import csv
import io

import msgspec
import pytest
from twisted.internet.defer import Deferred

from cartnet.shop.orders import responses
from cartnet.shop.orders.search import finder
from cartnet.web.files import order_export, order_totals
from cartnet.web.files.csv_format import CsvFormat
from cartnet.web.files.order_totals import TOTALS_FILES
from cartnet.web.files.shop_client import ShopClient
from tests.shop.books.bookshop import ADDRESS, Bookshop
from tests.shop.staff_orders.entries import CASH_SALE, enter
from tests.web.http_harness import ConsoleHarness, asset_folder

pytestmark = pytest.mark.standard


class TotalsShop(Bookshop):
    def place(self, email, user=None, *, pays=True):
        """Order three mugs and two books, for 81.58 with shipping."""
        session = (
            self.log_in("s1", user) if user else self.ask("create_guest")["session"]
        )
        for item, quantity in (("mug", 3), ("book", 2)):
            self.ask("add_to_cart", session, item=item, quantity=quantity)
        address = ADDRESS | {"name": "=Ada"}
        order = self.ask("checkout", session, address=address, contact={"email": email})
        if pays:
            payment = {"order": order["id"], "amount": order["total"], "reference": "r"}
            self.ask("confirm_payment", self.operator, **payment)
        return order["id"]

    def export(self, name, *columns, **query):
        shop, chunks = self, []
        self.chunks_at_pauses = []

        class Client:
            async def send(self, call, first=False):
                args = msgspec.to_builtins(call.args)
                response = shop.ask(call.name, shop.operator, **args)
                return call.decode_response(msgspec.json.encode(response))

            async def pause(self, seconds):
                shop.chunks_at_pauses.append(len(chunks))

            send_once = send
            require_right = ShopClient.require_right

        async def read():
            file = TOTALS_FILES[name].generate(Client(), query, CsvFormat(",", "."))
            async for chunk in file:
                chunks.append(chunk)

        assert Deferred.fromCoroutine(read()).result is None
        rows = csv.DictReader(io.StringIO(b"".join(chunks).decode("utf-8-sig")))
        return [[row[title] for title in columns] for row in rows]


@pytest.fixture
def shop(monkeypatch):
    monkeypatch.setattr(order_export, "ORDERS_PER_EXPORT_PAGE", 2)
    shop = TotalsShop()
    lines = [{"item": "mug", "quantity": 1}]
    order = shop.place("Ada@example.com")
    shop.ask("refund_order", shop.operator, order=order, lines=lines, key="k")
    shop.place("unpaid@example.com", pays=False)
    shop.ask("cancel_order", shop.operator, order=shop.place("gone@example.com"))
    shop.run(2)
    shop.place("ada@example.com", "lovelace")
    yield shop
    shop.stop()


def test_products_count_paid_orders_less_refunds(shop):
    columns = "SKU", "Orders", "Units", "Refunded units", "Sales", "Sales less refunds"
    assert shop.export("product-sales", *columns) == [
        ["mug", "2", "6", "1", "119.40", "99.50"],
        ["book", "2", "4", "0", "33.96", "33.96"],
    ]
    assert shop.export("product-sales", since="2100-01-01") == []


def test_buyers_are_merged_by_email_until_they_are_erased(shop):
    order = shop.place("bob@example.com")
    columns = "Email", "Name", "Username", "Orders", "Sales", "Refunded"
    assert shop.export("buyers", *columns) == [
        ["ada@example.com", "'=Ada", "lovelace", "2", "163.16", "19.90"],
        ["bob@example.com", "'=Ada", "", "1", "81.58", "0.00"],
    ]
    shop.ask("mark_order", shop.operator, order=order, delivery="shipped")
    shop.ask("erase_guest", shop.operator, email="bob@example.com")
    assert shop.export("buyers", "Email") == [["ada@example.com"]]


@pytest.mark.parametrize("rates", [{}, {"tax_rates": [], "tax": "19"}])
def test_payment_on_delivery_counts_once_paid_with_added_tax(shop, rates):
    methods = [{"id": "on_delivery"}]
    shop.change_settings(payment_methods=methods, prices_include_tax=False, **rates)
    shop.staff("put_item", item="@pot", name="=Pot", price=1000, stock=1)
    order = shop.buy(units={"@pot": 1})
    shop.staff("mark_order", order=order["id"], delivery="shipped")
    assert shop.export("product-sales", "SKU") == [["mug"], ["book"]]
    shop.pay(order)
    shop.refund(order, lines=[{"item": "@pot", "quantity": 1}])
    rows = shop.export("product-sales", "SKU", "Name", "Sales", "Refunded")
    assert rows[-1] == ["'@pot", "'=Pot", "11.90", "11.90"]


def test_gift_and_sale_without_a_name_do_not_rename_the_buyer(shop):
    aunt = ADDRESS | {"name": "May", "country": "FR"}
    shop.run(2)
    shop.pay(shop.buy(address=aunt, billing_address=ADDRESS))
    shop.run(2)
    enter(shop, CASH_SALE, contact={"email": "ada@example.com"})
    assert shop.export("buyers", "Name", "Country") == [["Ada Lovelace", "DE"]]


def test_other_requests_are_served_between_pages_of_rows(shop, monkeypatch):
    monkeypatch.setattr(order_totals, "ORDERS_PER_EXPORT_PAGE", 1)
    for name in ("bob", "cy"):
        shop.place(f"{name}@example.com")
    assert len(shop.export("buyers", "Email")) == 3
    assert shop.chunks_at_pauses == [2, 3]


def test_prefetched_orders_equal_those_that_are_read_singly(shop, monkeypatch):
    monkeypatch.setattr(responses, "_PREFETCHED_ORDERS_MAX", 2)
    for _ in range(3):
        order = shop.buy()
        shop.pay(order)
        shop.refund(order, lines=[{"item": "mug", "quantity": 1}])
    shop.run(2)
    found = shop.staff("find_orders")["orders"]
    assert sum(len(each.get("documents", ())) for each in found) >= 6
    monkeypatch.setattr(finder, "prefetch", lambda *_: None)
    assert shop.staff("find_orders")["orders"] == found


def test_currencies_are_not_added_together(shop):
    shop.change_settings(currency="CHF")
    shop.place("ada@example.com")
    rows = shop.export("buyers", "Sales", "Currency")
    assert rows == [["163.16", "EUR"], ["81.58", "CHF"]]


@pytest.mark.parametrize(
    ("rights", "statuses"),
    [
        (["customers"], [403, 403]),
        (["orders"], [200, 403]),
        (["orders", "customers"], [200, 200]),
    ],
)
def test_rights(tmp_path, rights, statuses):
    console = ConsoleHarness(asset_folder(tmp_path))
    ann, operator = f"Bearer {console.token()}", f"Bearer {console.operator()}"
    console.api("PUT", "/staff/ann", {"rights": rights}, Authorization=operator)
    files = [console.api("GET", f"/{n}.csv", Authorization=ann) for n in TOTALS_FILES]
    assert [each.status for each in files] == statuses
    console.stop()
