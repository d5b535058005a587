"""Withdrawing from a contract in Chromium, and the staff's side of it."""

from collections.abc import Iterator

import pytest
from playwright.sync_api import Browser, expect

from tests.browser.browsers import (
    UNREPLICATED,
    Browsers,
    ShopHelper,
    expect_to_fit,
    open_browsers,
    violations,
)
from tests.browser.more_menu import in_more_menu
from tests.browser.operator_page import dialog, open_page
from tests.browser.order_pages import fetch_order, order_action
from tests.browser.storefront.steps import mail_with
from tests.shop.notifications.smtp_server import SmtpServer
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually

OWNER = "owner@example.org"
PHONE = 360
LINK = "Withdraw from contract here"


@pytest.fixture(scope="module")
def smtp() -> Iterator[SmtpServer]:
    server = SmtpServer()
    yield server
    server.stop()


@pytest.fixture(scope="module", params=["replicas", "postgresql"])
def shop(request, shop_folders, smtp: SmtpServer) -> Iterator[ShopHelper]:
    extra = (
        "[shop]\nask = name, email\nurl = https://shop.test\n"
        f"[mail]\nserver = 127.0.0.1\nport = {smtp.port}\ntls = none\n"
        f"from = shop@example.org\nowner = {OWNER}\nunpaid_per_client = 2\n"
    )
    folder = shop_folders.mktemp("withdrawal") / "cluster"
    groups, options = UNREPLICATED, {"console": True, "extra": extra}
    if request.param == "postgresql":
        engine = request.getfixturevalue("server").database(folder.parent.name)
        groups, options = {"lb": 1}, options | {"engine": engine}
    with temporary_cluster(folder, groups, **options) as cluster:
        with (cluster.folder / "cartnet.ini").open("a") as file:
            file.write("proxies = 127.0.0.1\n")
        cluster.start_all()
        with cluster.operator() as operator:
            yield ShopHelper(cluster, operator)


@pytest.fixture
def browsers(chromium: Browser, shop: ShopHelper, smtp) -> Iterator[Browsers]:
    smtp.received.clear()
    with open_browsers(chromium, shop.cluster) as browsers:
        yield browsers


def change_settings(shop: ShopHelper, **changes) -> None:
    version = shop.operator.call("get_settings")["version"]
    shop.operator.call("change_settings", {"expected_version": version, **changes})


def order_as_guest(guest, email: str, headers=None):
    assert guest.post("/api/v1/session/guest", data={}).ok
    assert guest.post("/api/v1/cart/items", data={"item": "A", "quantity": 1}).ok
    data = {"contact": {"name": "Ann Lee", "email": email}}
    return guest.post("/api/v1/checkout", data=data, headers=headers).json()


def order_over_a_websocket(page, email: str, headers) -> None:
    assert page.request.post("/api/v1/session/guest", data={}).ok
    assert page.request.post("/api/v1/cart/items", data={"item": "A", "quantity": 1}).ok
    page.set_extra_http_headers(headers)
    page.goto("/")
    send = """(request) => new Promise((resolve, reject) => {
        const socket = new WebSocket(`ws://${location.host}/ws`);
        socket.onopen = () => socket.send(JSON.stringify(request));
        socket.onmessage = ({ data }) => resolve(JSON.parse(data));
        socket.onclose = reject;
    })"""
    args = {"contact": {"name": "Ann Lee", "email": email}}
    assert "ok" in page.evaluate(send, {"id": 1, "call": "checkout", "args": args})


