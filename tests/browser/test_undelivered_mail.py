"""Addresses as Chromium sends them, and undelivered mails on the operator's pages."""

from __future__ import annotations

from collections.abc import Iterator

import pytest
from playwright.sync_api import Browser, expect

from tests.browser.operating import open_page
from tests.browser.visits import (
    UNREPLICATED,
    Shop,
    Visits,
    log_in,
    violations,
    visiting,
)
from tests.shop.notifications.smtp_server import SmtpServer
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually

SENDER = "shop@example.org"


@pytest.fixture(scope="module")
def smtp() -> Iterator[SmtpServer]:
    server = SmtpServer(enable_SMTPUTF8=True)
    yield server
    server.stop()


@pytest.fixture(scope="module")
def shop(tmp_path_factory: pytest.TempPathFactory, smtp: SmtpServer) -> Iterator[Shop]:
    """A shop that asks for an address and mails it."""
    extra = (
        "[shop]\nask = email\nurl = https://shop.test\n"
        f"[mail]\nserver = 127.0.0.1\nport = {smtp.port}\ntls = none\nfrom = {SENDER}\n"
    )
    folder = tmp_path_factory.mktemp("mail") / "cluster"
    with temporary_cluster(folder, UNREPLICATED, console=True, extra=extra) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            yield Shop(cluster, operator)


@pytest.fixture
def visits(chromium: Browser, shop: Shop) -> Iterator[Visits]:
    with visiting(chromium, shop.cluster) as visits:
        visits.tolerate("50[34]")
        yield visits


def order(shop: Shop, address: str) -> str:
    with shop.customer(shop.account()) as customer:
        customer.call("add_to_cart", {"item": "A", "quantity": 1})
        return str(customer.call("checkout", {"contact": {"email": address}})["id"])


@pytest.mark.parametrize(
    ("typed", "sent"),
    [
        ("ann@straße.example", "ann@xn--strae-oqa.example"),
        ("jörg@example.org", "jörg@example.org"),
    ],
)
def test_checkout(
    visits: Visits, shop: Shop, smtp: SmtpServer, typed: str, sent: str
) -> None:
    """An invalid address is refused at its field, and the corrected one is mailed."""
    visits.tolerate("400")
    user = shop.account()
    with shop.customer(user) as customer:
        customer.call("add_to_cart", {"item": "A", "quantity": 1})
    page = visits.page()
    log_in(page, user)
    page.goto("/#/checkout")
    field = page.get_by_label("E-mail address")
    field.fill("a..b@example.org")
    page.locator("#confirm:not([aria-disabled])").click()
    expect(page.locator("#contact")).to_contain_text("before the @ is not valid")
    before = len(smtp.received)

    field.clear()
    field.press_sequentially(typed)
    page.locator("#confirm:not([aria-disabled])").click()

    assert eventually(lambda: smtp.recipients()[before:], "it is mailed") == [sent]


def test_operator(visits: Visits, shop: Shop, smtp: SmtpServer) -> None:
    """The order and the receiver show what was not delivered, until it is."""
    smtp.replies["RCPT", "bob@example.org"] = "554 5.7.1 Relay access denied"
    smtp.replies["RCPT", "eve@example.org"] = "550 5.1.1 User unknown"
    delayed = order(shop, "bob@example.org")
    order(shop, "eve@example.org")
    eventually(
        lambda: len(shop.operator.call("list_undelivered_mail")["mails"]) == 2,
        "both are recorded",
    )

    page = open_page(visits, shop, "programs")
    receivers = page.get_by_role("table", name="Receivers")
    expect(receivers).to_contain_text("1 mail delayed")
    expect(receivers).to_contain_text("1 mail failed")
    expect(receivers).not_to_contain_text("Works")
    card = page.get_by_role("region", name="Undelivered mail")
    expect(card).to_contain_text("550 5.1.1: the address is unknown")
    assert violations(page) == []

    smtp.replies["MAIL", SENDER] = "451 4.3.0 Try again later"
    order(shop, "ann@example.org")
    card.locator(f"a[href$='{delayed}']").click()
    expect(page.get_by_text("answers MAIL with 451")).to_be_visible(timeout=30_000)
    expect(card).to_contain_text("Delayed")
    expect(card).not_to_contain_text("Failed")
    assert violations(page) == []

    smtp.replies.clear()
    card.get_by_role("button", name="Retry now").click()
    expect(card).to_be_hidden(timeout=30_000)
    assert smtp.recipients().count("bob@example.org") == 1


def test_registration_prefills_a_guests_address(visits: Visits) -> None:
    page = visits.page()
    api = page.context.request
    assert api.post("/api/v1/session/guest", data={}).ok
    assert api.post("/api/v1/cart/items", data={"item": "A", "quantity": 1}).ok
    page.goto("/#/checkout")
    page.locator("#contact-email").fill("robin@example.org")

    page.goto("/#/register")

    expect(page.locator("#register-email")).to_have_value("robin@example.org")
