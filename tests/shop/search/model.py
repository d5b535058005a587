"""A brute-force model of search, with random items and searches."""

import re
from collections import Counter
from math import inf
from random import Random
from string import punctuation
from typing import Any

from cartnet.base.folded_text import fold
from cartnet.shop.search.languages import Language
from cartnet.shop.search.text import name_key, variant_key

Item = dict[str, Any]

WORDS = [
    *("Café", "cafe", "Gartenstuhl", "Stuhl", "Straße", "STRASSE", "椅子", "木製椅子"),
    *("50%", "a_b", "axb", '12"', "O'Neil", "AND", "NEAR(a", "x*", "-b", "c:\\d", "^"),
    *("9", "10", "0000", "000", "title", "{tokens}:", "🙂", "Ⅻ", "abcab"),
    *("Ring", "rings", "Earrings", "„Ring“"),
]
SEARCHES = [
    *WORDS,
    *("stuhl", "strasse", "椅", "%", "_", '"', "'", "\\", "*", "a", "ca", "OR", "NOT"),
    *("sku-1", "SKU-12", "SKU-3", "garden", "xl", "bcabc", "late", "nothing", "\u00ad"),
    *("acme", "shirt", "4006381333931"),
]
CATEGORIES = [
    *("", "Garden", "Garden > Chairs", "Garden > Chairs > 50%", "Garden > Tools"),
    *("Garden 2", "Gardens", "garden", "G_rden", "家具 > 椅子"),
]
GROUPS = ["", "", "", "Shirt", "shirt", "Stuhl 9", "Stuhl 10", "SKU-3"]
OPTIONS = ["", "S", "M", "XL", "500 g", "1 kg", "Blue, S"]
SIZES = ["S", "s", "XS", "M"]
NAMED_OPTIONS = {
    ("Größe", "GROSSE"): SIZES,
    ("Colour", "colour "): ["Écru", "ecru", "Ink  blue", "Blue", "1:2", "+"],
}
SORTS = ["relevance", "name", "price", "-price", "featured", "featured"]


def random_fields(random: Random) -> Item:
    """Return a value for every field of an item that a search depends on."""
    early, late = (" ".join(random.choices(WORDS, k=2)) for _ in range(2))
    return {
        "name": " ".join(random.choices(WORDS, k=random.randint(1, 2))),
        "price": random.choice([0, 5, 5, 70, 900, 10**15]),
        "stock": random.choice([0, 0, 1, 5, 40]),
        "description": random.choice(["", early, f"{early:<200}late {late}"]),
        "category": random.choice(CATEGORIES),
        "extra_categories": tuple(
            random.sample(CATEGORIES[1:], random.choice([0, 0, 1, 3]))
        ),
        "picture": random.choice(["", "", f"p{random.randrange(99)}.png"]),
        "hidden": random.random() < 0.2,
        "group": random.choice([*GROUPS, f"G{random.randrange(20)}"]),
        "option": random.choice(OPTIONS),
        "track_stock": random.random() < 0.9,
        "title": random.choice(["", "", "", "Shirt", random.choice(WORDS)]),
        "brand": random.choice(["", "", "Acme"]),
        "gtin": random.choice(["", "", "4006381333931"]),
        "position": random.choice([0, 0, 0, 0, 1, 2, random.randint(1, 99)]),
        "compare_at_price": random.choice([0, 0, 5, 1_000]),
        "options": {
            random.choice(names): random.choice(values)
            for names, values in NAMED_OPTIONS.items()
            if random.random() < 0.85
        },
        "filter_values": tuple(
            f"{random.choice(names)}:{value}"
            for names, values in NAMED_OPTIONS.items()
            for value in random.sample(values, random.choice([0, 0, 0, 0, 2]))
        ),
    }


def random_filtered_search(random: Random) -> dict[str, Any]:
    """Return arguments with ``options``, and few others, so that much is found."""
    args = random_search(random)
    if random.random() < 0.7:
        args.pop("text", None)
    if random.random() < 0.5:
        args["sort"] = random.choice(["price", "-price"])
    chosen = random.sample(list(NAMED_OPTIONS.items()), random.choice([1, 1, 2]))
    args["options"] = [
        f"{random.choice(names)}:{value}"
        for names, values in chosen
        for value in random.sample(values, random.randint(1, 4))
    ]
    return args


