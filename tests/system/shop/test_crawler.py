"""A crawler without JavaScript visits a real shop with 10,000 items."""

import itertools
from contextlib import closing
from http.client import HTTPConnection
from pathlib import Path
from typing import Any

from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.web.pages.documents import crawl, sitemap_urls

PART = 250


def catalogue() -> list[dict[str, Any]]:
    """Return 9,800 single items in 620 categories, and 20 products of 10 variants."""
    singles = [
        {
            "item": f"S{n}",
            "name": f"Lamp {n % 700}",
            "category": f"A{n % 20} > B{n % 600}",
        }
        for n in range(9_800)
    ]
    variants = [
        {
            "item": f"V{n}-{size}-{colour}",
            "name": f"Shirt {n}",
            "group": f"Shirt {n}",
            "options": {"Size": size, "Colour": colour},
        }
        for n, size, colour in itertools.product(range(20), "12345", ("Red", "Blue"))
    ]
    return [{**each, "price": 990, "stock": 3} for each in singles + variants]


def test_crawler_reaches_every_item(tmp_path: Path) -> None:
    """Links lead to every item, and the sitemap lists each of them exactly once."""
    items = catalogue()
    expected = sorted(f"/items/{each['item']}" for each in items)
    groups = {"lb": 1, "s1": 1, "it": 1}
    with temporary_cluster(tmp_path / "cluster", groups, console=True) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            operator.call("begin_import", {"batch": "all", "replace": True})
            for part, start in enumerate(range(0, len(items), PART)):
                rows = items[start : start + PART]
                operator.call(
                    "add_import_items", {"batch": "all", "part": part, "items": rows}
                )
            operator.call("commit_import", {"batch": "all", "count": len(items)})

            def is_indexed() -> bool:
                return bool(operator.call("get_stock_summary")["items"] == len(items))

            eventually(is_indexed, "the search index has all items")

        with closing(HTTPConnection("127.0.0.1", cluster.console_port)) as console:

            def get(url: str) -> bytes:
                console.request("GET", url)
                response = console.getresponse()
                assert response.status == 200, url
                return response.read()

            def follow(url: str) -> bool:
                # The page of a single item leads nowhere new, so a sample is enough.
                return not url.startswith("/items/S") or url.endswith("00")

            linked = []
            for url, page in crawl(get, follow):
                if url.startswith("/items/") and "?" not in url:
                    assert page is None or url == f"/items/{page.chosen_item}"
                    linked.append(url)
            listed = sitemap_urls(get, f"http://127.0.0.1:{cluster.console_port}")

    assert sorted(linked) == expected
    assert sorted(url for url in listed if url.startswith("/items/")) == expected
    assert len(listed) == 1 + 620 + len(items)
