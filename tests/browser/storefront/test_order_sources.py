"""What the browser remembers of an arrival, and what it sends with a checkout."""

import json

import pytest
from playwright.sync_api import expect

from tests.browser.browsers import UNREPLICATED, ShopHelper, open_browsers
from tests.browser.shops import (
    BERLIN,
    GERMANY,
    change_settings,
    fill_address,
    open_guest_checkout,
    set_up,
    shown_order,
)
from tests.system.clusters import temporary_cluster

pytestmark = pytest.mark.full

TAGS = "utm_source=news&utm_medium=email"
TAGGED = f"/items/LAMP?{TAGS}"
SOURCE = {"name": "news", "medium": "email"}
FACEBOOK = "https://l.facebook.com"
DAY_MS = 24 * 3600 * 1000


@pytest.fixture(scope="module")
def own_shop(shop_folders):
    folder = shop_folders.mktemp("sources") / "cluster"
    with temporary_cluster(folder, UNREPLICATED, console=True) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            shop = ShopHelper(cluster, operator)
            set_up(shop, {**GERMANY, "pages": [], "accept": None})
            yield shop


@pytest.fixture
def shop(own_shop):
    change_settings(own_shop, {"statistics": "all"})
    return own_shop


@pytest.fixture
def browsers(chromium, shop):
    with open_browsers(chromium, shop.cluster) as browsers:
        yield browsers


@pytest.fixture
def page(browsers):
    return browsers.page()


def wait_for_scripts(page):
    expect(page.locator("#connection")).to_have_text("Live")


def arrive(page, address, referrer=""):
    """Load a page afresh. Chromium would not send an HTTPS referrer to plain HTTP."""
    page.goto("about:blank")
    getter = f"{{ value: {json.dumps(referrer)}, configurable: true }}"
    page.add_init_script(f"Object.defineProperty(document, 'referrer', {getter})")
    page.goto(address)
    wait_for_scripts(page)


def remembered(page):
    stored = json.loads(page.evaluate("localStorage['cartnet.arrival'] ?? 'null'"))
    return stored and {key: text for key, text in stored.items() if key != "until"}


def confirm(page, shop):
    """Place the order, and return the requests' bodies and the order's source."""
    bodies = []
    page.on(
        "request",
        lambda sent: (
            sent.url.endswith("/checkout") and bodies.append(sent.post_data_json)
        ),
    )
    fill_address(page, BERLIN)
    page.locator("#confirm").click()
    return bodies, shown_order(page, shop).get("source")


def buy(page, shop):
    return confirm(open_guest_checkout(page, {"LAMP": 1}), shop)


def test_order_gets_the_last_arrival_that_was_not_direct(page, shop):
    arrive(page, "/", "https://www.google.de/")
    arrive(page, TAGGED)
    arrive(page, "/?utm_medium=alone")

    [body], source = buy(page, shop)

    assert body["arrival"] == {"query": TAGS}
    assert source == SOURCE


def test_direct_arrival_stores_nothing(page, shop):
    arrive(page, "/items/LAMP")

    assert buy(page, shop)[1] == {"name": "direct"}
    assert remembered(page) is None


@pytest.mark.parametrize(
    ("address", "referrer", "expected"),
    [
        (
            "/?fbclid=secret&q=private",
            f"{FACEBOOK}/l.php?u=private",
            {"referrer": FACEBOOK, "query": "fbclid="},
        ),
        (
            "/",
            "android-app://com.google.android.gm/",
            {"referrer": "android-app://com.google.android.gm"},
        ),
        (
            f"/?utm_source={'x' * 300}&utm_campaign={'y' * 300}@example.com",
            "",
            {"query": f"utm_source={'x' * 200}"},
        ),
    ],
    ids=["click id", "app", "long tags"],
)
def test_only_the_origin_and_the_tags_are_kept(page, address, referrer, expected):
    arrive(page, address, referrer)

    assert remembered(page) == expected


def test_odd_tags_do_not_fail_the_checkout(page, shop):
    arrive(page, f"/?utm_source=%00%3Cb%3E%26%ff&utm_medium=x{'%F0%9F%98%80' * 150}")

    assert buy(page, shop)[1] == {"name": "<b>&\ufffd", "medium": "x" + "😀" * 63}


def test_inner_links_and_returns_from_a_payment_are_no_arrivals(page, browsers):
    arrive(page, TAGGED)

    arrive(page, "/?utm_source=banner", f"{browsers.url}/items/LAMP")
    arrive(page, "/?returned#/cart", "https://checkout.stripe.com/")

    assert remembered(page) == {"query": TAGS}


def test_reload_and_back_do_not_repeat_an_arrival(page):
    arrive(page, "/?gclid=1")
    page.goto(TAGGED)
    wait_for_scripts(page)

    for step in (page.go_back, page.reload):
        step()
        wait_for_scripts(page)
        assert remembered(page) == {"query": TAGS}


@pytest.mark.parametrize(("days", "name"), [(29, "news"), (31, "direct")])
def test_arrival_is_forgotten_after_thirty_days(page, shop, days, name):
    arrive(page, TAGGED)
    page.evaluate(
        """(ms) => {
          const stored = JSON.parse(localStorage["cartnet.arrival"]);
          stored.until -= ms;
          localStorage["cartnet.arrival"] = JSON.stringify(stored);
        }""",
        days * DAY_MS,
    )

    assert buy(page, shop)[1]["name"] == name
    assert (remembered(page) is None) == (name == "direct")


def test_global_privacy_control_keeps_it_out_of_storage(page, shop):
    arrive(page, "/?gclid=1")
    page.add_init_script("navigator.globalPrivacyControl = true")

    arrive(page, TAGGED)
    assert remembered(page) is None
    page.get_by_role("button", name="Add to cart").click()
    page.get_by_role("link", name="View cart").first.click()
    page.get_by_role("link", name="Check out").click()
    page.locator("#contact-email").fill("ada@example.com")

    assert confirm(page, shop)[1] == SOURCE


@pytest.mark.parametrize("statistics", ["off", "visits"])
def test_without_all_nothing_is_stored_or_sent(page, shop, statistics):
    arrive(page, "/?gclid=1")
    assert remembered(page)
    change_settings(shop, {"statistics": statistics})

    arrive(page, TAGGED, FACEBOOK)
    assert remembered(page) is None
    [body], source = buy(page, shop)

    assert "arrival" not in body
    assert source is None
    storage = page.evaluate("JSON.stringify([localStorage, sessionStorage])")
    assert "news" not in storage + json.dumps(page.context.cookies())


def test_open_page_stops_sending_once_statistics_are_off(page, shop):
    arrive(page, TAGGED)
    open_guest_checkout(page, {"LAMP": 1})
    change_settings(shop, {"statistics": "off"})

    page.evaluate("document.dispatchEvent(new Event('visibilitychange'))")
    page.wait_for_function("() => !('cartnet.arrival' in localStorage)")

    assert "arrival" not in confirm(page, shop)[0][0]
