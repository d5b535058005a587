"""A simple model of forgiving search: a damaged word leads back to the one meant."""

import re
from random import Random
from typing import Any

from cartnet.base.folded_text import fold
from tests.shop.search import model
from tests.shop.search.model import Item

SYLLABLES = [c + v for c in "bdfgklmpw" for v in ("a", "i", "o", "ä", "ö")]
SECRET = "quarzchyt"
"""Only hidden items have this word."""


def random_catalogue(random: Random) -> list[Item]:
    """Return the fields of items whose names have rare, common and similar words."""
    words = ["".join(random.choices(SYLLABLES, k=3)) + "t" for _ in range(30)]
    words += [f"{word[:3]}p{word[4:]}" for word in words[:5]]
    items = [model.random_fields(random) for _ in range(70)]
    for item in items:
        name = random.choices(words, [1 / (at + 1) for at in range(35)], k=2)
        name += [SECRET] * item["hidden"]
        item["name"] = random.choice([" ", ", ", "-"]).join(name).title()
    return items


def random_text(random: Random, items: list[Item]) -> tuple[str, str | None]:
    """Return a search text, and the word that it means if it has a meaning."""
    if random.random() < 0.2:
        texts = [*model.SEARCHES, SECRET[1:], f"{SECRET}x", f"{SECRET}en"]
        return "".join(random.choices(texts, k=random.choice([1, 2]))), None
    word = random.choice([i for i in items if not i.get("hidden")])["name"][:7].lower()
    at, letter = random.randrange(6), random.choice("aäbvz")
    head, tail = word[:at], word[at:]
    typed = random.choice(
        [
            f"{word}en",
            word.replace("ä", "ae").replace("ö", "oe") + random.choice(["", "e"]),
            f"{word[:3]}-{word[3:]}",
            head + tail[1:],
            head + letter + tail,
            head + letter + tail[1:],
            head + tail[1] + tail[0] + tail[2:],
        ]
    )
    return random.choice(["{}", "die {}", "„{}“!"]).format(typed), fold(word)


def edit_distance(a: str, b: str) -> int:
    """Count the missing, extra, wrong and swapped letters."""
    d = [[i + j for j in range(len(b) + 1)] for i in range(len(a) + 1)]
    for i in range(1, len(a) + 1):
        for j in range(1, len(b) + 1):
            wrong = a[i - 1] != b[j - 1]
            d[i][j] = min(d[i - 1][j] + 1, d[i][j - 1] + 1, d[i - 1][j - 1] + wrong)
            if i > 1 and j > 1 and a[i - 2 : i] == b[j - 2 : j][::-1]:
                d[i][j] = min(d[i][j], d[i - 2][j - 2] + 1)
    return d[-1][-1]


def check(
    items: list[Item],
    args: dict[str, Any],
    meant: str | None,
    instead: str | None,
    found: list[Item],
) -> None:
    """Check the results of a forgiving search, which searched for ``instead``."""
    story = f"{args} meant {meant} and searched for {instead}"
    text = instead or args["text"]
    searched = {
        "text": fold(instead or "") or text,
        "forgiving": True,
        "language": "de",
    }
    assert found == model.find(items, args | searched), story

    def ids(text: str) -> set[str]:
        return {i["id"] for i in model.find(items, {"text": text, "ungrouped": True})}

    assert ids(args["text"]) <= ids(text), story
    assert not instead or ids(instead), story
    if meant:
        assert ids(text), story
        words = {word for i in items for word in re.findall(r"\w+", fold(i["name"]))}
        if not any(0 < edit_distance(meant, each) <= 2 for each in words):
            assert ids(meant) <= ids(text), story