def test_guest_withdraws_on_a_phone_and_staff_resolve_it(browsers, shop, smtp) -> None:
    change_settings(shop, withdrawal=False, withdrawal_notice=None, language="en")
    phone = browsers.page(width=PHONE, height=740)
    eventually(lambda: phone.request.get("/withdraw").status == 404, "the form is off")
    staff = open_page(browsers, shop, "settings?show=withdrawal")
    staff.get_by_label("Offer the withdrawal form").check()
    expect(staff.get_by_label("Put withdrawn orders on hold")).to_be_checked()
    staff.get_by_label("Withdrawal notice").fill("You have\t14 days.")
    staff.get_by_role("button", name="Save").click()
    eventually(lambda: phone.request.get("/withdraw").ok, "the form is on")
    order = order_as_guest(browsers.page().request, "ann@example.org")
    confirmation = mail_with(smtp, "ann@example.org", "You have 14 days.")
    assert f"/withdraw#order={order['id']}&key={order['access_key']}" in confirmation

    phone.goto(f"/#/orders/{order['id']}?key={order['access_key']}")
    phone.get_by_role("main").get_by_role("link", name=LINK).click()
    expect(phone.get_by_label("Order number")).to_have_value(str(order["number"]))
    expect(phone.get_by_label("Name")).to_have_value("Ann Lee")
    phone.get_by_label("Email address").fill("other@example.org")
    phone.get_by_label("Items or message").fill("<b>Only</b> the first")
    assert violations(phone) == []
    expect_to_fit(phone)
    phone.get_by_role("button", name="Confirm withdrawal", exact=True).click()
    expect(phone.get_by_role("heading", name="We have received")).to_be_focused()
    expect(phone.get_by_role("main")).to_contain_text("<b>Only</b> the first")
    assert violations(phone) == []
    for recipient in ("other@example.org", OWNER):
        mail_with(smtp, recipient, "<b>Only</b> the first")

    assert shop.operator.call("get_settings")["withdrawal_holds"]
    eventually(lambda: fetch_order(shop, order)["shipping_holds"], "it has a hold")
    staff.goto("/operator#orders?show=on-hold")
    row = staff.locator(f"[data-order='{order['id']}']")
    expect(row).to_contain_text("Withdrawal")
    staff.goto("/operator#sales")
    staff.get_by_role("link", name="View withdrawals").click()
    cards = staff.get_by_role("region", name="Withdrawal")
    cards.get_by_role("link", name=str(order["number"])).click()
    expect(order_action(staff, "Cancel order")).to_be_attached()
    expect(staff.locator("#beside .bad:visible")).to_have_text(["Withdrawal"])
    card = staff.get_by_role("region", name="Withdrawal")
    expect(card).to_contain_text("<b>Only</b> the first")
    expect(card).not_to_contain_text("may not be the order's customer")
    assert violations(staff) == []
    staff.get_by_role("button", name="Mark as shipped").click()
    warning = f"open withdrawal for order {order['number']}."
    expect(dialog(staff, "Ship order")).to_contain_text(warning)
    staff.keyboard.press("Escape")
    card.get_by_role("button", name="Mark as resolved").click()
    asked = dialog(staff, "Mark this withdrawal as resolved?")
    asked.get_by_label("Note for staff").fill("Refunded")
    asked.get_by_role("button", name="Mark as resolved").click()
    expect(card).to_contain_text("by operator")

    eventually(lambda: not fetch_order(shop, order)["shipping_holds"], "the hold ends")
    staff.goto("/operator#orders")
    expect(row).not_to_contain_text("Withdrawal")
    in_more_menu(staff, "Withdrawals").click()
    expect(staff.get_by_role("main")).not_to_contain_text("Ann Lee")
    staff.get_by_role("link", name="Resolved").click()
    expect(card).to_contain_text("Refunded")
    assert violations(staff) == []


@pytest.mark.parametrize(
    ("language", "link", "confirm"),
    [
        ("en", LINK, "Confirm withdrawal"),
        ("de", "Vertrag widerrufen", "Widerruf bestätigen"),
        ("es", "Desistir del contrato aquí", "Confirmar desistimiento"),
        ("fr", "Renoncer au contrat ici", "Confirmer la rétractation"),
    ],
)
@pytest.mark.parametrize("shop", ["replicas"], indirect=True)
def test_form_has_the_labels_of_the_directive(
    browsers, shop, smtp, language, link, confirm
) -> None:
    change_settings(shop, withdrawal=True, language=language)
    page = browsers.page(width=PHONE)
    eventually(
        lambda: (
            f'lang="{language}"' in (html := page.request.get("/").text())
            and f'href="/withdraw">{link}<' in html
        ),
        "the page has the link",
    )
    page.goto("/")
    page.get_by_role("link", name=link, exact=True).click()
    button = page.get_by_role("button", name=confirm, exact=True)
    button.click()
    expect(page.locator("[aria-invalid=true]")).to_have_count(3)

    page.locator("#withdraw-contract").fill("A mug, last week")
    page.locator("#withdraw-name").fill("Bo")
    page.locator("#withdraw-email").fill(f"{language}@example.org")
    button.click()

    assert link in mail_with(smtp, f"{language}@example.org", "A mug, last week")


