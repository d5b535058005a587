"""The shop's logo, accent colour, home page and footer."""

import re

import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from cartnet.base.resources import resource
from cartnet.web.pages.accent_styles import accent_styles
from tests.web.pages.documents import Document
from tests.web.pages.shop_fixture import ORIGIN, PagesTestCase

CSS = resource("web_console") / "css"
BASE = (CSS / "base.css").read_text() + (CSS / "shop" / "page.css").read_text()
SURFACES = "bg surface surface-2 surface-3 accent-soft ok-soft warn-soft bad-soft"
READABLE = {
    "accent": SURFACES,
    "accent-strong": SURFACES,
    "on-accent": "accent-fill accent-fill-strong",
    **dict.fromkeys(("text", "text-2", "text-3", "ok", "warn", "bad"), "accent-soft"),
}
"""Each colour of text, with the backgrounds that it may appear on."""

LIGHTEST_DARK_CARD = "#151920"
"""The background colour of cards in dark mails and on the operator's dark pages."""

LOGO, PICTURE = f"{'a' * 32}.png", f"{'b' * 32}.jpg"
MARKUP = '<b title="x">Light & shade</b>'


def themes(accent: str) -> list[dict[str, str]]:
    """Return the colours of the light and the dark theme, as a browser gets them."""
    pairs = re.findall(
        r"--([\w-]+): light-dark\((#\w{6}), (#\w{6})\);", BASE + accent_styles(accent)
    )
    return [{pair[0]: pair[theme] for pair in pairs} for theme in (1, 2)]


def contrast(*colours: str) -> float:
    """Return the contrast ratio as WCAG 2.2 defines it."""

    def luminance(colour: str) -> float:
        values = [each / 255 for each in bytes.fromhex(colour[1:])]
        r, g, b = (
            v / 12.92 if v <= 0.04045 else ((v + 0.055) / 1.055) ** 2.4 for v in values
        )
        return float(0.2126 * r + 0.7152 * g + 0.0722 * b) + 0.05

    return max(map(luminance, colours)) / min(map(luminance, colours))


@given(st.binary(min_size=3, max_size=3))
@example(b"\x00\x00\x00")
@example(b"\xff\xff\xff")
@example(b"\x77\x77\x77")
@example(b"\xff\xff\x00")
@example(b"\x00\x00\xff")
def test_every_accent_is_readable(channels: bytes) -> None:
    for theme in themes(f"#{channels.hex()}"):
        for text, backgrounds in READABLE.items():
            for each in backgrounds.split():
                assert contrast(theme[text], theme[each]) >= 4.5, (text, each)
        assert contrast(theme["accent-fill"], theme["surface"]) >= 1.25


def test_accent_changes_only_as_far_as_it_must() -> None:
    light, dark = themes("#ffc400")

    assert light["accent-fill"] == dark["accent-fill"] == dark["accent"] == "#ffc400"
    assert contrast(light["accent"], light["surface-3"]) < 4.6


@pytest.mark.parametrize("accent", ["#000000", "#333333", "#0f172a", "#ffffff"])
def test_black_and_white_buttons_never_turn_grey(accent: str) -> None:
    for theme in themes(accent):
        assert contrast(theme["accent-fill"], theme["surface"]) >= 12


def test_black_accent_marks_a_selection_in_a_neutral_grey() -> None:
    for theme in themes("#000000"):
        assert len(set(bytes.fromhex(theme["accent-soft"][1:]))) == 1


def test_cream_and_dark_green_are_not_inverted() -> None:
    cream, green = themes("#f5f0e6")[0], themes("#14532d")[1]

    assert contrast(cream["accent-fill"], cream["surface"]) < 1.3
    assert contrast(green["accent-fill"], LIGHTEST_DARK_CARD) < 3.1


class BrandTests(PagesTestCase):
    def setUp(self) -> None:
        super().setUp()
        self.put("lamp", category="Lamps")
        brand = {
            "expected_version": 0,
            "logo": LOGO,
            "accent": "#1A7F5A",
            "home_picture": PICTURE,
            "headline": MARKUP,
            "footer": MARKUP,
        }
        bearer = f"Bearer {self.console.operator()}"
        saved = self.console.api("PATCH", "/settings", brand, Authorization=bearer)
        self.assertEqual(saved.status, 200)

    def test_only_the_home_page_has_the_headline_and_picture(self) -> None:
        for url, count in (("/", 1), ("/categories/Lamps", 0), ("/search?q=lamp", 0)):
            page = self.page(url)
            self.assertEqual(page.texts("main//p").count(MARKUP), count, url)
            pictures = page.values("main//img", "src")
            self.assertEqual(pictures, [f"/pictures/{PICTURE}?width=1200"] * count)
        self.assertEqual(
            self.page("/").meta["og:image"], f"{ORIGIN}/pictures/{PICTURE}?width=1200"
        )

    def test_even_an_unknown_address_is_branded(self) -> None:
        response = self.console.request("GET", "/nope", Accept="text/html")
        page = Document(response.body)

        self.assertEqual((response.status, page.texts("h1")), (404, ["Page not found"]))
        self.assertIn(MARKUP, page.texts("footer//p"))
        self.assertIn(LOGO, page.values("header//img", "src")[0])
        styles = page.values("link[@rel='stylesheet']", "href")[-1]
        self.assertIn(b"light-dark(#1a7f5a,", self.get(styles))
        self.assertIn(b"var(--if-light, #1a7f5a)", self.get(styles))
        icon = self.console.request("GET", "/favicon.ico").headers["location"]
        self.assertEqual(page.values("link[@rel='icon']", "href"), [icon])
