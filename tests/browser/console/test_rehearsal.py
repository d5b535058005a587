"""The pages of a rehearsal."""

from playwright.sync_api import expect

from cartnet.ops.rehearsal import NOTICE
from tests.browser.browsers import UNREPLICATED, log_in, open_browsers, violations
from tests.system.clusters import temporary_cluster
from tests.system.mail import place_orders

SETTINGS = "[shop]\npayment = outside\npayment_url = https://pay.example/?order=\n"


def test_banner_and_no_payment_link(tmp_path, chromium):
    with temporary_cluster(
        tmp_path / "shop", UNREPLICATED, console=True, extra=SETTINGS
    ) as cluster:
        cluster.start_all()
        (order,) = place_orders(cluster, "ann@customer.test")
        cluster.tool("backup", "--with-credentials", "shop.backup")
        cluster.stop()
        cluster.tool("restore", "--rehearsal", "--data=drill", "shop.backup")
        cluster.warnings.append(f"warning  {NOTICE}\n")
        cluster.start_all("--data=drill")

        with open_browsers(chromium, cluster) as browsers:
            customer, staff = browsers.page(width=390), browsers.page("dark")
            log_in(customer, "buyer")
            customer.goto(f"/#/orders/{order}")
            expect(customer.get_by_text("will tell you how to pay")).to_be_visible()
            expect(customer.locator("#pay")).to_have_count(0)
            log_in(staff, "operator", cluster.operator_password())
            staff.goto("/operator")
            expect(staff.locator("#nav")).to_be_visible()
            for page in (customer, staff):
                expect(page.get_by_text("This is a rehearsal")).to_be_in_viewport()
                assert violations(page) == []
