"""Locators and steps that tests of the storefront share."""

from playwright.sync_api import Locator, Page

from tests.browser.browsers import Browsers, log_in
from tests.browser.shops import BROOKLYN, fill_address, open_guest_checkout
from tests.shop.notifications.smtp_server import SmtpServer
from tests.system.conditions import eventually

IMPORT = (
    """(path) => import(new URL(path, document.querySelector("[type=module]").src))"""
)


def item(page: Page, name: str) -> Locator:
    return page.locator(f'.item[data-item="{name}"]')


def line(page: Page, name: str) -> Locator:
    return page.locator(f'.cart-line[data-item="{name}"]')


def quantity(container: Locator) -> Locator:
    return container.get_by_role("spinbutton")


def account_page(
    browsers: Browsers, user: str, section: str, width: int = 1280
) -> Page:
    """Log in, open the account page and expand one of its sections."""
    page = browsers.page(width=width)
    log_in(page, user)
    page.goto("/#/account")
    page.get_by_role("heading", name=section).click()
    return page


def mail_with(smtp: SmtpServer, recipient: str, text: str) -> str:
    def find():
        mails = zip(smtp.recipients(), smtp.received, strict=False)
        bodies = [mail.body() for to, mail in mails if to == recipient]
        return next((body for body in bodies if text in body), None)

    return eventually(find, f"{recipient} gets a mail with {text!r}")


def open_filled_checkout(browsers: Browsers) -> Page:
    page = open_guest_checkout(browsers.page(), {"LAMP": 1})
    fill_address(page, BROOKLYN)
    return page
