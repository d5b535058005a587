"""A product's images on the operator's page: uploading, ordering and removing them."""

import io
import random

from PIL import ExifTags, Image
from playwright.sync_api import Page, Route, expect

from tests.browser.accessibility import check_accessibility
from tests.browser.browsers import Browsers, ShopHelper
from tests.browser.keyboard import focus, keyboard_problems, press
from tests.browser.operator_page import choose_files, open_page, png, save_item, stored

COLOURS = {(255, 0, 0): "red", (0, 255, 0): "lime", (0, 0, 255): "blue"}


def stored_colours(page: Page, shop: ShopHelper, item: str) -> list[str]:
    """Return the colour of each of an item's pictures."""
    colours = []
    for name in stored(shop, item)["pictures"]:
        content = page.context.request.get(f"/pictures/{name}").body()
        red, green, blue = Image.open(io.BytesIO(content)).convert("RGB").tobytes()[:3]
        colours.append(COLOURS[red, green, blue])
    return colours


def test_upload_reorder_and_remove(browsers: Browsers, shop: ShopHelper) -> None:
    """Images keep their order, and a file that is refused does not stop the others."""
    browsers.allow_error("status of 415")
    item = shop.put_item(shop.unique_name("VASE"), "Vase")
    page = open_page(browsers, shop, f"items/{item}")
    files = {"a.png": png("red"), "notes.txt": b"no picture", "b.png": png("lime")}
    choose_files(page, {**files, "c.png": png("blue")})
    tiles = page.get_by_role("list", name="Pictures").get_by_role("listitem")
    expect(tiles).to_have_count(3)
    expect(page.get_by_text("“notes.txt” was not added")).to_be_visible()
    save_item(page)
    assert stored_colours(page, shop, item) == ["red", "lime", "blue"]
    assert keyboard_problems(page) == []

    focus(page.get_by_role("button", name="Move picture 3 earlier"))
    for _ in range(3):  # The third press finds the image at the start.
        page.keyboard.press("Enter")
    expect(page.get_by_role("button", name="Move picture 1 earlier")).to_be_focused()
    save_item(page)
    assert stored_colours(page, shop, item) == ["blue", "red", "lime"]

    tiles.nth(2).drag_to(tiles.nth(0))
    press(page.get_by_role("button", name="Remove picture 2"), "Enter")
    expect(page.get_by_role("button", name="Remove picture 2")).to_be_focused()
    save_item(page)
    assert stored_colours(page, shop, item) == ["lime", "red"]
    check_accessibility(page)

    for number in (2, 1):
        press(page.get_by_role("button", name=f"Remove picture {number}"), "Enter")
    expect(page.get_by_role("button", name="Add pictures")).to_be_focused()
    save_item(page)
    assert not {"picture", "pictures"} & {*stored(shop, item)}


def test_phone_photo(browsers: Browsers, shop: ShopHelper) -> None:
    """A sideways photo of 10 MB is shown upright, and saving waits for its upload."""
    size = (4032, 3024)
    noise = Image.frombytes("L", size, random.Random(1).randbytes(size[0] * size[1]))
    exif = Image.Exif()
    exif[ExifTags.Base.Orientation] = 6
    photo = io.BytesIO()
    noise.save(photo, "JPEG", quality=92, exif=exif)
    assert photo.tell() > 10_000_000
    item = shop.put_item(shop.unique_name("RUG"), "Rug")
    page = open_page(browsers, shop, f"items/{item}")
    held: list[Route] = []
    page.route("**/api/v1/pictures", lambda route: held.append(route), times=1)
    with page.expect_request("**/api/v1/pictures"):
        choose_files(page, {"small.png": png("red"), "photo.jpg": photo.getvalue()})
    expect(page.get_by_text("Uploading small.png and 1 more")).to_be_visible()
    page.get_by_role("button", name="Save", exact=True).click()
    expect(page.get_by_text("The pictures are still uploading")).to_be_visible()
    held[0].continue_()

    thumbnail = page.get_by_alt_text("Picture 2 of 2")
    expect(thumbnail).not_to_have_js_property("naturalWidth", 0)
    width, height = thumbnail.evaluate("i => [i.naturalWidth, i.naturalHeight]")
    assert width <= 480
    assert width < height
    save_item(page)
    assert len(stored(shop, item)["pictures"]) == 2


def test_urls_and_limits(browsers: Browsers, shop: ShopHelper) -> None:
    """A picture can be a URL, and images beyond the limits are refused at once."""
    urls = [f"https://cdn.example/{number}.png" for number in range(12)]
    item = shop.put_item(shop.unique_name("BAG"), "Bag", pictures=urls[:11])
    page = open_page(browsers, shop, "orders")
    page.route("https://cdn.example/*", lambda route: route.fulfill(body=png("red")))
    page.goto(f"/operator#items/{item}")
    choose_files(page, {"huge.jpg": bytes(25 * 2**20 + 1)})
    expect(page.get_by_text("A picture can be at most 25 MiB.")).to_be_visible()
    page.get_by_text("Or use a picture URL").click()
    field = page.get_by_label("Picture URL")
    for text, error in (
        ("http://cdn.example/plain.png", "Enter a URL that starts with https://"),
        (urls[11], ""),
        ("https://cdn.example/more.png", "A product can have at most 12 pictures."),
    ):
        field.fill(text)
        press(field, "Enter")
        expect(field).to_have_accessible_description(error)
    field.fill("")
    choose_files(page, {"extra.png": png("blue")})
    expect(page.get_by_text("“extra.png” was not added")).to_contain_text("at most 12")
    save_item(page)
    assert stored(shop, item)["pictures"] == urls


def test_the_save_bar_does_not_hide_a_refusal(browsers, shop):
    browsers.allow_error("status of 415")
    item = shop.put_item(shop.unique_name("VASE"), "Vase")
    page = open_page(browsers, shop, f"items/{item}")
    page.set_viewport_size({"width": 1200, "height": 600})

    choose_files(page, {"a.png": png("red"), "bad.jpg": b"no picture"})

    refusal = page.get_by_text("“bad.jpg” was not added")
    expect(refusal).to_contain_text("export it in one of these formats")
    expect(refusal).to_be_in_viewport(ratio=1)
    assert refusal.evaluate(
        """text => {
            const { x, bottom } = text.getBoundingClientRect();
            return text.contains(document.elementFromPoint(x + 1, bottom - 1));
        }"""
    )
