"""A staff member and an API token with the same name are different callers."""

from functools import partial

import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.webhooks.job import WebhooksJob
from tests.shop.books.bookshop import Bookshop
from tests.shop.market import PASSWORD
from tests.shop.refusals import refusal

pytestmark = pytest.mark.standard

URL = "http://localhost:1/"
RIGHTS = ["orders", "payments", "catalogue", "settings"]


class NamesakeShop(Bookshop):
    def __init__(self, **options):
        super().__init__(**options)
        self.ask("create_account", username="cyd", password=PASSWORD)
        self.member = self.ask("login", username="cyd", password=PASSWORD)["session"]
        self.staff("put_staff", user="cyd", rights=RIGHTS)

    def add_token(self):
        self.token = self.staff("create_token", name="cyd", rights=RIGHTS)["token"]

    def forward(self, group, call, key=None, **args):
        """Send a call to a group as a balancer does."""
        return self.wait(self.clients[group].call(call, args, key=key, resend=True))

    def webhooks(self, session):
        return [each["id"] for each in self.ask("list_webhooks", session)["webhooks"]]


@pytest.fixture
def shop():
    shop = NamesakeShop()
    shop.add_token()
    yield shop
    shop.stop()


def test_each_has_webhooks_and_secrets_of_its_own(shop):
    first, second = (
        shop.ask("put_webhook", each, url=URL, key="same")
        for each in (shop.token, shop.member)
    )
    assert first["secret"] != second["secret"]
    assert first["owner"] == second["owner"] == "cyd"
    for session, own, other in (shop.token, 1, 2), (shop.member, 2, 1):
        assert shop.webhooks(session) == [own]
        for call in "put_webhook", "remove_webhook":
            assert refusal(shop.ask, call, session, webhook=other)[0] == "not_found"


@pytest.mark.parametrize(
    ("call", "args", "left"),
    [
        ("put_staff", {"user": "cyd", "rights": []}, "webhook:#1"),
        ("remove_token", {"name": "cyd"}, "webhook:#2"),
    ],
)
def test_a_webhook_ends_with_its_own_owner(shop, call, args, left):
    for number, session in enumerate((shop.token, shop.member)):
        shop.ask("put_webhook", session, url=f"{URL}{number}")
    job = WebhooksJob(shop.job_context(shop.logged))
    job.on_elected()
    shop.staff(call, **args)
    shop.run(2)
    job.on_step_down()
    assert [each["name"] for each in shop.staff("list_receivers")["receivers"]] == [
        left
    ]


def test_webhooks_stored_under_a_bare_name_keep_their_owners(shop):
    shop.staff("remove_token", name="cyd")
    shop.forward("it", "put_webhook", url=f"{URL}member", by="cyd")
    shop.add_token()
    shop.forward("it", "put_webhook", url=f"{URL}token", by="cyd")
    assert (shop.webhooks(shop.member), shop.webhooks(shop.token)) == ([1], [2])


def test_a_token_that_is_revoked_during_its_call_gets_nothing(shop):
    shop.ask("put_webhook", shop.member, url=URL)
    shop.staff("remove_token", name="cyd")
    for args in {"url": URL}, {"webhook": 1}:
        with pytest.raises(ApiError):
            shop.forward("it", "put_webhook", by="token:cyd", **args)
    assert shop.webhooks(shop.operator) == [1]


def test_each_has_idempotency_keys_of_its_own(shop):
    order = shop.pay(shop.buy())["id"]
    for session in 2 * [shop.token, shop.member]:
        refunded = shop.ask("refund_order", session, order=order, amount=1, key="1")
    assert len(refunded["refunds"]) == 2
    assert [each["by"] for each in refunded["changes"][-2:]] == ["cyd", "cyd"]


def test_corrections_have_separate_keys_too(shop):
    order = shop.pay(shop.buy())["id"]
    for session, phone in (shop.token, "111 111"), (shop.member, "222 222"):
        args = {"order": order, "contact": {"phone": phone}}
        corrected = shop.ask("correct_order", session, key="1", **args)
        assert corrected["contact"]["phone"] == phone


def test_keys_of_the_inventory_are_separate_too(shop):
    for session, name in (shop.token, "a"), (shop.member, "b"):
        ask = partial(shop.ask, session=session)
        ask("put_redirects", redirects=[{"source": f"/{name}", "target": "/"}], key="1")
        ask("remove_redirect", source=f"/{name}", key="2")
        version = ask("get_settings")["version"]
        ask("change_settings", expected_version=version, name=name, key="3")
    shop.ask("update_inventory", shop.member, item="mug", quantity_change=1, key="4")
    shop.ask("put_webhook", shop.token, url=URL, key="4")


@pytest.mark.parametrize("names", [("cyd", "token:cyd"), ("account:cyd", "cyd")])
def test_a_retry_through_another_release_takes_effect_once(shop, names):
    order, stock = shop.pay(shop.buy())["id"], shop.stock("mug")
    for by in names:
        shop.forward("s1", "refund_order", "1", order=order, amount=1, by=by)
        shop.forward(
            "it", "update_inventory", "1", item="mug", quantity_change=1, by=by
        )
    assert len(shop.staff("get_order", order=order)["refunds"]) == 1
    shop.run(1)
    assert shop.stock("mug") == stock + 1


def test_each_has_a_hold_of_its_own(shop):
    order = shop.pay(shop.buy())["id"]
    shop.ask("hold_order", shop.token, order=order)
    assert refusal(shop.ask, "ship_order", shop.member, order=order)[0] == "conflict"
    assert shop.ask("hold_order", shop.member, order=order)["held_by"] == ["cyd"]
    assert shop.ask("release_order", shop.token, order=order, holder="cyd")["held_by"]
    assert refusal(shop.ask, "ship_order", shop.token, order=order)[0] == "conflict"

    shop.ask("hold_order", shop.token, order=order)
    released = shop.staff("release_order", order=order, holder="cyd")
    assert "held_by" not in released
    assert released["changes"][-1]["note"] == "cyd"
