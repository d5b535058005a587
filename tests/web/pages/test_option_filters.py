"""Lists that are filtered by size or colour, and swatches."""

from typing import Any

import pytest
from msgspec.structs import replace

from cartnet.shop.search.calls import OPTION_FILTERS_MAX
from cartnet.shop.search.options import OPTION_NAMES_MAX
from cartnet.shop.settings.entries import OptionAlias, Swatch
from cartnet.web.pages.lists import listings
from cartnet.web.pages.urls import parse_query
from tests.web.pages.documents import Document
from tests.web.pages.shop_fixture import PagesTestCase

pytestmark = pytest.mark.standard

BOXES = "input[@name='options']"
TICKED = f"{BOXES}[@checked]"
CHIPS = "a[@class='filter-chip']"
DOTS = "p[@class='item-colours']"


class OptionFilterTests(PagesTestCase):
    def setUp(self) -> None:
        super().setUp()
        self.put_variant("S", "Blue", price=2000, category="Tops")
        self.put_variant("M", "Blue", stock=0, category="Tops")
        self.put_variant("M", "Red", price=2500, category="Tops")
        self.put_variant("M", "Green", price=2600, category="Tops")
        self.set(filter_options=("Size", "Colour", "Material"))

    def set(self, **settings: Any) -> None:
        cache = self.console.settings
        cache.current = replace(cache.current, **settings)

    def colours_to_choose(self, url: str) -> list[str]:
        choice = "fieldset/label" if url == "/" else "a[@class='option']"
        return self.page(url).values(f"{choice}/svg[@class='swatch']/circle", "fill")

    def test_one_variant_in_stock_must_have_all_ticked_values(self):
        for url in ("/?", "/categories/Tops?", "/search?q=shirt&"):
            self.assertEqual(self.page(f"{url}options=Size:M").cards, ["M-Red"])
            page = self.page(f"{url}options=Size:M&options=Colour:Blue")
            self.assertEqual(page.cards, [])
            self.assertEqual(page.link("Clear filters"), url[:-1])
            self.assertEqual(page.texts("input[@name='in_stock'][@checked]"), [])

    def test_ticked_values_stay_listed_in_order(self):
        page = self.page("/?options=size:m&options=Size:XS&options=Colour:<b>:1")
        self.assertEqual(page.texts("main//summary"), ["Size", "Colour"])
        self.assertEqual(page.texts("fieldset[@aria-label='Size']/*"), ["XS", "S", "M"])
        self.assertEqual(
            page.values(TICKED, "value"), ["Size:XS", "Size:M", "Colour:<b>:1"]
        )

    def test_a_card_preselects_only_options_with_one_ticked_value(self):
        for query, chosen in (
            ("options=Size:M", ["M"]),
            ("options=Size:M&options=Size:S", []),
            ("options=Size:M&options=Colour:Green", ["M", "Green"]),
        ):
            item = self.page(self.page(f"/?{query}").link("Shirt"))
            names = item.texts("a[@class='option'][@aria-current]/span[@dir]")
            self.assertCountEqual(names, chosen)

    def test_a_colon_after_a_name_is_only_punctuation(self):
        for size in ("XL", "XXL"):
            for fit in ("Slim", "Wide"):
                options = {"Size:": size, "Fit": fit}
                self.put(f"{size}-{fit}", group="Coat", options=options)
        item = self.page(self.page("/?options=Size:XXL").link("Coat"))
        chosen = item.texts("a[@class='option'][@aria-current]/span[@dir]")
        self.assertEqual(chosen, ["XXL"])
        self.assertNotIn(b"Choose Size:", self.get("/items/XL-Slim?choose"))

    def test_sizes_with_gaps_are_sorted_beside_another_value(self):
        listed = (("2X", "Red"), ("Custom", "Red"), ("S", "Blue"))
        for position, (size, colour) in enumerate(listed, 1):
            options = {"Size": size, "Colour": colour}
            self.put(size, group="Coat", options=options, variant_position=position)
        names = self.page("/items/S").texts("a/span[@dir]")
        self.assertEqual(names[:3], ["S", "2X", "Custom"])

    def test_a_chip_removes_only_its_own_filter(self):
        self.patch(listings, "PRODUCTS_PER_PAGE", 1)
        self.put("Apron", options={"Size": "M", "Colour": "Red"})
        first = self.page("/?options=size:m&options=Colour:Red&in_stock=1&sort=price")
        page = self.page(first.link("Show more"))
        self.assertEqual(page.texts(CHIPS), ["M", "Red", "Available"])
        self.assertEqual(
            [parse_query(url[2:].encode()) for url in page.values(CHIPS, "href")],
            [
                parse_query(b"sort=price&" + rest)
                for rest in (
                    b"options=Colour:Red&in_stock=1",
                    b"options=Size:M&in_stock=1",
                    b"options=Size:m&options=Colour:Red",
                )
            ],
        )

    def test_a_card_shows_the_colours_of_all_its_visible_variants(self):
        self.put_variant("L", "Pink", hidden=True)
        self.put("Apron", options={"Colour": "Red"}, category="Tops")
        self.assertEqual(self.page("/").values(DOTS, "aria-label"), [])
        colours = {"Blue": "#0000cc", "Red": "#cc0000", "Pink": "#ffccdd"}
        self.set(swatches=tuple(Swatch(*each) for each in colours.items()))
        for url, labels in (
            ("/", ["Blue, Green, Red"]),  # The apron's only colour needs no dot.
            ("/?options=Colour:Green", ["Blue, Green, Red"]),
            ("/items/Apron", ["Blue, Green, Red"]),
        ):
            page = self.page(url)
            self.assertEqual(page.values(DOTS, "aria-label"), labels)
            self.assertEqual(page.texts(DOTS)[-1], "+1")  # Green has no swatch.

    def test_a_card_has_at_most_five_dots(self):
        for n in range(7):
            self.put_variant("L", f"c{n}")
        self.set(swatches=tuple(Swatch(f"c{n}", f"#00000{n}") for n in range(7)))
        page = self.page("/")
        self.assertEqual(len(page.values(f"{DOTS}/svg/circle", "fill")), 5)
        self.assertEqual(page.texts(DOTS), ["+5"])

    def test_links_to_categories_keep_the_selection(self):
        for size in ("M", "L"):
            self.put(f"Vest-{size}", options={"Size": size}, category="Tops > Vests")
        for url in ("/?", "/search?q=shirt&"):
            tops = self.page(self.page(f"{url}options=Size:M").link("Tops"))
            self.assertEqual(self.page(tops.link("Vests")).cards, ["Vest-M"])

    def test_the_next_page_keeps_the_selection(self):
        self.put("Apron", options={"Size": "L"})
        self.patch(listings, "PRODUCTS_PER_PAGE", 1)
        url = self.page("/?options=Size:M&options=Size:L").link("Show more")
        self.assertIn("options=Size%3AL&options=Size%3AM", url)
        self.assertEqual(self.page(url).cards, ["M-Red"])
        self.assertEqual(self.page("/?options=Size:M&after=damaged").cards, ["M-Red"])

    def test_invalid_selections_are_refused_and_can_be_corrected(self):
        many = "&".join(f"options=Size:{n}" for n in range(OPTION_FILTERS_MAX + 1))
        for path, query, message in (
            ("/", "options=Size", "invalid filter"),
            ("/search", "options=Size:%00", "invalid filter"),
            ("/offers", many, "at most 20"),
            ("/categories/Tops", many, "at most 20"),
        ):
            response = self.console.request("GET", f"{path}?{query}")
            page = Document(response.body)
            self.assertEqual((response.status, page.cards), (400, []))
            self.assertIn(message, page.texts("div[@id='filter-error']")[0])
            self.assertEqual(page.link("Clear filters"), path)
            self.assertTrue(page.values(BOXES, "value"))

    def test_options_that_the_owner_has_not_chosen_are_ignored(self):
        self.assertEqual(self.get("/?options=Fit:Slim"), self.get("/"))
        self.set(filter_options=())
        self.assertEqual(self.get("/?options=Size:M&options=bad"), self.get("/"))
        self.assertEqual(self.page("/").values(BOXES, "value"), [])

    def test_crawlers_are_kept_away(self):
        page = self.page("/?options=Size:M")
        self.assertEqual(page.meta["robots"], "noindex")
        self.assertNotIn("options=", " ".join(self.page("/").values("a", "href")))
        self.assertIn(b"Disallow: /*?*options=\n", self.get("/robots.txt"))

    def test_order_and_repetition_do_not_change_the_query(self):
        self.assertEqual(
            parse_query(b"options=a:1&options=b:2"),
            parse_query(b"options=b:2&options=a:1&options=b:2&options="),
        )

    def merge_colours(self) -> None:
        for colour in ("Crimson", "Teal"):
            self.put(colour, "Vest", group="Vest", options={"Color": colour})
        red = OptionAlias("Crimson", "Red", "Color")
        self.set(option_aliases=(OptionAlias("Color", "Colour"), red))

    def test_an_address_works_with_either_spelling(self):
        self.merge_colours()
        self.set(filter_options=("Color", "Colour"))
        for query in (
            "Color:Crimson",
            "Colour:red",
            "Color:Red&options=Colour:Crimson",
        ):
            page = self.page(f"/?options={query}")
            self.assertEqual(page.cards, ["M-Red", "Crimson"])
            self.assertEqual(page.texts("main//summary"), ["Colour"])
            self.assertEqual(page.values(TICKED, "value"), ["Colour:Red"])
            item = self.page(page.link("Vest"))
            chosen = item.texts("a[@class='option'][@aria-current]/span[@dir]")
            self.assertEqual(chosen, ["Crimson"])

    def test_merged_spellings_count_once_towards_the_limit(self):
        self.merge_colours()
        more = "&".join(f"options=Color:{n}" for n in range(OPTION_FILTERS_MAX - 1))
        page = self.page(f"/?options=Colour:Red&options=Color:Crimson&{more}")
        self.assertEqual(page.cards, ["M-Red", "Crimson"])

    def test_merged_values_share_a_swatch(self):
        self.merge_colours()
        self.set(swatches=(Swatch("Crimson", "#cc0000"),))
        for url in ("/", "/items/S-Blue", "/items/Teal"):
            self.assertEqual(self.colours_to_choose(url), ["#cc0000"])

    def test_a_chosen_filter_is_shown_among_many_commoner_options(self):
        for n in range(2 * OPTION_NAMES_MAX):
            self.put(f"x{n}", group=f"x{n}", options={f"Trim {n // 2}": "Plain"})
        self.put("Apron", options={"Material": "Linen"})
        self.assertIn("Material:Linen", self.page("/").values(BOXES, "value"))

    def test_ages_sort_in_filters_and_on_the_items_page(self):
        ages = ["Newborn", "9-12 months", "2 years"]
        for n, age in enumerate(ages):
            self.put(f"a{n}", group="Named", options={"Age": age})
            self.put(f"b{n}", group="Unnamed", option=age)
        self.set(filter_options=("Age",))
        self.assertEqual(self.page("/").texts("fieldset[@aria-label='Age']/*"), ages)
        for url in ("/items/a0", "/items/b0"):
            self.assertEqual(
                self.page(url).texts("a[@class='option']/span[@dir]"), ages
            )

    def test_swatches_ignore_case(self):
        self.set(swatches=(Swatch("RED", "#cc0000"),))
        for url in ("/", "/items/S-Blue"):
            self.assertEqual(self.colours_to_choose(url), ["#cc0000"])
