"""The test email on the Settings page."""

from playwright.sync_api import expect

from tests.browser.browsers import UNREPLICATED, ShopHelper, open_browsers, violations
from tests.browser.keyboard import press
from tests.browser.operator_page import open_page
from tests.system.clusters import temporary_cluster
from tests.system.plain_mail import mail_section, smtp

__all__ = ["smtp"]


def test_the_owner_sees_what_the_mail_server_says(chromium, tmp_path, smtp):
    smtp.replies["RCPT", "eve@else.test"] = "554 5.7.1 <b>Relay</b> access denied"
    # The first response comes after half of the timeout.
    extra = f"{mail_section(smtp)}[timing]\nrequest_timeout = 10\n"
    with temporary_cluster(
        tmp_path / "shop", UNREPLICATED, console=True, extra=extra
    ) as cluster:
        cluster.start_all()
        with cluster.operator() as operator, open_browsers(chromium, cluster) as pages:
            pages.allow_error("400")
            shop = ShopHelper(cluster, operator)
            page = open_page(pages, shop, "settings?show=email", width=390)
            card = page.get_by_role("region", name="Email", exact=True)
            to = card.get_by_label("Send a test email to")

            smtp.stalls_at = "DATA"
            with page.expect_response("**/mail/test") as first:
                card.get_by_role("button", name="Send test email").click()
            assert first.value.json()["state"] == "sending"
            smtp.proceed.set()
            expect(card).to_contain_text("accepted the email to ann@shop.test")
            assert smtp.recipients() == ["ann@shop.test"]

            to.fill("eve")
            press(to, "Enter")
            expect(card).to_contain_text("Enter a valid email address.")

            to.fill("eve@else.test")
            press(to, "Enter")
            expect(card).to_contain_text("Set [mail] user and password")
            expect(card).to_contain_text("<b>Relay</b> access denied")
            expect(page.get_by_role("button", name="Save")).to_have_count(0)
            assert not violations(page)
