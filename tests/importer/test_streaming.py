"""Reading and comparing in pieces gives the same result as doing it at once."""

from bisect import bisect_right
from random import Random

import msgspec
import pytest

from cartnet.importer.fields.context import ImportOptions
from cartnet.importer.plan.import_plan import ImportPlan
from cartnet.importer.rows import encodings
from cartnet.shop.api.field_types import ItemId, is_valid
from cartnet.shop.catalogue.results import DescribedItem, DescribedItems
from tests.importer.files import csv_text, items, read

pytestmark = pytest.mark.standard


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16", "cp1252", "cp932"])
def test_chunk_boundaries(encoding: str, monkeypatch: pytest.MonkeyPatch) -> None:
    """A chunk may end inside a character, a line break or a quoted cell."""
    name = "マグカップ、青い" if encoding == "cp932" else "Théière"
    rows = [[f"i{n}", name, "1.00", "x" * n + "\r\nmore"] for n in range(1, 40)]
    data = csv_text([["id", "name", "price", "description"], *rows]).encode(encoding)
    options = ImportOptions(encoding=encoding if encoding.startswith("cp") else None)
    whole = items(data, options)
    assert [item.name for item in whole] == [name] * len(rows)

    for size in (61, 62, 63):
        monkeypatch.setattr(encodings, "_CHUNK_BYTES", size)
        assert items(data, options) == whole


def test_late_legacy_byte() -> None:
    """The encoding depends on the whole file, and not only on its beginning."""
    filler = "".join(f"i{n},Mug,1,{'x' * 9_000}\n" for n in range(40))
    data = f"id,name,price,unused\n{filler}last,Größe,1,".encode("cp1252")
    assert items(data)[-1].name == "Größe"


def compare(plan: ImportPlan, shop: list[str], page_size: int, **flags: bool) -> int:
    """Answer a plan's queries from a sorted list of ids; return the items sent."""
    query, _ = plan.begin_comparison(**flags)
    sent = 0
    while query is not None:
        if query.is_past_end:
            query = plan.compare_rest()
            continue
        assert query.after is None or is_valid(query.after, ItemId)
        start = bisect_right(shop, query.after or "")
        ids = sorted({*query.ids} & {*shop}) if query.ids else shop[start:][:page_size]
        found = tuple(DescribedItem(item, "Old", 100, 1) for item in ids)
        sent += len(found)
        if query.ids:
            query = plan.compare_items([msgspec.json.encode(each) for each in found])
        else:
            more = ids[-1] if start + page_size < len(shop) else None
            query = plan.compare_page(msgspec.json.encode(DescribedItems(found, more)))
    return sent


@pytest.mark.parametrize("seed", range(30))
def test_counts_do_not_depend_on_pages(seed: int) -> None:
    random = Random(seed)
    ids = sorted(
        {
            random.choice(["", "x" * 61])
            + "".join(random.choices("!0a¡é\ue000😀", k=length))
            for length in random.choices((1, 2, 3), (1, 3, 20), k=900)
        }
    )
    shop = sorted(random.sample(ids, random.choice([0, 5, 450])))
    file = {
        item: random.choice("12")
        for item in random.sample(ids, random.choice([1, 9, 400]))
    }
    rows = [[item, "Old", f"{price}.00"] for item, price in file.items()]
    plan = read(csv_text([["id", "name", "price"], *rows]))
    prices = [file[item] for item in shop if item in file]

    for replace in (False, True):
        compare(plan, shop, random.choice([1, 45, 100]), replace=replace, dry_run=True)

        counts = msgspec.structs.astuple(plan.summary().counts)[1:]
        removed = len(shop) - len(prices) if replace else 0
        assert counts == (
            len(file) - len(prices),
            prices.count("2"),
            prices.count("1"),
            removed,
        )
        differing = [item for item in file if item not in shop or file[item] == "2"]
        assert [item.id for item in plan.report("").items] == differing[:20]


@pytest.mark.parametrize("new", ["I009000", "i9000"])
def test_similar_id_is_found_in_a_skipped_page(new: str) -> None:
    shop = [f"i{n:06}" for n in range(100_000)]
    plan = read(f"id,name,price\n{new},Mug,2.00\n")

    assert compare(plan, shop, 500, replace=False, dry_run=True) < 25_000

    assert plan.report("").notices[0].text.endswith(f"{new} (like i009000)")


def test_small_file_reads_little_of_a_large_shop() -> None:
    shop = [f"i{n:06}" for n in range(100_000)]
    plan = read("id,price\n" + "".join(f"{item},2.00\n" for item in shop[::2_500]))

    sent = compare(plan, shop, 500, replace=True, dry_run=False)

    assert (plan.summary().counts.changed, sent < 1_500) == (40, True)
