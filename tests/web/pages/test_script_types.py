"""``.ci/tsc`` accepts a typed script that uses the library, and reports mistakes."""

import re
import shutil
import subprocess
from pathlib import Path

import pytest

from cartnet.base.resources import resource

TOP = Path(__file__).parents[3]

pytestmark = [
    pytest.mark.full,
    pytest.mark.skipif(
        not (TOP / ".venv/npm/installed").exists(), reason="run .ci/tsc once first"
    ),
]

TYPED = """// @ts-check
import { QUANTITY_MAX } from "../../generated/constants.js";
import { ApiError, api, newIdempotencyKey } from "../lib/api.js";
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { gettext, interpolate } from "../lib/i18n.js";
import { readStored } from "../lib/storage.js";
import { toast } from "../lib/toast.js";

/** @param {{ id: string, name: string }} wish */
export function wishRow(wish) {
  const input = h("input", { type: "number", value: readStored("quantity", 1) });
  async function save() {
    const body = { quantity: Math.min(Number(input.value), QUANTITY_MAX) };
    const key = newIdempotencyKey();
    try {
      const saved = await api("PATCH", `/inventory/${wish.id}`, { body, key });
      toast(interpolate(gettext("Saved %(name)s"), saved), [gettext("Again"), save]);
    } catch (error) {
      if (!(error instanceof ApiError) || !error.details.reason) throw error;
      openDialog({ title: wish.name, body: [h("p", {}, error.message)] });
    }
  }
  return h("li", {}, input, h("button", { onclick: save }, gettext("Save")));
}
"""


def check(folder: Path, name: str, source: str) -> tuple[bool, str]:
    """Add a script to a copy of the shop's. Return success and the output."""
    shutil.copytree(TOP / ".ci", folder / ".ci")
    shutil.copytree(resource("web_console") / "js", folder / "web_console/js")
    (folder / "web_console/js/shop" / name).write_text(source)
    (folder / ".venv").mkdir()
    for each in (TOP / ".venv").iterdir():
        if each.name != "tsc":
            (folder / ".venv" / each.name).symlink_to(each)
    done = subprocess.run([folder / ".ci/tsc"], capture_output=True, check=False)
    return done.returncode == 0, (done.stdout + done.stderr).decode()


def test_typed_script_passes(tmp_path: Path) -> None:
    assert check(tmp_path, "wish.js", TYPED) == (True, "")


def test_new_script_must_be_typed(tmp_path: Path) -> None:
    passed, output = check(tmp_path, "wish.js", "export const wishes = [];\n")
    assert not passed
    assert "// @ts-check" in output


def test_uses_of_any_are_limited(tmp_path: Path) -> None:
    source = TYPED + "console.log(/** @type {any} */ (0));\n" * 100
    passed, output = check(tmp_path, "wish.js", source)
    assert not passed
    assert "'any'" in output


def test_renaming_a_field_of_a_response_fails(tmp_path: Path) -> None:
    # Python prefers the package in the current directory to the installed one.
    shutil.copytree(TOP / "cartnet", tmp_path / "cartnet")
    module = tmp_path / "cartnet/shop/accounts/apps/calls.py"
    module.write_text(module.read_text().replace("consumer_secret:", "secret:"))
    passed, output = check(tmp_path, "wish.js", TYPED)
    assert not passed
    assert re.search(r"apps\.js.*'consumer_secret' does not exist", output)


@pytest.mark.parametrize(
    ("name", "correct", "mistakes"),
    [
        pytest.param(
            "wish.js",
            TYPED,
            [
                'import { STOCK_MAXIMUM } from "../../generated/constants.js";',
                "QUANTITY_MAX.trim();",
                'api("/wishes", "GET");',
                'api("PUT", "/wishes", { data: {} });',
                '(await api("GET", "/cart")).totl;',
                '(await api("GET", "/kart")).total;',
                '(await api("GET", `/orders/${location.hash}?stale=true`)).totl;',
                '(await api("DELETE", "/session")).user;',
                "/** @type {Api.Wish} */ let wish;",
                'gettext("Saved %(name)s", { name: "Tea" });',
                'wishRow({ id: 7, name: "Tea" });',
                "export function untyped(wish) {}",
            ],
            id="typed",
        ),
        pytest.param(
            "early.js",
            "export function untyped(wish) {}\n",
            [
                'import { setTxet } from "../lib/dom.js";',
                'import { populate } from "../lib/dom.js";',
                'import { WISHES } from "../../generated/constants.js";',
                'import dom from "../lib/dom.js";',
                'import { h } from "./lib/dom.js";',
                'import "./missing.js";',
                'import("./view_checkout.js");',
                'gettext("Not imported");',
                "untyped({ undeclared });",
            ],
            id="untyped",
        ),
    ],
)
def test_each_mistake_is_reported(
    tmp_path: Path, name: str, correct: str, mistakes: list[str]
) -> None:
    lines = [*correct.splitlines(), *mistakes]
    passed, output = check(tmp_path, name, "\n".join(lines))
    assert not passed
    assert [lines[int(n) - 1] for n in re.findall(r"\.js\((\d+),", output)] == mistakes
