"""The files of marketing consents and of unsubscribes."""

import csv
import io
from datetime import datetime

import msgspec
import pytest
from twisted.internet.defer import Deferred, succeed

from cartnet.shop.unsubscribes import queries, routes
from cartnet.web.files import order_export, unsubscribe_export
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
    monkeypatch.setattr(queries, "UNSUBSCRIBES_PER_PAGE", 1)
    shop = ConsentShop()
    yield shop
    shop.stop()


def export(shop, generate=generate_consents, columns=COLUMNS, **query):
    chunks = []

    class Client:
        async def send(self, call, first=False):
            response = shop.staff(call.name, **msgspec.to_builtins(call.args))
            return call.decode_response(msgspec.json.encode(response))

        send_once = send
        require_right = ShopClient.require_right

    async def read():
        file = generate(Client(), query, CsvFormat(",", "."))
        chunks.extend([chunk async for chunk in file])

    assert Deferred.fromCoroutine(read()).result is None
    header, *rows = csv.reader(io.StringIO(b"".join(chunks).decode("utf-8-sig")))
    assert tuple(header) == columns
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


def test_void_consents_are_left_out_before_their_shard_is_swept(shop, monkeypatch):
    monkeypatch.setattr(routes, "sweep_shards", lambda *_: succeed(False))
    void = shop.sell("Bo@example.com")
    for address in ("al@example.com", "bo@example.com"):
        shop.staff("unsubscribe_customer", email=address)
    later = shop.sell("bo@example.com")

    assert [row[-1] for row in export(shop)] == [str(later["number"])]
    assert shop.consent_of(void) == WORDING


def test_unsubscribes_of_a_period_are_listed_newest_first(shop):
    for address in ("=1+1@example.com", "Bo@example.com"):
        shop.staff("unsubscribe_customer", email=address)
        shop.run(2)
    file = (unsubscribe_export.generate_unsubscribes, unsubscribe_export.COLUMNS)

    listed = [row[0] for row in export(shop, *file)]

    assert listed == ["bo@example.com", "'=1+1@example.com"]
    assert export(shop, *file, since="2100-01-01") == []


@pytest.mark.parametrize(
    ("path", "rights", "status"),
    [
        ("/marketing-consents.csv", ["customers"], 403),
        ("/marketing-consents.csv", ["orders"], 403),
        ("/marketing-consents.csv", ["orders", "customers"], 200),
        ("/unsubscribes.csv", ["orders"], 403),
        ("/unsubscribes.csv", ["customers"], 200),
    ],
)
def test_rights(tmp_path, path, rights, status):
    console = ConsoleHarness(asset_folder(tmp_path))
    ann, operator = f"Bearer {console.token()}", f"Bearer {console.operator()}"
    console.api("PUT", "/staff/ann", {"rights": rights}, Authorization=operator)

    assert console.api("GET", path).status == 401
    file = console.api("GET", path, Authorization=ann)
    assert file.status == status
    console.stop()