def random_search(random: Random) -> dict[str, Any]:
    """Return arguments for ``find_items``."""
    choices: dict[str, tuple[float, Any]] = {
        "text": (0.7, " ".join(random.choices(SEARCHES, k=random.choice([1, 1, 2])))),
        "category": (0.3, random.choice(CATEGORIES)),
        "group": (0.1, random.choice(GROUPS)),
        "in_stock": (0.3, True),
        "sort": (0.6, random.choice(SORTS)),
        "reduced": (0.15, True),
        "ungrouped": (0.2, True),
        "all": (0.3, True),
    }
    args = {name: value for name, (p, value) in choices.items() if random.random() < p}
    if args.get("all") and random.random() < 0.5:
        args |= random.choice([{"hidden": True}, {"max_stock": 1}])
    return args


def _availability(item: Item) -> tuple[Any, ...]:
    return item.get("hidden", False), not item["stock"], item["price"], item["id"]


def _variant_order(item: Item) -> tuple[str, str]:
    return variant_key(item.get("option") or item["name"]), item["id"]


def _name(item: Item) -> str:
    return name_key(item.get("title") or item.get("group") or item["name"])


def _shown(variants: list[Item], matching: list[Item]) -> Item:
    """Return the variant that represents a product."""
    ordered = sorted(matching or variants, key=_variant_order)
    best = min(ordered, key=_availability)
    equal = [i for i in ordered if _availability(i)[:3] == _availability(best)[:3]]
    if matching:
        return equal[0]
    first = next(i for i in equal if _is_reduced(i) == _is_reduced(best))
    return first if _name(first) == _name(best) else best


def _paths(item: Item) -> list[str]:
    return [item.get("category", ""), *item.get("extra_categories", ())]


def _folded(item: Item, fields: tuple[str, ...]) -> str:
    texts = item | {"category": " ".join(_paths(item))}
    texts["options"] = " ".join(value for _, value in _pairs(item))
    return fold(" ".join(texts.get(name, "")[:200] for name in fields))


def _contains(item: Item, text: str, *fields: str) -> bool:
    found = _folded(item, fields)
    return all(word in found for word in fold(text).split())


def _has_word(item: Item, forms: list[str], *fields: str) -> bool:
    found = _folded(item, fields)
    if not forms[0].strip(punctuation):
        return forms[0] in found
    edge = f"[ {re.escape(punctuation)}]"
    return any(re.search(edge + re.escape(f) + edge, f" {found} ") for f in forms)


def _is_in(item: Item, category: str) -> bool:
    return any(f"{path} > ".startswith(f"{category} > ") for path in _paths(item))


def _is_watched(item: Item) -> bool:
    return not item.get("hidden") and item.get("track_stock", True)


def _is_reduced(item: Item) -> bool:
    return bool(item.get("compare_at_price", 0) > item["price"])


def fold_pair(name: str, value: str) -> tuple[str, str]:
    return " ".join(fold(name).split()), " ".join(fold(value).split())


def _pairs(item: Item) -> list[Any]:
    further = [each.split(":", 1) for each in item.get("filter_values", ())]
    return [*item.get("options", {}).items(), *further]


def _options(item: Item) -> set[tuple[str, str]]:
    return {fold_pair(*pair) for pair in _pairs(item)}


def _without_description(item: Item) -> Item:
    return {name: value for name, value in item.items() if name != "description"}


def _products(items: list[Item]) -> dict[str, list[Item]]:
    products: dict[str, list[Item]] = {}
    for item in items:
        key = f"g{item['group']}" if "group" in item else f"i{item['id']}"
        products.setdefault(key, []).append(item)
    return products


