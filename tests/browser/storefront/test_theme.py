"""A shop with the example theme."""

import re
import shutil
from collections.abc import Iterator
from itertools import product
from pathlib import Path

import pytest
from playwright.sync_api import Browser, expect

from cartnet.web.pages.theme import load_theme
from tests.browser.browsers import (
    UNREPLICATED,
    Browsers,
    ShopHelper,
    expect_to_fit,
    open_browsers,
    violations,
)
from tests.browser.operator_page import log_in_operator
from tests.browser.scenes import MAIN, add_sample_items
from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.surroundings import ShopFolders

ROOT = Path(__file__).parents[3]
EXAMPLE = ROOT / "examples" / "theme"

UNUSED_VARIABLES = """(variables) => {
  const properties = ["color", "backgroundColor", "borderColor", "borderRadius",
    "fontFamily", "maxWidth", "aspectRatio"];
  const look = () => [...document.querySelectorAll(":not(.slot *)")]
    .flatMap((element) => properties.map((name) => getComputedStyle(element)[name]))
    .join();
  const { style } = document.documentElement;
  const before = look();
  return variables.filter((name) => ["fuchsia", "7px", "3"].every((value) => {
    style.setProperty(name, value);
    const after = look();
    style.removeProperty(name);
    return after === before;
  }));
}"""


def install_example(cluster: ProcessCluster) -> Path:
    shutil.copytree(EXAMPLE, folder := cluster.folder / "theme")
    with (cluster.folder / "cartnet.ini").open("a") as file:
        file.write("theme = theme\n")
    return folder


@pytest.fixture(scope="module")
def shop(shop_folders: ShopFolders) -> Iterator[ShopHelper]:
    folder = shop_folders.mktemp("theme") / "cluster"
    with temporary_cluster(folder, UNREPLICATED, console=True) as cluster:
        theme = install_example(cluster)
        wide = "<img alt src=static/street.svg width=2000 height=200>"
        for slot, html in {
            "head": "<link rel=icon href=static/parcel.svg>",
            "header": wide,
            "product": wide,
            "footer": f"{wide}<address>Market Square</address>",
        }.items():
            with (theme / f"{slot}.html").open("a") as file:
                file.write(html)
        cluster.start_all()
        cluster.wait_until_upgraded()
        with cluster.operator() as operator:
            add_sample_items(shop := ShopHelper(cluster, operator))
            yield shop


@pytest.fixture
def browsers(chromium: Browser, shop: ShopHelper) -> Iterator[Browsers]:
    """Provide browsers. Any violation of the content security policy fails the test."""
    with open_browsers(chromium, shop.cluster) as browsers:
        yield browsers


@pytest.mark.parametrize("name", ["shop", "item", "checkout", "order"])
def test_example_is_accessible(browsers: Browsers, shop: ShopHelper, name: str) -> None:
    MAIN[name](page := browsers.page(), shop)
    for is_dark, width in product((False, True), (320, 1280)):
        page.set_viewport_size({"width": width, "height": 800})
        page.emulate_media(color_scheme="dark" if is_dark else "light")
        expect_to_fit(page)
        assert violations(page) == [], (is_dark, width)


def test_slots_survive_navigation_and_are_not_printed(browsers: Browsers) -> None:
    browsers.allow_error("status of 404.*/items/nothing")
    page = browsers.page()
    slots = page.locator(".slot:visible")
    page.goto("/items/nothing")
    expect(slots).to_have_count(2)
    expect(page.locator("html")).to_have_css("background-color", "rgb(247, 238, 219)")

    page.locator("#brand").click()
    page.get_by_role("link", name="Linen shirt", exact=True).click()
    page.get_by_role("link", name="XL").click()
    expect(page.locator("#item-price")).to_have_text("95.00")
    expect(slots).to_contain_text(["Kitchen", "Wrapped", "Market Square"])
    expect(page.locator("head meta[name=theme-color]")).to_have_count(1)
    expect(page.locator("[rel=icon]")).to_have_attribute("href", re.compile("parcel"))
    page.locator(".theme-note img").evaluate("(image) => image.decode()")

    page.emulate_media(media="print")
    expect(slots).to_have_count(0)


def test_documented_variables_take_effect(browsers: Browsers, shop: ShopHelper) -> None:
    unused = re.findall(
        r"`(--[\w-]+)`", (ROOT / "docs/integrator/themes.md").read_text()
    )
    styles = (EXAMPLE / "theme.css").read_text()
    assert {*re.findall(r"--[\w-]+", styles)} == {*unused}

    log_in_operator(staff := browsers.page(), shop)
    uploaded = staff.request.post("/api/v1/pictures", data=staff.screenshot()).json()
    shop.put_item("CARD", "A blank card", picture=uploaded["picture"])
    MAIN["shop"](page := browsers.page(), shop)
    page.locator("#cart .button.primary:visible").hover()
    unused = page.evaluate(UNUSED_VARIABLES, [*unused, "--unknown"])
    page.goto("/?in_stock=1")  # Its chip has the strongest background.
    assert page.evaluate(UNUSED_VARIABLES, unused) == ["--unknown"]


def test_light_only_recipe_of_earlier_manuals(browsers: Browsers) -> None:
    css = """
    :root { color-scheme: light !important; --bg: #fff0f5; }
    .footer .segmented { display: none; }
    """
    page = browsers.page("dark")
    page.goto("/")
    (switch := page.get_by_label("Dark theme")).click()
    page.route("**/theme.css", lambda r: r.fulfill(body=css, content_type="text/css"))
    page.reload()

    expect(page.locator("html")).to_have_css("background-color", "rgb(255, 240, 245)")
    expect(switch).to_be_attached()
    expect(switch).to_be_hidden()
    assert violations(page) == []


def test_theme_is_kept_from_staff(browsers: Browsers) -> None:
    get, version = browsers.page().request.get, load_theme(EXAMPLE).version
    operator = get("/operator")
    assert version in get("/").text()
    assert version not in operator.text()
    assert "Kitchen" not in operator.text()
    assert get(f"/static/{version}/header.html").status == 404

    policy = "content-security-policy"
    for url in ["/", f"/static/{version}/static/parcel.svg"] * 2:  # Also when cached.
        assert (response := get(url)).ok
        assert response.headers[policy] == operator.headers[policy]


def test_broken_theme_stops_the_start(tmp_path: Path) -> None:
    with temporary_cluster(tmp_path / "shop", UNREPLICATED, console=True) as cluster:
        (install_example(cluster) / "header.html").write_text("<p>Tea")
        assert cluster.failed_start() == (
            "[console] theme: theme/header.html: line 1: <p> is never closed. Add </p>."
        )
