"""Follows the developer's first feature and recipes in a copy of the checkout."""

import ast
import json
import os
import re
import shutil
import subprocess
from collections.abc import Iterator
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from cartnet import __version__
from cartnet.base import versions
from tests.system.clusters import BOOKS_WARNINGS, ProcessCluster, temporary_cluster
from tests.system.conditions import CONDITION_SECONDS_MAX, eventually
from tests.system.customers import RetryingClient
from tests.system.probes import request

pytestmark = pytest.mark.usefixtures("cold_starts")

ROOT = Path(__file__).parents[2]
FIRST_FEATURE = (ROOT / "docs/developer/first-feature.md").read_text("utf-8")
EXTENDING = (ROOT / "docs/developer/extending.md").read_text("utf-8")

RECIPES = {
    ("shop/settings/model.py", "Settings"): r"motto: .*",
    ("base/contact.py", "Contact"): r"gift_message: Annotated\[\n(?:.*\n)+? *\] = None",
    ("shop/checkout/calls.py", "ContactArgs"): r"gift_message: Annotated\[Note[^`]*",
    ("shop/catalogue/details.py", "ItemDetails"): r"barcode: Annotated\[Label[^`]*",
    ("shop/catalogue/tables.py", "ItemRow"): r"barcode: Annotated\[str[^`]*",
}
"""The field that ``extending.md`` appends to each class, as a pattern."""

IMPORTS = {
    "shop/checkout/calls.py": r"the imports .*\n.*",
    "shop/catalogue/tables.py": r"needs `from .*",
}
"""The passage of ``extending.md`` that lists the imports to add to each file."""


def find(pattern: str, page: str) -> str:
    (text,) = re.findall(f"(?m){pattern}", page)
    return str(text)


def run(commands: str, checkout: Path) -> None:
    """Run shell commands as a developer who has installed the checkout would."""
    user = {"GIT_CONFIG_GLOBAL": os.devnull, "EMAIL": "ann@example.org"}
    user |= {"GIT_AUTHOR_NAME": "Ann", "GIT_COMMITTER_NAME": "Ann"}
    subprocess.run(
        ["sh", "-ec", commands],
        cwd=checkout,
        env={**os.environ, **user, "PYTHONPATH": str(checkout)},
        timeout=CONDITION_SECONDS_MAX,
        check=True,
    )


def apply_patches(page: str, checkout: Path) -> None:
    run(find(r"^sed .* \| git apply$", page), checkout)


def append_field(file: Path, struct: str, field: str) -> None:
    text = file.read_text("utf-8")
    (node,) = [n for n in ast.parse(text).body if getattr(n, "name", "") == struct]
    last = [each for each in node.body if isinstance(each, ast.AnnAssign)][-1]
    lines = text.splitlines(keepends=True)
    lines.insert(last.end_lineno, f"    {field}\n")
    file.write_text("".join(lines), "utf-8")


@pytest.fixture
def checkout(tmp_path: Path) -> Path:
    copy = tmp_path / "checkout"
    skipped = shutil.ignore_patterns("__pycache__")
    shutil.copytree(ROOT / "cartnet", copy / "cartnet", ignore=skipped)
    for name in ("pyproject.toml", ".gitignore"):
        shutil.copy(ROOT / name, copy)
    for name in ("web_console", "cartnet.ini", "docs", "tests"):
        (copy / name).symlink_to(ROOT / name)
    return copy


@pytest.fixture
def cluster(checkout: Path, tmp_path: Path) -> Iterator[ProcessCluster]:
    """A stopped shop that has run the unchanged code, and has the price 1 for A."""
    groups = {"lb": 1, "s1": 1, "it": 1}
    with temporary_cluster(tmp_path / "cluster", groups, console=True) as cluster:
        cluster.environment["PYTHONPATH"] = str(checkout)
        (checkout / "db").symlink_to(cluster.folder / "db")
        run("git init -q && git add . && git commit -qm Release", checkout)
        cluster.start_all()
        with cluster.operator() as operator:
            operator.call("change_item", {"item": "A", "price": 1})
        cluster.stop()
        yield cluster


def send(
    cluster: ProcessCluster, path: str, *args: Any, method: str | None = None
) -> Any:
    """Return the body of a response, or its status if that is not 200."""
    status, text = request(cluster, f"/api/v1{path}", *args, method=method)
    return json.loads(text) if status == 200 else status


