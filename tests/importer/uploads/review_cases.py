"""An export of reviews from each of six platforms, with its right result.

All rows are invented. In ``right.json``, a ``product`` is a group or an item's id, and
a ``date`` is the day in Berlin. Rows under ``unpublished`` and ``skipped`` are skipped.
"""

import json
from collections.abc import Callable
from datetime import datetime
from pathlib import Path
from typing import Any
from zoneinfo import ZoneInfo

FOLDER = Path(__file__).with_name("reviews")
CASES = sorted(each.name for each in FOLDER.iterdir() if each.is_dir())
ZONE = "Europe/Berlin"

Send = Callable[..., Any]
"""Takes a method, a path below /api/v1 and a body, and returns the response's JSON."""


def read_case(case: str) -> bytes:
    return next((FOLDER / case).glob("input.*")).read_bytes()


def change_settings(send: Send, **changes: object) -> None:
    version = send("GET", "/settings")["version"]
    send("PATCH", "/settings", {"expected_version": version, **changes})


def open_shop(send: Send) -> None:
    change_settings(send, timezone=ZONE, product_reviews=True)
    send("POST", "/catalogue", (FOLDER / "catalogue.csv").read_bytes())


def check_case(send: Send, case: str) -> None:
    """Upload a case's file twice into a shop without reviews, and check the result."""
    right = json.loads((FOLDER / case / "right.json").read_text())
    first, second = (
        send("POST", "/product-reviews.csv", read_case(case)) for _ in range(2)
    )
    assert (first["added"], first["known"]) == (right["published"], 0)
    assert (second["added"], second["known"]) == (0, right["published"])
    reported = [each for each in right["skipped"] if "need not" not in each["why"]]
    skipped = sum(each["count"] for each in first["skipped"])
    assert skipped == len(reported) + len(right["unpublished"])

    stored = send("GET", "/product-reviews/find")["reviews"]
    assert len(stored) == right["published"]
    for expected in right["reviews"]:
        (review,) = (each for each in stored if expected["text_has"] in each["text"])
        day = datetime.fromtimestamp(review["created_at"], ZoneInfo(ZONE)).date()
        product = "apron" if review["item"].startswith("APRON") else review["item"]
        assert (product, review["rating"]) == (expected["product"], expected["rating"])
        assert (str(day), review["reply"]) == (expected["date"], expected.get("reply"))
        start = expected.get("title") or expected.get("text_starts", "")
        assert review["text"].startswith(start)
        assert (review["status"], review["imported"]) == ("published", True)
    assert not [text for text in right["never_shown"] if text in repr([first, stored])]

    send("PATCH", "/inventory/CANDLE-W", {"hidden": False})
    items = {"APRON-S" if p == "apron" else p: r for p, r in right["products"].items()}
    ratings = send("POST", "/product-ratings", {"items": list(items)})["ratings"]
    assert ratings == {i: r | {"imported": r["count"]} for i, r in items.items()}
