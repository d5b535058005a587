"""The items of the sample catalogue: a shop for home goods."""

from collections.abc import Iterable, Iterator
from typing import Any, Final

from cartnet.base.categories import category_url
from cartnet.base.i18n import _
from cartnet.shop.catalogue.results import DescribedItem

_BRANDS: Final = {
    **dict.fromkeys(("mug", "teapot", "bowl", "plates", "jug"), "Ormala Studio"),
    "casserole": "Ferrovane",
}
"""The brands of some products. They are invented."""

_NET_CONTENTS: Final = {"plates": "4 pcs", "jars": "3 pcs"}


def sample_items() -> Iterator[DescribedItem]:
    """Yield the items in the current language.

    ``picture`` is the name of a file in ``web_console/sample``.
    """
    table, kitchen, living = _("Tableware"), _("Kitchen"), _("Living room")
    plants = _("Plants")
    colours = {"sage": _("Sage"), "clay": _("Terracotta"), "ink": _("Ink blue")}

    def item(
        key: str,
        name: str,
        category: str,
        price: int,
        stock: int,
        grams: int,
        text: str,
        **fields: Any,
    ) -> DescribedItem:
        fields = {"picture": f"{key}.webp", "weight_grams": grams, **fields}
        fields |= {"category": category, "description": text}
        return DescribedItem(f"sample-{key}", name, price, stock, **fields)

    def variant(group: str, name: str, value: str) -> dict[str, Any]:
        return {"group": group, "option": value, "options": {name: value}}

    name = _("Stoneware mug")
    text = _(
        "A speckled glaze above a foot of bare clay. Holds 350 ml and is dishwasher"
        " safe."
    )
    for key, stock in (("sage", 48), ("clay", 35), ("ink", 22)):
        yield item(
            f"mug-{key}",
            name,
            table,
            2200,
            stock,
            380,
            text,
            **variant(name, _("Colour"), colours[key]),
        )

    name = _("Cast iron casserole")
    text = _(
        "Enamelled cast iron for stews and bread. Holds 4 litres and works on every"
        " hob."
    )
    for key, stock in (("clay", 14), ("ink", 9)):
        yield item(
            f"casserole-{key}",
            name,
            kitchen,
            11900,
            stock,
            4600,
            text,
            compare_at_price=14900,
            **variant(name, _("Colour"), colours[key]),
        )

    name = _("Snake plant")
    text = _(
        "Copes with shade and needs water only twice a month. Comes in a glazed pot."
    )
    for height, price, stock in ((40, 2900, 18), (70, 4900, 11)):
        yield item(
            f"snake-plant-{height}",
            name,
            plants,
            price,
            stock,
            50 * height,
            text,
            picture="snake-plant.webp",
            **variant(name, _("Height"), f"{height} cm"),
        )

    text = _("A round pot with a built-in strainer and an oak knob. Makes four cups.")
    yield item("teapot", _("Teapot"), table, 5800, 16, 900, text)
    text = _("Wide enough for a salad for six, or a week's fruit. 28 cm across.")
    yield item(
        "bowl", _("Serving bowl"), table, 3600, 20, 1200, text, compare_at_price=4500
    )
    text = _("Four stoneware plates, one in each of our glazes. 26 cm across.")
    yield item("plates", _("Dinner plates, set of 4"), table, 7200, 25, 2800, text)
    text = _("For water, lemonade or a bunch of tulips. Holds 1.5 litres.")
    yield item("jug", _("Striped jug"), table, 4400, 19, 950, text)
    text = _("One in oak and one in walnut, with adjustable ceramic grinders.")
    yield item("mills", _("Salt and pepper mills"), kitchen, 6400, 27, 520, text)
    text = _("Airtight oak lids keep coffee, tea and flour fresh.")
    yield item("jars", _("Storage jars, set of 3"), kitchen, 5400, 30, 1900, text)
    text = _("Solid oiled oak for bread and cheese, with a loop to hang it by.")
    yield item("board", _("Oak serving board"), kitchen, 3900, 32, 1100, text)
    text = _("A steel dome that casts a warm, low light. Includes a dimmable LED bulb.")
    yield item("lamp", _("Dome table lamp"), living, 12900, 3, 2100, text)
    text = _("Matt terracotta, glazed inside so that it holds water. 24 cm tall.")
    yield item("vase", _("Fluted vase"), living, 3800, 21, 850, text)
    text = _("Two solid brass holders that darken with age. Includes two candles.")
    yield item("candlesticks", _("Brass candlesticks"), living, 4800, 17, 700, text)
    text = _("A seat, a bedside table or a plant stand. Solid oak, 45 cm tall.")
    yield item("stool", _("Oak stool"), living, 9500, 12, 3200, text)
    text = _("Give it a sunny window and very little else. Comes with pot and saucer.")
    yield item("cactus", _("Flowering cactus"), plants, 1900, 26, 1300, text)
    text = _(
        "The long brass spout reaches between leaves without a spill. Holds 1 litre."
    )
    yield item("watering-can", _("Watering can"), plants, 4200, 15, 560, text)


def sample_home_page() -> dict[str, Any]:
    """Return the sample's home page and filter settings, in the current language."""
    names = sorted({item.category or "" for item in sample_items()})
    menu = [{"label": name, "path": category_url([name])} for name in names]
    return {
        "headline": _("Good things for every day"),
        "footer": _("Things for the table, the kitchen and the home, made to last."),
        "menu": (*menu, {"label": _("Offers"), "path": "/offers"}),
        "home_categories": True,
        "home_offers": True,
        "filter_options": (_("Colour"), _("Height")),
        "swatches": (
            {"value": _("Sage"), "colour": "#9caf88"},
            {"value": _("Terracotta"), "colour": "#c4704f"},
            {"value": _("Ink blue"), "colour": "#34496b"},
        ),
    }


def sample_extras(items: Iterable[DescribedItem]) -> list[dict[str, Any]]:
    """Return the arguments of ``change_item`` that complete the imported items.

    The texts are in the current language.
    """
    details = {
        "mug": _(
            "- Thrown and glazed **by hand**, so no two are alike\n"
            "- 9 cm tall and 8 cm across\n"
            "- Safe in the microwave"
        ),
        "casserole": _(
            "## Care\n\n"
            "- Heat it **slowly**, and never when it is empty\n"
            "- Wash it by hand, and dry it well\n\n"
            "## Dimensions\n\n"
            "| Diameter | Height | Weight |\n"
            "|---|---|---|\n"
            "| 24 cm | 15 cm | 4.6 kg |"
        ),
    }
    changes = []
    for item in items:
        product = item.id.split("-")[1]
        change = {}
        if product in _BRANDS:
            change["brand"] = _BRANDS[product]
        if product in _NET_CONTENTS:
            change["net_content"] = _NET_CONTENTS[product]
        if product in details:
            change["description_markdown"] = f"{item.description}\n\n{details[product]}"
        if change:
            changes.append({"item": item.id, **change})
    return changes
