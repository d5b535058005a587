"""Fills a running shop with a synthetic catalogue, and lists the paths of its pages."""

import csv
from collections.abc import Sequence
from dataclasses import dataclass

from tests.benchmark.catalogue import is_searchable, write_catalogue
from tests.system.clusters import ProcessCluster
from tests.system.conditions import eventually


@dataclass(frozen=True)
class Storefront:
    """The item ids of a catalogue, and the paths of its lists.

    :ivar categories: two paths per item: its category, and that category's parent.
    :ivar searches: one path per item, which searches for the first word of its name.
        Common words therefore occur many times.
    """

    items: list[str]
    categories: list[str]
    searches: list[str]


def import_catalogue(
    cluster: ProcessCluster, count: int, pictures: Sequence[str] = ()
) -> Storefront:
    """Replace the catalogue by ``count`` items, and wait until they can be searched."""
    path = cluster.folder / "catalogue.csv"
    write_catalogue(path, count, pictures)
    done = cluster.tool("import-catalog", path.name, "--replace")
    assert not done.returncode, done.stderr
    with cluster.operator() as operator:
        eventually(lambda: is_searchable(operator, count), "a search index", 0.1)
    with path.open(newline="") as file:
        rows = list(csv.DictReader(file))
    levels = [row["category"].split(" > ") for row in rows]
    return Storefront(
        [row["id"] for row in rows],
        [f"/categories/{'/'.join(each[:n])}" for each in levels for n in (1, 2)],
        [f"/search?q={row['name'].split()[0].lower()}" for row in rows],
    )
