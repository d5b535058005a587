"""The words that a forgiving search looks for instead, and what it then finds."""

from collections.abc import Iterable

import pytest

from cartnet.base.i18n import use_language
from cartnet.shop.catalogue.results import DescribedItem
from cartnet.shop.search.calls import FindItemsArgs
from cartnet.shop.search.forgiving import search
from cartnet.shop.search.updates import searched_text
from cartnet.web.files.sample.items import sample_items
from tests.shop.search.memory_index import MemoryIndex
from tests.shop.search.sample_queries import NONSENSE, NOT_SOLD, QUERIES


class Catalogue:
    def __init__(self, language: str, items: Iterable[DescribedItem]) -> None:
        self._language = language
        self._items = {item.id: item for item in items}
        self._index = MemoryIndex(self._items.values())

    def search(self, text: str) -> tuple[list[str], str | None]:
        """Return the ids of the results, and the words searched for instead."""
        args = FindItemsArgs(text=text, forgiving=True, language=self._language)
        hits, rewrite = self._index.read(lambda sql: search(sql, args))
        ids = [hit.item for hit in hits.hits]
        if rewrite is None:
            return ids, None
        item = self._items[rewrite.item]
        return ids, rewrite.spell(text, searched_text(item, item.description or ""))


def sample(language: str) -> Catalogue:
    with use_language(language):
        return Catalogue(language, sample_items())


def test_the_german_sample() -> None:
    catalogue = sample("de")
    for text, item, instead in [
        ("Vasen", "vase", "Vase"),
        ("Teekannen", "teapot", "Teekanne"),
        ("Braeter", "casserole-clay", "Bräter"),
        ("Tee-Kanne", "teapot", "Tee Kanne"),
        ("Salz & Pfeffer", "mills", "Salz Pfeffer"),
        ("Teekane", "teapot", "Teekanne"),
        ("Teekanne", "teapot", None),
    ]:
        assert catalogue.search(text) == ([f"sample-{item}"], instead)
    assert catalogue.search("xyzzy") == ([], None)


@pytest.mark.full
@pytest.mark.parametrize("language", QUERIES)
def test_shoppers_find_the_product_first(language: str) -> None:
    catalogue = sample(language)
    for product, texts in QUERIES[language].items():
        for text in texts.split("; "):
            ids, _ = catalogue.search(text)
            assert ids[:1], text
            assert ids[0].startswith(f"sample-{product}"), text
    for text in f"{NOT_SOLD[language]}; {NONSENSE}".split("; "):
        assert catalogue.search(text) == ([], None), text


@pytest.mark.parametrize(
    ("language", "names", "text", "instead"),
    [
        ("en", "Canvas; Vase", "vases", "Vase"),
        ("en", "Battery", "batteries", "Battery"),
        ("en", "Knife", "knives", "Knife"),
        ("en", "Teapot", "pots", "pot"),
        ("en", "T-Shirt", "tshirt", "T-Shirt"),
        ("en", "Red lamp; Blue limp", "blue lomp", "blue limp"),
        ("en", "Lamp; Limp 1; Limp 2", "lomp", "Limp"),
        ("en", "Müller", "mueller", "Müller"),
        ("en", "Pad 4711", "4712", None),
        ("en", "Phone 14 case", "phone 15 case", None),
        ("en", "Soap with perfume", "soap without perfume", None),
        ("de", "Seife mit Duft", "Seife ohne Duft", None),
        ("en", "Carpet", "acr", None),
        ("de", "Koerbe", "Körbe", "Koerbe"),
        ("de", "Feuerbräter", "Feuerbraeter", "Feuerbräter"),
        ("es", "Luz", "luces", "Luz"),
        ("es", "Taza roja; Plato rojo", "platos rojas", "Plato rojo"),
        ("it", "Tavolo", "tavoli", "Tavolo"),
        ("nb", "Lampe", "lampene", "Lampe"),
        ("ru", "Чашка", "чшака", "Чашка"),
        ("hi", "किताब", "किताब!", "किताब"),
        ("ja", "木製椅子", "「椅子」", "椅子"),
    ],
)
def test_rewriting(language: str, names: str, text: str, instead: str | None) -> None:
    items = [DescribedItem(str(n), x, 1, 1) for n, x in enumerate(names.split("; "))]
    assert Catalogue(language, items).search(text)[1] == instead


def test_a_name_comes_before_a_description_with_the_exact_word() -> None:
    items = [
        DescribedItem("a", "Teapot", 1, 1, description="Makes four cups."),
        DescribedItem("b", "Cup", 1, 1),
        DescribedItem("teapots", "Set", 1, 1),
    ]
    catalogue = Catalogue("en", items)
    assert catalogue.search("cups") == (["b", "a"], "Cup")
    assert catalogue.search("teapots") == (["teapots", "a"], None)


def test_the_longest_texts_fit_in_a_query() -> None:
    catalogue = Catalogue("de", [DescribedItem("a", "Vase", 1, 1)])
    long = [f"kuechenmaschinen{each}ungen" for each in ("abc", "def", "ghi")]
    assert catalogue.search(long[0]) == ([], None)
    assert catalogue.search(" ".join(["v", "as", "vas", "ase", *long])) == ([], None)


@pytest.mark.parametrize(
    ("language", "text", "names"),
    [
        ("en", "rings", "Tin ring; Agate earrings"),
        ("en", "rings", "Rings; Two rings; Tin ring; Agate earrings"),
        ("en", "ring", "Tin “Ring”; Set of rings; Agate earring; Ringlet comb"),
        ("en", "green  TEA", "Green tea; Best green tea; Evergreen teak"),
        ("en", "t-shirts", "Two T-shirts; Red T-shirt; A sweat-shirts box"),
        ("en", "battery", "Spare battery; Four batteries"),
        ("de", "Stühle", "Zwei Stühle; Roter Stuhl; Gartenstühle"),
        ("pl", "stolików", "Stolik"),
        ("pl", "STOLIKO\u0301W", "Zestaw stolików; Stolik; Stoliki"),
        ("pl", "dębowych stolików", "Stolik dębowy"),
        ("ro", "cărțile", "Cărți"),
    ],
)
def test_ranking(language: str, text: str, names: str) -> None:
    items = [DescribedItem(str(n), x, 1, 1) for n, x in enumerate(names.split("; "))]
    others = [DescribedItem("x", "String batter", 1, 1)] * (text != "ring")
    found, _ = Catalogue(language, items + others).search(text)
    assert found == [item.id for item in items]


def test_a_whole_word_anywhere_comes_before_a_part_of_a_name() -> None:
    items = [
        DescribedItem("rings", "Zinc box", 1, 1),
        DescribedItem("a", "Rings", 1, 1),
        DescribedItem("b", "Solitaire", 1, 1, "Rings"),
        DescribedItem("c", "Earrings", 1, 1),
        DescribedItem("d", "Banjo", 1, 1, description="Five strings."),
    ]
    assert Catalogue("en", items).search("rings") == ([i.id for i in items], None)