def find(items: list[Item], args: dict[str, Any]) -> list[Item]:
    """Return the results of all pages of ``find_items``."""
    text, sort = args.get("text", ""), args.get("sort", "relevance")
    lists_variants = args.get("group") or args.get("ungrouped")
    wanted = {fold_pair(*each.split(":", 1)) for each in args.get("options", ())}
    tests_variants = lists_variants or wanted
    everything = ("name", "id", "group", "option", "category", "description")
    everything += ("title", "brand", "gtin", "options")
    names = ("name", "group", "title")
    language = Language(args.get("language", "en"))
    words = [[fold(w), *language.inflections(w)] for w in text.split() if fold(w)]

    def relevance(item: Item, name: str) -> int:
        return [
            item["id"] == text,
            name == name_key(text),
            all(_has_word(item, forms[:1], *names) for forms in words),
            all(_has_word(item, forms, *names) for forms in words),
            all(_has_word(item, forms, *everything) for forms in words),
            _contains(item, text, *names),
            True,
        ].index(True)

    def matches(item: Item) -> bool:
        return (
            all(
                _contains(item, forms[0], *everything)
                or (args.get("forgiving") and _has_word(item, forms, *names))
                for forms in words
            )
            and (not args.get("category") or _is_in(item, args["category"]))
            and (not args.get("group") or item.get("group") == args["group"])
            and (not args.get("hidden") or item.get("hidden", False))
            and ("max_stock" not in args or (_is_watched(item) and item["stock"] <= 1))
            and dict(wanted & _options(item)).keys() == dict(wanted).keys()
            and not (tests_variants and args.get("in_stock") and not item["stock"])
        )

    results = []
    positions = {
        key: min((i["position"] for i in variants if "position" in i), default=inf)
        for key, variants in _products(items).items()
    }
    shown = [item for item in items if args.get("all") or not item.get("hidden")]
    for key, variants in _products(shown).items():
        found = [item for item in variants if matches(item)]
        first = min(variants, key=_availability)
        if args.get("reduced"):
            found = [
                i for i in found if _is_reduced(i) and (tests_variants or i is first)
            ]
        position = positions[key]
        if not found or (
            args.get("in_stock") and not (tests_variants or first["stock"])
        ):
            continue
        exact = [item for item in found if item["id"] == text]
        name = _name(first)
        rank = min(relevance(i, name) for i in found) if sort == "relevance" else 0
        rank = position if sort == "featured" else rank
        if lists_variants:
            found.sort(key=_variant_order)
        else:
            matching = found if wanted else []
            first = _shown(variants, matching)
            found = [_as_product(exact[0] if exact else first, variants, matching)]
            found[0] = found[0] | ({"position": position} if position < inf else {})
        results.append(
            ((rank, first["price"] if "price" in sort else name, key), found)
        )
    results.sort(key=lambda result: result[0], reverse=sort == "-price")
    return [_without_description(item) for _, found in results for item in found]


def option_values(items: list[Item], args: dict[str, Any]) -> list[tuple[str, str]]:
    """Return the folded names and values that ``with_options`` lists, sorted."""
    kept = {n: args[n] for n in ("text", "category", "group", "reduced") if n in args}
    found = find(items, kept | {"in_stock": True, "ungrouped": True})
    return sorted({pair for item in found for pair in _options(item)})


def _as_product(item: Item, variants: list[Item], matching: list[Item]) -> Item:
    """``matching`` is empty unless the search has ``options``."""

    def difference(other: Item) -> tuple[int, int, tuple[str, str]]:
        missing = _options(item) - _options(other) if matching else set()
        looks = [v for _, v in missing if v.upper() not in (*SIZES, "1:2")]
        return len(looks), len(missing), _variant_order(other)

    if len(variants) == 1:
        return item
    by_id = sorted(matching or variants, key=lambda each: each["id"])
    similar = sorted(variants, key=difference)
    pictures = [{"picture": each["picture"]} for each in similar if "picture" in each]
    return {
        **(pictures[0] if pictures else {}),
        **item,
        "variants": len(variants),
        "price_max": max(each["price"] for each in by_id),
        "group_stock": sum(each["stock"] for each in by_id),
        "variant_ids": [each["id"] for each in by_id],
    }


def categories(items: list[Item], *, hidden: bool) -> dict[str, tuple[int, int]]:
    """Return each category's numbers of products and of children."""
    shown = [item for item in items if hidden or not item.get("hidden")]
    counts = Counter(
        path
        for variants in _products(shown).values()
        for path in {*CATEGORIES[1:], "家具"}
        if any(_is_in(item, path) for item in variants)
    )
    children = Counter(path.rpartition(" > ")[0] for path in counts)
    return {path: (count, children[path]) for path, count in counts.items()}


def category_picture(items: list[Item], path: str) -> str | None:
    products = find(items, {"category": path, "sort": "featured"})[:8]
    return next((each["picture"] for each in products if "picture" in each), None)


def stock_summary(items: list[Item], threshold: int) -> dict[str, Any]:
    watched = sorted(filter(_is_watched, items), key=lambda i: (i["stock"], i["id"]))
    return {
        "items": len(items),
        "products": len(_products(items)),
        "hidden": sum(item.get("hidden", False) for item in items),
        "units": sum(item["stock"] for item in items if item.get("track_stock", True)),
        "sold_out": sum(not item["stock"] for item in watched),
        "low": sum(item["stock"] <= threshold for item in watched),
        "lowest": [_without_description(item) for item in watched[:20]],
    }
