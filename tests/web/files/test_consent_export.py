"""The file of marketing consents lists the orders that were really paid or shipped."""

from __future__ import annotations

import csv
import io
from datetime import datetime

import msgspec
import pytest
from twisted.internet.defer import Deferred

from cartnet.web.files import order_export
from cartnet.web.files.consent_export import COLUMNS, generate_consents
from cartnet.web.files.csv_format import CsvFormat
from cartnet.web.files.shop_client import ShopClient
from tests.shop.books.bookshop import ADDRESS
from tests.shop.consent.consent_shop import WORDING, ConsentShop
from tests.web.http_harness import ConsoleHarness, asset_folder

pytestmark = pytest.mark.standard


@pytest.fixture
def shop(monkeypatch):
    monkeypatch.setattr(order_export, "ORDERS_PER_EXPORT_PAGE", 2)
    shop = ConsentShop()
    yield shop
    shop.stop()


def export(shop, **query):
    chunks = []

    class Client:
        async def send(self, call, first=False):
            response = shop.staff(call.name, **msgspec.to_builtins(call.args))
            return call.decode_response(msgspec.json.encode(response))

        send_once = send
        require_right = ShopClient.require_right

    async def read():
        file = generate_consents(Client(), query, CsvFormat(",", "."))
        chunks.extend([chunk async for chunk in file])

    assert Deferred.fromCoroutine(read()).result is None
    header, *rows = csv.reader(io.StringIO(b"".join(chunks).decode("utf-8-sig")))
    assert tuple(header) == COLUMNS
    return rows


def test_orders_that_are_listed(shop):
    shop.change_settings(
        payment_methods=[
            {"id": "bank_transfer", "days": 14, "instructions": "IBAN"},
            {"id": "on_delivery"},
        ]
    )
    shop.pay(shop.place("paid@example.com"))
    shop.place("unpaid@example.com")
    shop.place("unshipped@example.com", payment_method="on_delivery")
    shop.sell("unticked@example.com", consent=None)
    shop.remove_consent(shop.sell("objected@example.com"))
    shop.ship(shop.pay_in_test_mode(shop.place("test@example.com", shop.ada)))
    shop.sell("erased@example.com")
    shop.staff("erase_guest", email="erased@example.com")
    shop.ship(shop.place("shipped@example.com", payment_method="on_delivery"))
    shop.staff("cancel_order", order=shop.pay(shop.place("gone@example.com"))["id"])

    listed = [row[0] for row in export(shop)]

    assert listed == ["gone@example.com", "shipped@example.com", "paid@example.com"]
    assert export(shop, since="2100-01-01") == []


def test_row_names_the_buyer_and_keeps_her_texts_as_text(shop):
    buyer = {**ADDRESS, "name": "@SUM(A1)"}
    order = shop.sell("=1+1@example.com", consent='=A1,"x"\nY', billing_address=buyer)
    shop.run(1)
    shop.sell()

    plain, (email, name, time, wording, number) = export(shop)

    assert (plain[1], plain[3]) == (ADDRESS["name"], WORDING)
    assert (email, name, wording) == ("'=1+1@example.com", "'@SUM(A1)", '\'=A1,"x"\nY')
    assert datetime.fromisoformat(time).timestamp() == order["placed_at"]
    assert time.endswith(("+01:00", "+02:00"))
    assert number == str(order["number"])


@pytest.mark.parametrize(
    ("rights", "status"),
    [(["customers"], 403), (["orders"], 403), (["orders", "customers"], 200)],
)
def test_rights(tmp_path, rights, status):
    console = ConsoleHarness(asset_folder(tmp_path))
    ann, operator = f"Bearer {console.token()}", f"Bearer {console.operator()}"
    console.api("PUT", "/staff/ann", {"rights": rights}, Authorization=operator)

    assert console.api("GET", "/marketing-consents.csv").status == 401
    file = console.api("GET", "/marketing-consents.csv", Authorization=ann)
    assert file.status == status
    console.stop()
