"""Email addresses entered in Chromium, and undelivered email on the operator's page."""

import re
from collections.abc import Iterator

import msgspec
import pytest
from playwright.sync_api import Browser, Page, expect

from cartnet.config.configuration import load
from cartnet.shop.notifications.mails.mail_layout import MailMessage
from cartnet.shop.notifications.mails.owner_mail import owner_mail
from cartnet.shop.notifications.tables import AlertRow
from cartnet.shop.orders.results import Order
from cartnet.shop.settings.cache import SettingsCache
from cartnet.supervisor.alerts.mail import alert_mail
from tests.browser.browsers import (
    UNREPLICATED,
    Browsers,
    ShopHelper,
    log_in,
    open_browsers,
    violations,
)
from tests.browser.keyboard import type_into
from tests.browser.operator_page import open_page
from tests.shop.notifications.smtp_server import SmtpServer
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.surroundings import ShopFolders

SENDER = "shop@example.org"


@pytest.fixture(scope="module")
def smtp() -> Iterator[SmtpServer]:
    server = SmtpServer(enable_SMTPUTF8=True)
    yield server
    server.stop()


@pytest.fixture(scope="module")
def shop(shop_folders: ShopFolders, smtp: SmtpServer) -> Iterator[ShopHelper]:
    """Run a shop that requires an email address and sends order emails to it."""
    extra = (
        "[shop]\nask = email\nurl = https://shop.test\n"
        f"[mail]\nserver = 127.0.0.1\nport = {smtp.port}\ntls = none\nfrom = {SENDER}\n"
    )
    folder = shop_folders.mktemp("mail") / "cluster"
    with temporary_cluster(folder, UNREPLICATED, console=True, extra=extra) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            yield ShopHelper(cluster, operator)


@pytest.fixture
def browsers(chromium: Browser, shop: ShopHelper) -> Iterator[Browsers]:
    with open_browsers(chromium, shop.cluster) as browsers:
        yield browsers


def order(shop: ShopHelper, address: str) -> str:
    with shop.customer(shop.create_account()) as customer:
        customer.call("add_to_cart", {"item": "A", "quantity": 1})
        return str(customer.call("checkout", {"contact": {"email": address}})["id"])


@pytest.mark.parametrize(
    ("typed", "sent"),
    [
        ("ann@straße.example", "ann@xn--strae-oqa.example"),
        ("jörg@example.org", "jörg@example.org"),
    ],
)
def test_checkout_validates_the_address(
    browsers: Browsers, shop: ShopHelper, smtp: SmtpServer, typed: str, sent: str
) -> None:
    """An invalid address is rejected at its field, and the corrected one gets email."""
    browsers.allow_error("400")
    user = shop.create_account()
    with shop.customer(user) as customer:
        customer.call("add_to_cart", {"item": "A", "quantity": 1})
    page = browsers.page()
    log_in(page, user)
    page.goto("/#/checkout")
    field = page.get_by_label("Email address")
    field.fill("a..b@example.org")
    page.locator("#confirm:not([aria-disabled])").click()
    expect(page.locator("#contact")).to_contain_text("Enter a valid email address")
    before = len(smtp.received)

    field.clear()
    type_into(field, typed)
    page.locator("#confirm:not([aria-disabled])").click()

    assert eventually(lambda: smtp.recipients()[before:], "it is mailed") == [sent]


def test_operator_sees_undelivered_email(
    browsers: Browsers, shop: ShopHelper, smtp: SmtpServer
) -> None:
    """Undelivered emails are listed by order and recipient until they are sent."""
    smtp.replies["RCPT", "bob@example.org"] = "554 5.7.1 Relay access denied"
    smtp.replies["RCPT", "eve@example.org"] = "550 5.1.1 User unknown"
    delayed = order(shop, "bob@example.org")
    order(shop, "eve@example.org")
    eventually(
        lambda: len(shop.operator.call("list_undelivered_mail")["mails"]) == 2,
        "both are recorded",
    )

    page = open_page(browsers, shop, "programs")
    receivers = page.get_by_role("table", name="Recipients")
    expect(receivers).to_contain_text("1 email delayed")
    expect(receivers).to_contain_text("1 email failed")
    expect(receivers).not_to_contain_text("Working")
    receivers.get_by_role("link", name="Show the emails").click()
    expect(page.get_by_role("heading", level=1)).to_have_text("Email")
    card = page.get_by_role("region", name="Undelivered email")
    expect(card).to_contain_text("550 5.1.1: the address is unknown")
    assert violations(page) == []

    smtp.replies["MAIL", SENDER] = "451 4.3.0 Try again later"
    order(shop, "ann@example.org")
    card.locator(f"a[href$='{delayed}']").click()
    expect(page.get_by_text("answers MAIL with 451")).to_be_visible()
    expect(card).to_contain_text("Delayed")
    expect(card).not_to_contain_text("Failed")
    assert violations(page) == []

    smtp.replies.clear()
    card.get_by_role("button", name="Retry now").click()
    expect(card).to_be_hidden()
    assert smtp.recipients().count("bob@example.org") == 1


def test_orders_warn_of_a_backlog(browsers: Browsers, shop: ShopHelper) -> None:
    page = open_page(browsers, shop, "orders")
    warning = page.get_by_text("has been waiting for 5 minutes")
    receiver = {"name": "mail to customers", "backlog_seconds": 300}
    page.route("**/receivers", lambda r: r.fulfill(json={"receivers": [receiver]}))
    page.reload()
    page.get_by_text("Emails are going out late").click()
    expect(warning).to_be_visible()
    assert violations(page) == []

    page.unroute("**/receivers")
    order(shop, "ann@example.org")
    expect(page.get_by_text("Emails are going out late")).to_be_hidden()


def test_registration_prefills_a_guests_address(browsers: Browsers) -> None:
    page = browsers.page()
    api = page.context.request
    assert api.post("/api/v1/session/guest", data={}).ok
    assert api.post("/api/v1/cart/items", data={"item": "A", "quantity": 1}).ok
    page.goto("/#/checkout")
    page.locator("#contact-email").fill("robin@example.org")

    page.goto("/#/register")

    expect(page.locator("#register-email")).to_have_value("robin@example.org")


def test_links_in_the_owners_email_open_their_pages(
    browsers: Browsers, shop: ShopHelper
) -> None:
    order_id = order(shop, "ann@example.org")
    placed = msgspec.convert(
        shop.operator.call("get_order", {"order": order_id}), Order
    )
    settings = SettingsCache(load(shop.cluster.folder / "cartnet.ini").shop)

    def follow_link(mail: MailMessage) -> Page:
        (view,) = re.findall(r"https://shop\.test/operator#(\S+)", mail.text)
        return open_page(browsers, shop, view)

    page = follow_link(owner_mail(settings, SENDER, placed))
    expect(page.get_by_role("heading", level=1)).to_contain_text(
        f"Order {placed.number}"
    )

    alert = AlertRow("disk", "", "The disk is full.", None, began_at=0)
    page = follow_link(alert_mail(settings, SENDER, [alert], 0))
    expect(page.get_by_role("region", name="Backups and certificates")).to_be_visible()
