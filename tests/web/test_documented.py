"""The examples and tables in docs/integrator match the real API."""

import io
import json
import re
from pathlib import Path
from types import SimpleNamespace

import pytest
from PIL import Image

from cartnet.shop.webhooks.job import WebhooksJob
from cartnet.web.http.errors import STATUS_OF
from tests.shop.market import Market
from tests.shop.pictures.replicas import PictureGroup
from tests.web.documented_examples import ExampleRunner, comparable
from tests.web.http_harness import MarketConsole, asset_folder

PAGES = Path(__file__).resolve().parents[2] / "docs" / "integrator"
ADDRESS = {
    "name": "Ada",
    "line1": "Weg 1",
    "postcode": "10115",
    "city": "Berlin",
    "country": "DE",
}


class MugShop(Market):
    """The shop of the examples, with 20 mugs in stock and one order to pack."""

    def __init__(self):
        super().__init__()
        self.change_settings(
            country="DE",
            currency="EUR",
            ask=["email"],
            shipping_methods=[
                {"id": "de", "name": "Parcel", "countries": ["DE"], "price": 590}
            ],
            payment_methods=[{"id": "outside"}],
        )
        self.ask(
            "put_item", self.operator, item="MUG", name="Mug", price=1800, stock=21
        )
        self.token = self.create_token("warehouse", ["orders", "payments"])
        self.run(1)
        self.sell_mug()

    def create_token(self, name, rights):
        return self.ask("create_token", self.operator, name=name, rights=rights)[
            "token"
        ]

    def sell_mug(self):
        guest = self.ask("create_guest")["session"]
        contact = {"email": "ada@example.org"}
        order = self.order(guest, "MUG", address=ADDRESS, contact=contact)["id"]
        self.ask(
            "confirm_payment", self.token, order=order, amount=2390, reference=order
        )
        self.run(3)


def read(name):
    return (PAGES / f"{name}.md").read_text("utf-8")


def fence(name, language):
    [text] = re.findall(rf"(?ms)^```{language}\n(.*?)^```$", read(name))
    return text


def check(examples, count):
    examples = list(examples)
    assert len(examples) == count > 0
    for where, got, shown in examples:
        real, documented = comparable(got, shown)
        assert real == documented, (where, got)


@pytest.fixture
def shop():
    return MugShop()


@pytest.fixture
def runner(shop, tmp_path):
    pictures = PictureGroup(tmp_path / "pictures").library
    console = MarketConsole(shop, asset_folder(tmp_path / "assets"), pictures=pictures)
    runner = ExampleRunner(console, API="https://shop.example/api/v1")
    Image.new("RGB", (8, 8)).save(picture := io.BytesIO(), "JPEG")
    runner.files["mug.jpg"] = picture.getvalue()
    yield runner
    pictures.stop()
    console.stop()


@pytest.mark.parametrize(
    ("name", "rights"),
    [
        ("README", ["orders", "catalogue"]),
        ("http", []),
        ("orders", ["orders", "payments"]),
        ("catalogue", ["catalogue"]),
        ("webhooks", ["orders"]),
    ],
)
def test_requests_work_with_the_rights_that_the_page_names(shop, runner, name, rights):
    if rights:
        runner.variables["TOKEN"] = shop.create_token("reader", rights)
    page = read(name)
    check(runner.run_requests(page), page.count("$ curl"))


def test_woocommerce_request(shop, runner):
    app = shop.ask("create_app_key", shop.operator, name="app", scope="read")
    runner.variables.update(KEY=app["consumer_key"], SECRET=app["consumer_secret"])
    check(runner.run_requests(read("woocommerce")), 1)


def test_frames(runner):
    page = read("protocol")
    check(runner.run_frames(page), page.count("\n< "))


def test_every_error_code_is_listed_with_its_status():
    rows = re.findall(r"(?m)^\| (\d{3}) \| (.*) \|$", read("http"))
    listed = {
        (code, int(status))
        for status, text in rows
        for code in re.findall(r"`(\w+)`", text)
    }
    assert set(STATUS_OF.items()) <= listed


@pytest.fixture
def delivery(shop, monkeypatch):
    """A webhook's secret, and the headers and body that report a payment to it."""
    received = []

    async def deliver(network, url, body, headers, wall):
        received.append((headers, body))

    monkeypatch.setattr("cartnet.shop.webhooks.subscriber.deliver", deliver)
    job = WebhooksJob(shop.job_context())
    job.on_elected()
    webhook = shop.ask("put_webhook", shop.token, url="https://books.example/orders")
    shop.run(3)
    shop.sell_mug()
    job.on_step_down()
    shop.stop()
    return webhook["secret"], *received[-1]


def test_webhook_body(delivery):
    _, headers, body = delivery
    head, shown = fence("webhooks", "http").split("\n\n")
    event = json.loads(body)
    assert re.findall(r"(?m)^[\w-]+", head) == list(headers)
    assert headers["webhook-id"] == event["cursor"]
    check([("the body", event, shown)], 1)


def test_signature_check(shop, delivery):
    secret, headers, body = delivery
    example = {}
    exec(fence("webhooks", "python"), example)
    example["time"] = SimpleNamespace(time=shop.environment.wall)
    is_authentic = example["is_authentic"]

    assert is_authentic(secret, headers, body)
    assert not is_authentic("whsec_b3RoZXI=", headers, body)
    assert not is_authentic(secret, headers, body.replace(b"2390", b"1"))
    assert not is_authentic(secret, {}, body)
    for name in headers:
        assert not is_authentic(secret, {**headers, name: "é"}, body)
    shop.clock.advance(301)
    assert not is_authentic(secret, headers, body)
