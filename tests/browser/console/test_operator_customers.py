"""Staff, customer support and the operator's password."""

from playwright.sync_api import expect

from tests.browser.browsers import PASSWORD, Browsers, ShopHelper, log_in, violations
from tests.browser.keyboard import press
from tests.browser.more_menu import in_more_menu
from tests.browser.operator_page import dialog, open_page, open_view, tab_to

NEW_PASSWORD = "a few new words"


def test_staff_permission_is_granted_and_revoked(
    browsers: Browsers, shop: ShopHelper
) -> None:
    """Staff with the orders permission see only orders, and can pack by keyboard.

    They lose access when the owner removes them.
    """
    browsers.allow_error("40[34]")
    for member in shop.operator.call("list_staff")["staff"]:  # From earlier tests.
        shop.operator.call("put_staff", {"user": member["user"], "rights": []})
    item = shop.put_item(shop.unique_name("LAMP"), "Desk lamp")
    packer, buyer = shop.create_account("packer"), shop.create_account("buyer")
    with shop.customer(buyer) as customer:
        customer.call("add_to_cart", {"item": item, "quantity": 1})
        order = customer.call("checkout")
    owner = open_page(browsers, shop, "staff")
    owner.get_by_role("button", name="Add staff member").click()
    modal = dialog(owner, "Add staff member")
    modal.get_by_label("Username").fill(f"{packer}-mistyped")
    press(modal.get_by_label("Username"), "Enter")
    expect(modal.get_by_role("alert")).to_contain_text("There is no such account")
    assert violations(owner) == []
    modal.get_by_label("Username").fill(packer)
    press(modal.get_by_label("Username"), "Enter")
    staff = owner.get_by_role("table", name="Staff")
    expect(staff).to_contain_text(packer)

    page = browsers.page()
    log_in(page, packer)
    page.goto("/operator#orders")
    tabs = page.get_by_role("navigation", name="Operator").get_by_role("link")
    expect(tabs).to_have_text(["Overview", "Orders", "Settings"])
    expect(page.locator(f"tr[data-order='{order['id']}']")).to_be_visible()
    tab_to(page, f"tr[data-order='{order['id']}'] a")
    page.keyboard.press("Enter")
    expect(page.get_by_role("heading", level=1)).to_be_focused()
    tab_to(page, "[data-step=packed]")
    page.keyboard.press("Enter")
    expect(page.get_by_role("region", name="History")).to_contain_text(packer)
    expect(page.get_by_role("button", name="Mark as shipped …")).to_be_focused()
    assert page.context.request.get("/api/v1/staff").status == 403
    page.goto("/operator#cluster")
    expect(page.get_by_role("heading", level=1)).to_have_text("Overview")

    owner.get_by_role("button", name=f"Remove {packer} from the staff").click()
    owner.get_by_role("dialog").get_by_role("button", name="Remove").click()
    expect(owner.get_by_text("No staff yet.")).to_be_visible()
    page.reload()
    expect(page.get_by_text("This page is for staff only")).to_be_visible()


def test_customer_support_actions(browsers: Browsers, shop: ShopHelper) -> None:
    """Staff can find a customer by name, reset their password and delete them."""
    browsers.allow_error("40[0149]")
    item = shop.put_item(shop.unique_name("MUG"), "Mug")
    user = shop.create_account("zoe")
    with shop.customer(user) as customer:
        customer.call("add_to_cart", {"item": item, "quantity": 1})
        contact = {"name": f"Zoë Çelik {user}", "address": "Rue 1"}
        order = customer.call("checkout", {"contact": contact})
    page = open_page(browsers, shop, "people")
    # This order has no email address, so only the search finds its account.
    page.get_by_label("Search").fill(f"celik {user}")
    press(page.get_by_label("Search"), "Enter")
    expect(page.get_by_role("heading", level=1)).to_have_text(user)
    expect(page.get_by_role("table", name="Orders")).to_contain_text("To pack")
    page.get_by_role("button", name="Reset password …").click()
    page.get_by_role("button", name="Create link").click()
    link = page.get_by_role("textbox", name="Password reset link").input_value()
    assert violations(page) == []
    page.get_by_role("button", name="Done").click()

    shopper = browsers.page()
    shopper.goto(link)
    shopper.get_by_role("textbox", name="New password").fill(NEW_PASSWORD)
    with shopper.expect_response("**/api/v1/session"):
        shopper.get_by_role("button", name="Save and log in").click()
    log_in(shopper, user, NEW_PASSWORD)

    shop.operator.call("mark_order", {"order": order["id"], "delivery": "shipped"})
    in_more_menu(page, "Delete account …").click()
    modal = dialog(page, f"Delete the account of {user}?")
    modal.get_by_role("textbox").fill("somebody")
    press(modal.get_by_role("textbox"), "Enter")
    expect(modal.get_by_role("alert")).to_contain_text(
        f"The text does not match {user}"
    )
    modal.get_by_role("textbox").fill(user)
    press(modal.get_by_role("textbox"), "Enter")
    expect(page.get_by_role("heading", level=1)).to_have_text("Customers")
    credentials = {"username": user, "password": NEW_PASSWORD}
    assert (
        shopper.context.request.post("/api/v1/session", data=credentials).status == 401
    )


def test_operator_password_change(browsers: Browsers, shop: ShopHelper) -> None:
    """The change needs the current password, and ends the operator's other sessions."""
    browsers.allow_error("40[013]")
    before = shop.cluster.operator_password()
    page, other = open_page(browsers, shop, "account"), open_page(browsers, shop)
    page.get_by_role("button", name="Change password").click()
    modal = dialog(page, "Change password")
    try:
        for current, error_text in (
            (PASSWORD, "The password is wrong"),
            (before, None),
        ):
            modal.get_by_label("Current password").fill(current)
            modal.get_by_label("New password", exact=True).fill(NEW_PASSWORD)
            modal.get_by_label("Confirm new password").fill(NEW_PASSWORD)
            press(modal.get_by_label("Confirm new password"), "Enter")
            if error_text:
                expect(modal.get_by_role("alert")).to_contain_text(error_text)
        expect(modal).to_have_count(0)
        expect(other.get_by_text("Your session has expired.")).to_be_visible()
        open_view(page, "Products")
        log_in(other, "operator", NEW_PASSWORD)
    finally:
        body = {"password": NEW_PASSWORD, "new_password": before}
        page.context.request.post("/api/v1/account/password", data=body)
        shop.operator.log_in()


def test_staff_change_their_own_account_as_customers_do(
    browsers: Browsers, shop: ShopHelper
) -> None:
    user = shop.create_account("support")
    owner = open_page(browsers, shop, "staff")
    assert owner.request.put(f"/api/v1/staff/{user}", data={"rights": ["customers"]}).ok
    page = browsers.page()
    log_in(page, user)
    page.goto(f"/operator#people/{user.upper()}")
    actions = page.get_by_role("group", name="Actions")
    actions.get_by_role("button", name="More").click()
    expect(actions.get_by_role("button")).to_have_text(["More", "Log out everywhere …"])
    actions.get_by_role("link", name="Change your password or email").click()
    expect(page.get_by_role("heading", name="Password")).to_be_visible()
