"""Uploading files of discount codes."""

import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.discounts.calls import PUT_DISCOUNT
from cartnet.shop.discounts.rules import EXISTS
from cartnet.web.files.shop_client import ShopClient
from tests.web.http_harness import ConsoleHarness, asset_folder

FILE = b"Code,Discount\na,10%\nb,20%\n"


@pytest.fixture
def console(tmp_path):
    harness = ConsoleHarness(asset_folder(tmp_path))
    yield harness
    harness.stop()


@pytest.fixture
def send(console):
    operator = console.operator()
    return lambda method, path, *body, token=operator: console.request(
        method, f"/api/v1/{path}", *body, Authorization=f"Bearer {token}"
    )


def percentages(response):
    return {each["code"]: each["percent"] for each in response.json["discounts"]}


def before_second_code(monkeypatch, action):
    original = ShopClient.send

    async def send(self, call, **options):
        if call.args.get("code") == "B":
            await action(self)
        return await original(self, call, **options)

    monkeypatch.setattr(ShopClient, "send", send)


def test_code_that_appears_during_the_upload_is_kept(send, monkeypatch):
    rival = PUT_DISCOUNT(code="b", percent="5")
    before_second_code(monkeypatch, lambda shop: shop.send_raw(rival))
    response = send("POST", "discounts.csv", FILE)
    assert response.json["skipped"] == {EXISTS.message: ["B"]}
    assert percentages(send("GET", "discounts")) == {"A": "10", "B": "5"}


def test_repeating_completes_an_interrupted_upload(send, monkeypatch):
    async def fail(_):
        raise ApiError("unavailable", "no leader")

    with monkeypatch.context() as patch:
        before_second_code(patch, fail)
        assert send("POST", "discounts.csv", FILE).status == 503
    assert percentages(send("POST", "discounts.csv", FILE)) == {"B": "20"}
    assert percentages(send("GET", "discounts")) == {"A": "10", "B": "20"}


def test_amounts_are_compared_with_the_highest_price(send):
    item = {"name": "Sofa", "price": 90_000, "stock": 1}
    assert send("PATCH", "inventory/A", item).status == 200
    file = b"Code,Amount\na,900\nb,901"
    notices = send("POST", "discounts.csv?check=true", file).json["notices"]
    assert "every price in the shop: B." in notices[0]
    assert not any("could not be compared" in notice for notice in notices)


def test_an_upload_does_not_need_the_search_index(console, send, monkeypatch):
    original = console.calls.call

    def call(request, caller):
        if request.call == "find_items":
            raise ApiError("unavailable", "the search index is being built")
        return original(request, caller)

    monkeypatch.setattr(console.calls, "call", call)
    response = send("POST", "discounts.csv", b"Code,Amount\na,900")
    assert response.json["imported"]
    assert b"could not be compared" in response.body
    assert b"could not be compared" not in send("POST", "discounts.csv", FILE).body


@pytest.mark.parametrize(("right", "status"), [("catalogue", 403), ("settings", 200)])
def test_needs_the_right_settings(send, right, status):
    token = send("POST", "tokens", {"name": "mover", "rights": [right]}).json["token"]
    for path in "discounts.csv?check=true", "discounts.csv":
        assert send("POST", path, FILE, token=token).status == status