def start_and_log_in(cluster: ProcessCluster, version: int) -> str:
    """Wait until the shop runs at a format version; return the operator's session."""
    cluster.start_all()
    eventually(
        lambda: cluster.admin_command("list").count(f"version={version}\n") == 3,
        f"format version {version}",
    )
    login = {"username": "operator", "password": cluster.operator_password()}
    eventually(lambda: request(cluster, "/readyz")[0] == 200, "the shop is ready")
    return str(send(cluster, "/session", login)["session"])


def undo(cluster: ProcessCluster, checkout: Path) -> None:
    """Go back as the page says, and check that the shop sells with its earlier data."""
    cluster.stop()
    stash, go_back = find(r"^git stash.*\n.*", EXTENDING).splitlines()
    run(stash, checkout)
    # Without the script, the shop does not start, but its data is unharmed.
    assert f"with cartnet {__version__}+custom" in cluster.failed_start()
    cluster.warnings += BOOKS_WARNINGS
    run(go_back, checkout)
    start_and_log_in(cluster, versions.NEWEST)
    with RetryingClient("ada", cluster.balancers) as ada:
        ada.sign_up()
        ada.call("add_to_cart", {"item": "A", "quantity": 2})
        assert ada.call("checkout")["total"] == 2
    assert not list(cluster.folder.glob("db/*.set-aside-*"))


@pytest.mark.standard
def test_patch_applies_and_changes_three_other_python_files(checkout):
    apply_patches(FIRST_FEATURE, checkout)

    changed = re.findall(r"(?m)^\+\+\+ b/(.*\.py)$", FIRST_FEATURE)
    others = [name for name in changed if not name.startswith("cartnet/shop/notices/")]
    assert len(others) <= 3
    assert (checkout / "cartnet/shop/notices/calls.py").is_file()


@pytest.mark.quick
def test_recipes_name_no_format_version():
    """A number in a release's manual would name a format that is already frozen."""
    assert not re.findall(r"versions\.V\d+|Since\(\d+\)", FIRST_FEATURE + EXTENDING)


def test_example_runs_and_can_be_undone(checkout, cluster):
    """The notices and the setting work over HTTP, and survive a restart."""
    apply_patches(FIRST_FEATURE, checkout)
    operator = start_and_log_in(cluster, versions.NEWEST + 1)
    notices = partial(send, cluster, "/notices")

    eventually(lambda: notices() == {"notices": []}, "an empty list")
    assert notices({"text": "Free!"}) == 401
    assert notices({"text": "x", "by": "ann"}, operator) == 400
    for text in "abcd":
        assert notices({"text": text}, operator) == 204
    assert notices() == {"notices": ["d", "c", "b"]}

    change = {"expected_version": 0, "notices_shown": 1}
    saved = send(cluster, "/settings", change, operator, method="PATCH")
    assert saved["notices_shown"] == 1
    cluster.stop()
    cluster.start_all()
    eventually(lambda: notices() == {"notices": ["d"]}, "one notice")
    assert "post_notice" in (cluster.folder / "logs/audit.log").read_text("utf-8")

    undo(cluster, checkout)
    assert notices() == 404
    cluster.stop()


def test_recipes_work_and_can_be_undone(checkout, cluster):
    """A setting, a field of the checkout and one of an item are stored and shown."""
    apply_patches(EXTENDING, checkout)
    for (file, struct), pattern in RECIPES.items():
        append_field(checkout / "cartnet" / file, struct, find(pattern, EXTENDING))
    for file, pattern in IMPORTS.items():
        module = checkout / "cartnet" / file
        added = "\n".join(re.findall(r"`(from .*?)`", find(pattern, EXTENDING)))
        first = "\nfrom cartnet"
        module.write_text(module.read_text().replace(first, f"\n{added}{first}", 1))
    start_and_log_in(cluster, versions.NEWEST + 1)

    with cluster.operator() as operator:
        change = {"expected_version": 0, "motto": "Drink tea", "ask": ["gift_message"]}
        operator.call("change_settings", change)
        operator.call("change_item", {"item": "A", "barcode": "42"})
        assert operator.call("get_item", {"item": "A"})["barcode"] == "42"
    eventually(lambda: send(cluster, "/shop").get("motto") == "Drink tea", "the motto")
    with RetryingClient("bob", cluster.balancers) as bob:
        bob.sign_up()
        bob.call("add_to_cart", {"item": "A", "quantity": 1})
        contact = {"gift_message": "For Ann"}
        assert bob.call("checkout", {"contact": contact})["contact"] == contact

    undo(cluster, checkout)
    assert "motto" not in send(cluster, "/shop")
    cluster.stop()
