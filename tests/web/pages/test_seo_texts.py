"""The title and description that an item's page gives to search engines."""

import pytest

from tests.web.pages.shop_fixture import PagesTestCase

pytestmark = pytest.mark.standard

TEXTS = {"seo_title": 'Brass "lamps" </title>', "seo_description": '"><b>Bright'}


class SeoTextTests(PagesTestCase):
    def test_head_has_the_texts(self) -> None:
        self.put("L", "Lamp", description="Brass.", **TEXTS)

        page = self.page("/items/L")

        title, description = TEXTS.values()
        self.assertEqual(page.texts("title"), [f"{title} · Lumen"])
        self.assertEqual(
            [page.meta[name] for name in ("og:title", "description", "og:description")],
            [title, description, description],
        )

    def test_body_stays_the_same(self) -> None:
        self.put("L", "Lamp", description="Brass.")
        before = self.get("/items/L").partition(b"</head>")

        self.call("change_item", item="L", **TEXTS)

        after = self.get("/items/L").partition(b"</head>")
        self.assertNotEqual(after[0], before[0])
        self.assertEqual(after[2], before[2])

    def test_shops_name_is_not_repeated(self) -> None:
        self.put("L", seo_title="Lamps | LUMEN")
        self.put("M", seo_title="900 lumens")

        self.assertEqual(self.page("/items/L").texts("title"), ["Lamps | LUMEN"])
        self.assertEqual(self.page("/items/M").texts("title"), ["900 lumens · Lumen"])

    def test_variant_takes_missing_texts_with_the_description(self) -> None:
        self.put_variant("S", "Red", description="Linen.", **TEXTS)
        self.put_variant("M", "Red", seo_title="Own")

        page = self.page("/items/M-Red")

        self.assertEqual(page.texts("title"), ["Own · Lumen"])
        self.assertEqual(page.meta["description"], TEXTS["seo_description"])

    def test_inherited_texts_are_found_among_many_variants(self) -> None:
        """The variant with the description has the lowest id, but the largest size."""
        for size in range(1, 11):
            self.put_variant(str(size * 10), "Red")
        self.put_variant("0900", "Red", description="Linen.")

        self.assertEqual(self.page("/items/20-Red").meta["description"], "Linen.")

    def test_description_ends_at_a_word(self) -> None:
        self.put("L", description="Brightly, " * 19 + "beautifully lit.")

        expected = "Brightly, " * 18 + "Brightly…"
        self.assertEqual(self.page("/items/L").meta["description"], expected)

    def test_description_with_few_spaces_is_cut_anywhere(self) -> None:
        self.put("L", description="LED " + "灯" * 300)

        expected = f"LED {'灯' * 195}…"
        self.assertEqual(self.page("/items/L").meta["description"], expected)
