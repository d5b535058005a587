"""The shards on the operator's page."""

from pathlib import Path

from playwright.sync_api import Browser, Page, expect

from tests.browser.browsers import ShopHelper, open_browsers
from tests.browser.keyboard import press
from tests.browser.more_menu import in_more_menu
from tests.browser.operator_page import dialog, node, open_page, open_view
from tests.system.clusters import temporary_cluster
from tests.system.customers import RetryingClient


def confirm_action(
    page: Page, button: str, title: str, confirm: str, typed: str = ""
) -> None:
    page.get_by_role("button", name=button).click()
    if typed:
        dialog(page, title).get_by_role("textbox").fill(typed)
    dialog(page, title).get_by_role("button", name=confirm).click()
    expect(dialog(page, title)).to_have_count(0)


def test_add_close_and_lose_a_shard(chromium: Browser, tmp_path: Path) -> None:
    """The suggested addresses work as they are. A lost shard raises no more alarms."""
    groups = {"lb": 1, "s1": 1, "it": 1}
    # lose-shard spends half of the timeout on waiting for the shard.
    extra = "[timing]\nrequest_timeout = 10\n"
    with temporary_cluster(
        tmp_path / "c", groups, console=True, extra=extra
    ) as cluster:
        cluster.start_all()
        cluster.wait_until_upgraded()
        with (
            cluster.operator() as operator,
            open_browsers(chromium, cluster) as browsers,
        ):
            page = open_page(browsers, ShopHelper(cluster, operator))
            old, new = (page.locator(f'[data-shard="{s}"]') for s in ("s1", "s2"))
            confirm_action(page, "Add shard", "Add a shard", "Add shard")
            expect(new.locator(".badge")).to_have_text("open")
            expect(node(page, "s2r0")).to_be_visible()
            confirm_action(page, "Close s1", "Close s1?", "Close")
            with RetryingClient("ada", cluster.balancers) as ada:
                ada.sign_up()
            expect(new.locator('[data-label="Users"]')).to_have_text("1")
            expect(old.locator('[data-label="Users"]')).to_have_text("0")

            cluster.admin_command("kill s1r0")
            notice = page.get_by_text("The order event stream is waiting for s1.")
            expect(notice).to_be_visible()
            assert page.request.get("/readyz").status == 503
            confirm_action(
                page, "Declare lost s1", "Declare s1 lost?", "Declare lost", "s1"
            )
            expect(page.locator(".entry", has_text="shard s1 is lost")).to_be_visible()
            expect(notice).to_be_hidden()
            assert page.request.get("/readyz").status == 200
            metrics = page.request.get("/metrics").text()
            assert 'cartnet_shard_state{group="s1",state="lost"} 1.0' in metrics
            assert 'cartnet_shard_users{group="s2"} 1.0' in metrics


def test_orders_of_a_dead_shard_and_its_taken_names(
    chromium: Browser, tmp_path: Path
) -> None:
    groups = {"lb": 1, "s1": 1, "s2": 1, "it": 1}
    with temporary_cluster(tmp_path / "c", groups, console=True) as cluster:
        cluster.start_all()
        cluster.wait_until_upgraded()
        for name, other_shard in (("ada", "s2"), ("bob", "s1")):
            cluster.admin_command(f"close-shard {other_shard}")
            with RetryingClient(name, cluster.balancers) as customer:
                customer.sign_up()
                customer.call("add_to_cart", {"item": "A", "quantity": 1})
                customer.call("checkout")
            cluster.admin_command(f"open-shard {other_shard}")
        with (
            cluster.operator() as operator,
            open_browsers(chromium, cluster) as browsers,
        ):
            cluster.admin_command("kill s2r0")
            page = open_page(browsers, ShopHelper(cluster, operator), "orders?show=all")
            rows = page.locator("table.orders tbody tr")
            notice = page.get_by_text("Part of the shop (s2) is not responding")
            expect(notice).to_be_visible()
            expect(rows).to_contain_text(["ada"])
            assert page.request.get("/readyz?scope=host").status == 200
            assert page.request.get("/api/v1/orders/search").status == 503

            down = "Part of the shop (s2) is not responding. Try again"
            in_more_menu(page, "Export").click()
            export = page.get_by_role("dialog")
            export.get_by_role("button", name="Export").click()
            expect(export).to_contain_text(down)
            page.keyboard.press("Escape")
            for view, title in (("sales", "Overview"), ("people", "Customers")):
                page.evaluate(f"location.hash = '#{view}'")
                expect(page.get_by_role("heading", level=1)).to_have_text(title)
                expect(page.locator(".notice:visible", has_text=down)).to_have_count(1)

            cluster.admin_command("lose-shard s2")
            browsers.allow_error("status of 503")
            shopper = browsers.page()
            shopper.goto("/#/login")
            shopper.locator("#login-username").fill("bob")
            shopper.locator("#login-password").fill("correct horse")
            press(shopper.locator("#login-password"), "Enter")
            summary = shopper.locator(".summary:visible")
            expect(summary).to_contain_text("Create it again")
            expect(summary).not_to_contain_text("Your entries have been kept")
            with RetryingClient("bob", cluster.balancers) as bob:
                bob.sign_up()
            cluster.admin_command("start s2r0")
            cluster.wait_for_leader("s2")
            open_view(page, "Overview")
            confirm_action(page, "Open s2", "Open s2?", "Open")
            expect(page.get_by_text("The new accounts keep them: bob.")).to_be_visible()

            page.evaluate("location.hash = '#orders?show=all'")
            expect(rows).to_have_count(2)
            expect(notice).to_be_hidden()