def test_staff_discard_junk_statements(browsers, shop) -> None:
    change_settings(shop, withdrawal=True, language="en")
    guest = browsers.page().request
    eventually(lambda: guest.get("/withdraw").ok, "the form is on")
    order = order_as_guest(guest, "real@example.org")
    link = {"order": order["id"], "access_key": order["access_key"]}
    for name, more in [("Junk", {})] * 6 + [("Typo", {}), ("Real", link)]:
        data = {"name": name, "email": "real@example.org", "contract": "mug", **more}
        assert guest.post("/api/v1/withdrawals", data=data).ok

    def is_acknowledged() -> bool:
        page = shop.operator.call("list_withdrawals", {"order": order["id"]})
        return page["withdrawals"][0]["acknowledgement"] == "sent"

    eventually(is_acknowledged, "the real statement is acknowledged")
    staff = open_page(browsers, shop, "withdrawals")
    cards = staff.get_by_role("region", name="Withdrawal")
    staff.get_by_role("button", name="Select all").click()
    cards.filter(has_text="Typo").get_by_label("Select as junk").uncheck()
    staff.set_viewport_size({"width": PHONE, "height": 740})
    expect_to_fit(staff)
    staff.get_by_role("button", name="Discard selected").click()
    dialog(staff, "Discard").get_by_role("button", name="Discard").click()

    expect(cards).to_have_count(2)
    expect(staff.get_by_label("Select as junk")).to_have_count(1)
    expect(staff.get_by_role("button", name="Discard selected")).to_be_disabled()


def test_staff_discard_the_mails_of_a_guest_behind_a_proxy(
    browsers, shop, smtp
) -> None:
    guest = browsers.page().request
    for count, host in enumerate((7, 7, 7, 7, 8)):
        headers = {"X-Forwarded-For": f"203.0.113.{host}"}
        if count == 1:
            order_over_a_websocket(browsers.page(), "1@stranger.example", headers)
        else:
            order_as_guest(guest, f"{count}@stranger.example", headers)
        # The guests are on different shards, whose events can overtake each other.
        if count in (0, 1, 4):
            mail_with(smtp, f"{count}@stranger.example", "")

    def held_back():
        mails = shop.operator.call("list_undelivered_mail")["mails"]
        return sum("same network address" in str(mail) for mail in mails)

    eventually(lambda: held_back() == 2, "two mails are held back")
    assert [to[0] for to in smtp.recipients() if "stranger" in to] == ["0", "1", "4"]

    staff = open_page(browsers, shop, "orders")
    warning = staff.get_by_text("Emails to customers were suppressed")
    expect(warning).to_be_visible()
    warning.click()
    card = staff.get_by_role("region", name="Undelivered email")
    expect(card.get_by_text("same network address")).to_have_count(2)
    expect(card.get_by_text("Suppressed to prevent spam")).to_have_count(2)
    assert violations(staff) == []
    card.get_by_role("button", name="Discard suppressed emails").click()
    dialog(staff, "Discard all").get_by_role("button", name="Discard").click()
    expect(card).to_be_hidden()
    expect(warning).to_be_hidden()


@pytest.mark.parametrize("is_order_readable", [True, False])
def test_form_sends_the_key_with_a_typed_number(browsers, shop, is_order_readable):
    change_settings(shop, withdrawal=True, language="en")
    order = order_as_guest(browsers.page().request, "typed@example.org")
    page = browsers.page()
    eventually(lambda: page.request.get("/withdraw").ok, "the form is on")
    if not is_order_readable:
        browsers.allow_error("503")
        error = {"error": {"code": "unavailable", "message": "Try again."}}
        page.route("**/view", lambda route: route.fulfill(status=503, json=error))
    with page.expect_response("**/view"):
        page.goto(f"/withdraw#order={order['id']}&key={order['access_key']}")
    expect(page.get_by_label("Name")).to_have_value("Ann Lee" * is_order_readable)

    page.get_by_label("Order number").fill(f"{order['number']}, the blue mug")
    page.get_by_label("Name").fill("Ann Lee")
    page.get_by_label("Email address").fill("typed@example.org")
    page.get_by_role("button", name="Confirm withdrawal", exact=True).click()

    def matched():
        found = shop.operator.call("list_withdrawals", {"order": order["id"]})
        return found["withdrawals"]

    [statement] = eventually(matched, "the statement is matched to its order")
    assert statement.get("protected")


@pytest.mark.full
def test_a_second_note_is_not_dropped_silently(browsers, shop) -> None:
    change_settings(shop, withdrawal=True)
    statement = {"name": "Bo Ek", "email": "bo@example.org", "contract": "Lamp"}
    withdrawal = shop.operator.call("withdraw", statement)["id"]
    page = open_page(browsers, shop, "withdrawals")
    card = page.get_by_role("region", name="Withdrawal").filter(has_text=withdrawal)
    card.get_by_role("button", name="Mark as resolved").last.click()
    asked = dialog(page, "Mark this withdrawal as resolved?")
    asked.get_by_label("Note for staff").fill("He keeps it")
    shop.operator.call("resolve_withdrawal", {"withdrawal": withdrawal})

    asked.get_by_role("button", name="Mark as resolved").click()

    expect(asked).to_contain_text("your note was not saved")
