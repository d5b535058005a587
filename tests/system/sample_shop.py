"""Starts a cluster with ``--sample``, and checks what it then contains."""

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any, Final

from cartnet.web.files.sample.items import sample_items
from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.conditions import eventually

LOADED: Final = "sample   loaded"

SAMPLE_LINES: Final = r"(sample|ready) +.+\n"
"""The lines that ``--sample`` adds to a process's output."""

_GROUPS: Final = {"lb": 1, "s1": 1, "it": 1}


@contextmanager
def small_cluster(folder: Path, engine: str = "") -> Iterator[ProcessCluster]:
    """Provide a cluster that has a web server, and may print ``--sample``'s lines."""
    groups = {"lb": 1} if engine else _GROUPS
    with temporary_cluster(folder, groups, console=True, engine=engine) as cluster:
        cluster.warnings.append(SAMPLE_LINES)
        yield cluster


def start_with_sample(cluster: ProcessCluster, *options: str) -> str:
    """Start the cluster, and return what it prints until it is ready."""
    earlier = len(cluster.out("all")) if (cluster.folder / "all.out").exists() else 0
    cluster.start_all("--sample", *options)
    eventually(lambda: "\nready " in cluster.out("all")[earlier:], "the shop is ready")
    return cluster.out("all")[earlier:]


def contents(cluster: ProcessCluster) -> dict[str, Any]:
    """Return the shop's items, sales and settings."""
    with cluster.operator() as operator:
        return {
            "items": operator.call("list_items")["items"],
            "sales": operator.call("list_sales")["sales"],
            "settings": operator.call("get_settings"),
        }


def assert_is_sample_shop(cluster: ProcessCluster) -> None:
    shop = contents(cluster)
    items = {item["id"]: item for item in shop["items"]}
    assert items.keys() == {item.id for item in sample_items()}
    assert items["sample-teapot"]["brand"] == "Ormala Studio"
    assert items["sample-mug-clay"]["position"] == 1
    assert [sale["state"] for sale in shop["sales"]] == ["running"]
    assert shop["settings"]["name"] == "Alder & Clay"
    assert shop["settings"]["menu"]
