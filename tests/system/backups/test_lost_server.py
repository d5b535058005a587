"""The manual leads from a checkout to an order, and from a lost server back to it."""

import shutil
import time

import pytest
from playwright.sync_api import expect, sync_playwright

from tests.browser.browsers import WAIT_MS
from tests.browser.conftest import CHROMIUM, launch
from tests.system.conditions import eventually
from tests.system.deployment import shop
from tests.system.deployment.internet import DOMAIN, ORIGIN, internet_of, needs_servers
from tests.system.deployment.servers import blocks
from tests.system.minio import needs_minio
from tests.system.storm.cpu_meter import CpuMeter

pytestmark = [
    needs_servers,
    needs_minio,
    pytest.mark.skipif(CHROMIUM is None, reason="needs Chromium"),
]

COMMANDS_MAX = 6
LOST_SECONDS_MAX = 10
"""The manual's limit. The test counts it in available CPU time."""


def order_in_chromium(server):
    """Buy the first item as a guest, and return the order's id."""
    with sync_playwright() as playwright:
        browser = launch(playwright, f"MAP {DOMAIN} {server.machine.address}")
        # Chromium has no option to trust a root. curl verifies the chain.
        page = browser.new_page(ignore_https_errors=True)
        page.set_default_timeout(WAIT_MS)
        page.goto(f"http://{DOMAIN}/")
        assert page.url == f"{ORIGIN}/"
        page.get_by_role("button", name="to cart").first.click()
        expect(page.get_by_role("link", name="Cart, 1 item")).to_be_visible()
        expect(page.locator("#connection")).to_have_text("Live")
        page.goto(f"{ORIGIN}/#/checkout")
        page.get_by_label("Email address").fill("ada@example.org")
        page.get_by_role("button", name="Place order").click()
        expect(page.get_by_text("Thank you for your order")).to_be_visible()
        order = page.url.rpartition("/")[2]
        browser.close()
    return order


def test_a_shop_opens_and_survives_the_loss_of_its_server(tmp_path, capsys):
    (install,) = blocks("Installing")
    (start,) = blocks("Opening the shop")
    (bring_back,) = blocks("Replacing a lost server")
    commands = (install + start).splitlines()
    assert len(commands) <= COMMANDS_MAX
    assert not any(sign in install + start + bring_back for sign in ";&|")
    assert len(bring_back.splitlines()) == 1

    with internet_of(tmp_path, 1) as internet:
        old = internet.server()
        old.run(start)
        internet.get(old, f"{ORIGIN}/readyz")
        assert shop.as_operator(old, ("get_inventory", {}))[0]["items"] == []
        shop.open_with_lamp(old)
        first_order = internet.outside.call(order_in_chromium, old)

        shop.turn_on_bucket(internet, old)
        shutil.copy(old.path(shop.INI), tmp_path / "copy.ini")
        shop.wait_until_uploaded(old)
        picture = shop.add_lamp(internet, old)
        with CpuMeter(tmp_path / "cpu-meter") as meter, shop.Guests(old) as guests:
            guests.wait_for_order()
            shop.wait_until_uploaded(old)
            eventually(lambda: shop.backup_lag(old) >= 4, "the worst moment")
            guests.wait_for_order()
            old.destroy()
            killed_at = time.monotonic()

        new = internet.server()
        new.path("/etc/cartnet").mkdir()
        shutil.copy(tmp_path / "copy.ini", new.path(shop.INI))
        began = time.monotonic()
        assert "restored: " in new.run(bring_back)
        assert internet.get(new, picture) == shop.PICTURE
        recovery_seconds = time.monotonic() - began
        restored = shop.all_orders(new)
        assert internet.outside.call(order_in_chromium, new) not in restored

        # Now the server has data, so the same command only restarts it.
        assert "restore" not in new.run(bring_back)
        assert shop.all_orders(new) > restored
        shop.wait_until_uploaded(new)

    assert first_order in restored
    lost = [at for order, at in guests.orders.items() if order not in restored]
    lost_seconds = meter.seconds(min(lost, default=killed_at), killed_at)
    with capsys.disabled():
        print(
            f"\nLost {len(lost)} of {len(guests.orders)} acknowledged orders, from the"
            f" last {lost_seconds:.1f} s. Recovery took {recovery_seconds:.1f} s."
        )
    assert len(lost) < len(guests.orders)
    assert lost_seconds <= LOST_SECONDS_MAX
