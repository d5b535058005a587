"""A folder of scripts imports only the folders below it, even for types."""

import re
from pathlib import Path

import pytest

from cartnet.base.resources import resource

SCRIPTS = resource("web_console").resolve() / "js"
IMPORT = re.compile(r'\b(?:from |import |import\(\s*)"(\.[^"]+)"')

OPERATOR_LAYERS = (
    (".",),
    ("new_order", "order_changes"),
    ("accounts", "apps", "settings"),
    ("books",),
    ("orders", "sales", "setup", "shipping"),
    ("product_reviews", "products"),
    ("arranging", "cluster", "imports", "personal_text", "preorders", "withdrawals"),
    ("items", "sources"),
    ("widgets",),
    ("../lib",),
    ("../../generated",),
)
"""The operator's folders, top first. Those of one layer may not import each other."""

SHOP_LAYERS = (
    ("main.js",),
    ("cart_adder.js", "header.js", "pages.js"),
    ("views.js",),
    ("catalogue", "checkout", "orders"),
    ("cart",),
    ("accounts", "items"),
    (".",),
    ("../lib",),
    ("../../generated",),
)
"""The storefront's folders, below the scripts that put its views together."""

SUBFOLDERS = (SCRIPTS / "operator/orders/exchanges", SCRIPTS / "operator/orders/steps")
"""The folders that count as part of their parent."""

LAYERS = {"operator": OPERATOR_LAYERS, "shop": SHOP_LAYERS}


def layer_depths(page: str) -> dict[Path, int]:
    return {
        (SCRIPTS / page / name).resolve(): depth
        for depth, layer in enumerate(LAYERS[page])
        for name in layer
    }


def folder_of(script: Path) -> Path:
    return script.parent.parent if script.parent in SUBFOLDERS else script.parent


def may_import(script: Path, imported: Path, depths: dict[Path, int]) -> bool:
    own, other = (
        each if each in depths else folder_of(each) for each in (script, imported)
    )
    return other == own or (other in depths and depths[other] > depths[own])


@pytest.mark.parametrize("page", LAYERS)
def test_layers_list_every_folder(page: str) -> None:
    root = SCRIPTS / page
    listed = {
        path
        for path in layer_depths(page)
        if path.is_relative_to(root) and not path.is_file()
    }
    assert listed == {folder_of(script) for script in root.rglob("*.js")}


@pytest.mark.parametrize("page", LAYERS)
def test_scripts_import_only_lower_layers(page: str) -> None:
    depths = layer_depths(page)
    forbidden = [
        f"{script.relative_to(SCRIPTS)} imports {path}"
        for script in sorted(SCRIPTS.rglob("*.js"))
        if folder_of(script) in depths
        for path in IMPORT.findall(script.read_text("utf-8"))
        if not may_import(script, (script.parent / path).resolve(), depths)
    ]
    assert forbidden == []
