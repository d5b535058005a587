"""Shopping in WebKitGTK, in a network namespace that has only loopback."""

import io
import shutil
from functools import partial
from importlib.util import find_spec
from pathlib import Path

import pytest
from PIL import Image

from tests.browser.browsers import UNREPLICATED, ShopHelper
from tests.browser.shops import BERLIN, EMAIL, GERMANY, change_settings
from tests.browser.storefront.clothes import set_up_clothes
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.machines import isolated
from tests.system.picture_client import upload
lazy from tests.browser.webkit import open_webkit

pytestmark = pytest.mark.skipif(
    not (find_spec("selenium") and all(map(shutil.which, ("WebKitWebDriver", "Xvfb")))),
    reason="needs Selenium, WebKitGTK and Xvfb, which .ci/install installs",
)

RECORD_ERRORS = """
window.errors = [];
addEventListener("error", (event) => errors.push(event.message));
addEventListener("unhandledrejection", (event) => errors.push(String(event.reason)));
"""
MEASURE_PICTURE = """
const image = document.querySelector(`${arguments[0]} img`);
const frame = image?.parentElement;
if (!image?.naturalWidth || !image.offsetWidth) return null;
return [image.offsetWidth, image.offsetHeight, frame.clientWidth, frame.clientHeight];
"""


def add_lamp(shop: ShopHelper) -> None:
    picture = io.BytesIO()
    Image.new("RGB", (300, 400), "gold").save(picture, "PNG")
    login = {"username": "operator", "password": shop.cluster.operator_password()}
    session = shop.operator.call("login", login)["session"]
    name = upload(shop.cluster, session, picture.getvalue())
    shop.put_item("LAMP", "Desk lamp", 6850, 50, picture=name)


def find_visible(browser, selector: str):
    def visible():
        found = browser.find_elements("css selector", selector)
        return next((each for each in found if each.is_displayed()), None)

    return eventually(visible, f"{selector} is visible")


def buy(shop: ShopHelper, browser) -> None:
    change_settings(shop, GERMANY)
    add_lamp(shop)
    find = partial(find_visible, browser)

    def check_picture(parent: str) -> None:
        """Check that the lamp's tall picture has the size of its square frame."""

        def measure() -> list[int] | None:
            return browser.execute_script(MEASURE_PICTURE, parent)

        sizes = eventually(measure, f"the picture in {parent} has loaded")
        assert max(sizes) - min(sizes) <= 2, (parent, sizes)  # The frame's borders.

    browser.set_window_size(1200, 1300)
    browser.get(f"http://127.0.0.1:{shop.cluster.console_port}/")
    browser.execute_script(RECORD_ERRORS)
    find("#connection")
    check_picture(".item[data-item=LAMP]")
    find(".item[data-item=LAMP] .item-name a").click()
    check_picture(".item-large")
    find("#buy [type=submit]").click()
    find("#cart-link .count")
    find("#cart-link").click()
    check_picture("[data-route=cart] #cart")
    find("[data-route=cart] #cart .button.primary").click()
    find("#contact-email").send_keys(EMAIL)
    for name in ("name", "line1", "postcode", "city"):
        find(f"#address-{name}").send_keys(BERLIN[name])
    find("#totals:not([aria-busy])")
    check_picture("#view .line-picture")
    find("#confirm:not([aria-disabled])").click()
    check_picture(".receipt")

    order = shop.operator.call(
        "get_order", {"order": browser.current_url.split("/")[-1]}
    )
    assert (order["total"], order["address"]["city"]) == (6850 + 590, "Berlin")
    assert shop.stock("LAMP") == 49
    assert browser.execute_script("return errors") == []


def filter_on_a_phone(shop: ShopHelper, browser) -> None:
    set_up_clothes(shop)
    find = partial(find_visible, browser)

    def wait_for(script: str) -> None:
        eventually(lambda: browser.execute_script(f"return {script}"), script)

    browser.set_window_size(390, 844)
    browser.get(f"http://127.0.0.1:{shop.cluster.console_port}/categories/Women")
    browser.execute_script(RECORD_ERRORS)
    wait_for("document.querySelector('#connection')?.dataset.state === 'live'")
    find("#open-filters").click()
    find("dialog label:has([value='Size:M'])").click()
    wait_for("document.querySelector('#items .item').textContent.includes('59.00')")
    find(".drawer-foot .primary").click()
    wait_for("document.activeElement.id === 'open-filters'")
    find(".filter-chip").click()
    wait_for("document.querySelector('#items .item').textContent.includes('49.00')")
    assert browser.execute_script("return errors") == []


@pytest.mark.parametrize("story", [buy, filter_on_a_phone])
def test_guest_shops(tmp_path: Path, story) -> None:
    def run() -> None:
        with temporary_cluster(
            tmp_path / "shop", UNREPLICATED, console=True
        ) as cluster:
            cluster.start_all()
            cluster.wait_until_upgraded()
            with cluster.operator() as operator, open_webkit(tmp_path) as browser:
                story(ShopHelper(cluster, operator), browser)

    with isolated() as machine:
        machine.call(run)
