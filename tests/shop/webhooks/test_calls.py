"""Managing stored webhooks through the API."""

from functools import partial
from unittest.mock import AsyncMock

import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.machines import owner_notices
from cartnet.shop.machines.tables import IdempotencyKeyRow
from cartnet.shop.notifications.commands import PruneSubscribers, UpdateSubscriber
from cartnet.shop.notifications.mails.notice_mail import notice_mail
from cartnet.shop.webhooks.job import WebhooksJob
from cartnet.shop.webhooks.machine import WEBHOOKS_MAX
from tests.shop.books.bookshop import Bookshop

URL = "http://localhost:1/hidden"


@pytest.fixture
def shop():
    shop = Bookshop()
    context = shop.job_context(shop.logged)
    shop.store, job = context.store, WebhooksJob(context)
    job.on_elected()
    yield shop
    job.on_step_down()
    shop.stop()


def token(shop, name, **args):
    return shop.staff("create_token", name=name, rights=["orders"], **args)["token"]


def receivers(shop):
    return [each["name"] for each in shop.staff("list_receivers")["receivers"]]


def refusal(call, *args, **named):
    with pytest.raises(ApiError) as refused:
        call(*args, **named)
    return refused.value.code


def test_repeats_change_nothing_and_ids_are_not_reused(shop):
    put = partial(shop.staff, "put_webhook")
    first = put(url=URL, key="add")
    assert put(url=URL, key="add") == put(url=URL) == first
    assert put(webhook=1, paused=True) == first | {"paused": True}
    assert put(webhook=1, name="Books") == first | {"paused": True, "name": "Books"}
    for _ in range(2):
        assert shop.staff("remove_webhook", webhook=1, key="end") == {"webhooks": []}
    assert refusal(put, url=URL, key="add") == "not_found"
    assert put(url=URL)["id"] == 2


def test_invalid_arguments_and_too_many(shop):
    put = partial(shop.staff, "put_webhook")
    for args in ({}, {"url": "ftp://x"}, {"url": URL, "secret": "without a topic"}):
        assert refusal(put, **args) == "bad_request"
    for number in range(WEBHOOKS_MAX):
        put(url=f"{URL}{number}")
    assert refusal(put, url=URL) == "too_large"
    assert put(webhook=1, url=URL)["url"] == URL


def test_only_the_owner_and_the_operator_manage_a_webhook(shop):
    erp, other = token(shop, "erp"), token(shop, "other")
    shop.ask("put_webhook", erp, url=URL)
    assert shop.ask("list_webhooks", other) == {"webhooks": []}
    for call in ("put_webhook", "remove_webhook"):
        assert refusal(shop.ask, call, other, webhook=1) == "not_found"
    assert shop.staff("put_webhook", webhook=1, paused=True)["owner"] == "erp"
    assert shop.staff("list_webhooks") == shop.ask("list_webhooks", erp)


def test_a_webhook_ends_with_its_owners_permission(shop):
    account = {"username": "cyd", "password": "correct horse"}
    shop.ask("create_account", **account)
    cyd = shop.ask("login", **account)["session"]
    shop.staff("put_staff", user="cyd", rights=["orders"])
    for each in (shop.operator, cyd, token(shop, "erp")):
        shop.ask("put_webhook", each, url=URL)
    shop.run(2)
    assert len(receivers(shop)) == 3
    shop.staff("put_staff", user="cyd", rights=["catalogue"])
    shop.staff("remove_token", name="erp")
    for namesake in ("erp", "cyd"):
        assert shop.ask("list_webhooks", token(shop, namesake)) == {"webhooks": []}
    shop.run(2)
    assert receivers(shop) == ["webhook:#1"]


def test_events_wait_for_the_successor_of_an_expired_token(shop, monkeypatch):
    deliver = AsyncMock()
    monkeypatch.setattr("cartnet.shop.webhooks.subscriber.deliver", deliver)
    first = shop.ask("put_webhook", token(shop, "erp", days=1), url=URL)
    shop.skip(25 * 3600)
    other, successor = token(shop, "other"), token(shop, "erp")
    shop.buy()
    shop.run(5)
    (receiver,) = shop.staff("list_receivers")["receivers"]
    assert "token erp has expired" in receiver["why"]
    assert refusal(shop.ask, "put_webhook", other, webhook=1) == "not_found"
    shop.staff("put_webhook", webhook=1, name="Still expired")
    shop.run(5)
    assert not deliver.called
    assert shop.ask("put_webhook", successor, url=URL)["secret"] == first["secret"]
    shop.run(5)
    assert deliver.call_count == receiver["waiting"] > 0
    shop.staff("remove_token", name="erp")
    shop.run(2)
    assert receivers(shop) == []


@pytest.mark.parametrize("host", ["127.0.0.1", "ann:hidden@[::1]"])
def test_a_private_ip_address_is_refused_at_once(shop, host):
    with pytest.raises(ApiError, match="private_webhooks"):
        shop.staff("put_webhook", url=f"http://{host}:1/", paused=True)


def test_progress_lives_exactly_as_long_as_the_webhook(shop):
    shop.staff("put_webhook", url=URL)
    shop.wait(shop.store.propose(PruneSubscribers(())))
    assert receivers(shop) == ["webhook:#1"]
    shop.staff("remove_webhook", webhook=1)
    shop.wait(shop.store.propose(UpdateSubscriber("webhook:#1", 5)))
    assert receivers(shop) == []


def test_secrets_are_not_logged_or_listed(shop):
    shop.staff("put_webhook", url=URL, topic="order.created", secret="hidden")
    keys = shop.wait(shop.store.read(lambda t: t.select(IdempotencyKeyRow, "TRUE")))
    for text in (repr(keys), repr(shop.acts)):
        assert "put_webhook" in text
        assert "hidden" not in text
    assert "secret" not in shop.staff("list_webhooks")["webhooks"][0]


def test_the_owner_is_told_of_a_new_address(shop):
    shop.staff("put_webhook", url=URL)
    shop.staff("put_webhook", url=URL, paused=True)
    queued = shop.wait(shop.store.read(partial(owner_notices.oldest, limit=9)))
    (notice,) = [each for each in queued if each.kind == "webhook"]
    mail = notice_mail(shop.settings, "ann@shop.test", [notice], is_brief=False)
    assert "set the address of webhook #1" in repr(mail)


def test_the_owner_is_told_of_a_new_app_key_but_not_its_secret(shop):
    key = shop.staff("create_app_key", name="erp", scope="read")
    queued = shop.wait(shop.store.read(partial(owner_notices.oldest, limit=9)))
    notices = [each for each in queued if each.kind == "token"]
    mail = notice_mail(shop.settings, "ann@shop.test", notices, is_brief=False)
    for text in (repr(mail), repr(shop.acts)):
        assert "erp" in text
        assert key["consumer_secret"] not in text
