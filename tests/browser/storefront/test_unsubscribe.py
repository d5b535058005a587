"""The page behind a mail's link to unsubscribe."""

from playwright.sync_api import expect

from tests.browser.accessibility import check_accessibility

LINK = "/unsubscribe?token=made-up"


def test_the_button_posts_without_scripts_and_no_referer_has_the_token(browsers):
    browsers.allow_error("status of 404")
    page, requests = browsers.page(scripts=False), []
    page.on("request", lambda request: requests.append(request))
    page.goto(LINK)

    page.get_by_role("button", name="Unsubscribe").click()

    expect(page.get_by_role("heading")).to_have_text("This link does not work")
    assert [each.url for each in requests if each.method == "POST"] == [
        browsers.url + LINK
    ]
    assert not any("token" in each.headers.get("referer", "") for each in requests)


def test_the_text_names_the_shop(browsers):
    page = browsers.page()
    page.goto(LINK)

    name = page.locator(".brand").inner_text().strip()
    expect(page.get_by_role("main")).to_contain_text(f"reviews from {name}.")


def test_the_page_is_accessible(browsers):
    page = browsers.page()
    page.goto(LINK)

    check_accessibility(page)
