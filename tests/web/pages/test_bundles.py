"""Joining and stripping the pages' scripts, checked by Node.js and Acorn."""

import gzip
import json
import os
import re
import shutil
import subprocess
import sys
from contextlib import suppress
from pathlib import Path
from random import Random

import pytest
from twisted.internet.defer import Deferred

from cartnet.base.resources import resource
from cartnet.replication.storage.owner import StartError
from cartnet.web.pages.bundles import (
    EARLY_SCRIPTS,
    MAIN,
    OPERATOR_BUNDLE,
    OPERATOR_MAIN,
    STYLE_SHEETS,
    bundles,
    join_operator_scripts,
    join_scripts,
    operator_bundle,
)
from cartnet.web.pages.script_constants import constants_module
from cartnet.web.pages.static_files import StaticFiles
from tests.web.http_harness import ConsoleHarness

BUNDLE = "js/shop/bundle.js"
ACORN = Path(__file__).parents[3] / ".venv/npm/node_modules/acorn"
COMPARE = """
const { parse } = require(process.argv[1]);
function tree(source) {
  try {
    return JSON.stringify(
      parse(source, { ecmaVersion: "latest", sourceType: "module" }),
      (key, value) =>
        key === "start" || key === "end" || typeof value === "bigint" ? 0 : value,
    );
  } catch {
    return null;
  }
}
const pairs = JSON.parse(require("fs").readFileSync(0)).map((pair) => pair.map(tree));
console.log(JSON.stringify(pairs.map(([a, b]) => a && a === b)));
"""
needs_acorn = pytest.mark.skipif(not ACORN.exists(), reason="run .ci/tsc once first")


def same_syntax(pairs: list[tuple[str, str]]) -> list[bool | None]:
    """Compare each pair's syntax trees. None means that the first script is invalid."""
    output = subprocess.check_output(
        ["node", "-e", COMPARE, ACORN], input=json.dumps(pairs).encode()
    )
    return list(json.loads(output))


def storefront(main: str, **library: str) -> dict[str, bytes]:
    return {
        **dict.fromkeys((*EARLY_SCRIPTS, *STYLE_SHEETS), b""),
        **{f"js/lib/{name}.js": text.encode() for name, text in library.items()},
        MAIN: main.encode(),
    }


def shipped_files() -> dict[str, bytes]:
    folder = resource("web_console")
    return {"generated/constants.js": constants_module()} | {
        path.relative_to(folder).as_posix(): path.read_bytes()
        for path in (*folder.rglob("*.js"), *folder.rglob("*.css"))
    }


@pytest.mark.parametrize(
    ("line", "remedy"),
    [
        ('import a from "../lib/a.js";', "Write import"),
        ('import * as a from "../lib/a.js";', "Write import"),
        ('import { a as b } from "../lib/a.js";', "Write import"),
        ('import { a } from "package";', "Write import"),
        ('import "../lib/a.js";', "Write import"),
        ("import(path);", "Write import"),
        ("f(import.meta.url);", "Write import"),
        ('import { b } from "../lib/a.js";', "Export b from js/lib/a.js"),
        ('import { a } from "./a.js";', "There is no js/shop/a.js"),
        ('import("./a.js");', "There is no js/shop/a.js"),
        ('import { a } from "./main.js";', "cycle"),
        ("export default 1;", "Write export"),
        ("export { a };", "Write export"),
        ('export * from "../lib/a.js";', "Write export"),
        ("export const { a } = b;", "Write export"),
        ("export let locale = 1;", "Write export"),
        ("class A { a = b // c\n #d; }", "semicolon"),
        ("var a;", "instead of var"),
        ("const modules = [];", "reserved"),
        ("f(`${a && `b  c`}`);", "template"),
        ('f(`${g({}, "}") + `http://a`}`);', "template"),
        ('f(`${await import("../lib/a.js")}`);', "template"),
        ("f((a) => /b, c/.test(a));", "regular expression"),
    ],
)
def test_unknown_syntax_is_refused(line: str, remedy: str) -> None:
    with pytest.raises(StartError, match=f"{MAIN} .* line 2\\. .*{remedy}"):
        bundles(storefront(f"// A comment.\n{line}", a="export const a = 1;"))


@pytest.mark.skipif(not shutil.which("node"), reason="needs Node.js")
def test_bundles_behave_like_their_modules(tmp_path: Path) -> None:
    files = storefront(
        """const own = "main";
console.log(own, locale, 'import("./none.js")'); /* import("./none.js") */
import { locale, use } from "../lib/i18n.js";
use("de");
console.log(locale);
import("../lib/view.js").then(({ View }) => new View());""",
        i18n="""const own = await "en";
console.log("once");
export let locale = own;
export function use(tag) { locale = tag; } // No line break follows.""",
        view="""import {\n  locale,\n  use,\n} from "./i18n.js";
console.log("lazy");
export class View { constructor() { use("fr"); console.log(locale); } }""",
    )
    for entry, tree in {MAIN: files, BUNDLE: bundles(files)}.items():
        folder = tmp_path / Path(entry).stem
        for name, body in {**tree, "package.json": b'{"type": "module"}'}.items():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / name).write_bytes(body)

        output = subprocess.check_output(["node", folder / entry], text=True)

        assert output == 'once\nmain en import("./none.js")\nde\nlazy\nfr\n'


@pytest.mark.standard
@needs_acorn
def test_stripping_keeps_the_storefronts_syntax() -> None:
    files = shipped_files()
    served = bundles(files)
    pairs = [(text, served[n].decode()) for n, text in join_scripts(files).items()]
    assert same_syntax(pairs) == [True] * 3


@pytest.mark.standard
@needs_acorn
def test_stripping_keeps_the_syntax_of_the_operators_scripts() -> None:
    files = shipped_files()
    pair = join_operator_scripts(files), operator_bundle(files).decode()
    assert same_syntax([pair]) == [True]


def test_operators_page_loads_nothing_lazily() -> None:
    files = {OPERATOR_MAIN: b'import("./a.js");', "js/operator/a.js": b""}
    with pytest.raises(StartError, match=r"cannot load js/operator/a\.js with import"):
        operator_bundle(files)


def test_property_may_be_named_import() -> None:
    assert b"f({import:1})" in operator_bundle({OPERATOR_MAIN: b"f({ import: 1 });"})


@pytest.mark.standard
def test_operators_bundle_is_joined_once_on_first_use_in_a_thread(
    monkeypatch: pytest.MonkeyPatch, request: pytest.FixtureRequest
) -> None:
    joins, threads = [], []

    def join(files):
        joins.append(files)
        return b"joined"

    def in_thread(function, *arguments):
        threads.append(Deferred().addCallback(lambda _: function(*arguments)))
        return threads[-1]

    monkeypatch.setattr("cartnet.web.pages.static_files.operator_bundle", join)
    console = ConsoleHarness(resource("web_console"))
    request.addfinalizer(console.stop)
    console.site._api._assets._in_thread = in_thread
    page = console.request("GET", "/operator").body.decode()
    [path] = re.findall(r'type="module" src="(.+?)"', page)
    assert console.request("GET", f"/static/0/{OPERATOR_BUNDLE}").status == 404

    impatient, *connections = [console.connect() for _ in range(3)]
    for connection in (impatient, *connections):
        connection.send("GET", path)
    impatient.transport.loseConnection()

    assert joins == []
    while threads:
        assert len(threads) == 1
        threads.pop().callback(None)
    assert [each.read_response().body for each in connections] == [b"joined"] * 2
    assert console.request("GET", f"{path}?uncached").body == b"joined"
    assert (len(joins), threads) == (1, [])
    assert console.request("GET", path.replace("bundle.js", "main.js")).status == 200


@needs_acorn
@pytest.mark.full
def test_random_scripts_are_refused_or_keep_their_syntax() -> None:
    random = Random(0)
    pieces = [*"  a,/*`'\"{}$[]", "//", "\\\\", "\\/", "\\`", " import "]
    forms = (
        "a|1|'T'|\"T\"|`T`|/T/|/T/g|/[T]/|`T${E}T`|`${E}`|f(E, E)|[E]|({ a: E })|E / E"
        "|E/E|E + E|E - -E|E < E|E ? E : E|(a) => E|typeof E|!E|a++|/*T*/ E|//T\nE"
        "|E /*T*/|\nE|(E).a|() => { return E; }|() => { if (a) E; }"
    )

    def expand(symbol: str, depth: int = 0) -> str:
        if symbol == "T":
            return "".join(random.choices(pieces, k=random.randrange(5)))
        if symbol == "E":
            form = random.choice(forms.split("|")) if depth < 4 else "a"
            return "".join(expand(each, depth + 1) for each in form)
        return symbol

    pairs = []
    for _ in range(20_000):
        files = storefront(f"a = {expand('E')};")
        with suppress(StartError):
            pairs.append((join_scripts(files)[BUNDLE], bundles(files)[BUNDLE].decode()))

    results = same_syntax(pairs)
    assert [p for p, same in zip(pairs, results, strict=True) if same is False] == []
    assert results.count(True) > 5000


def test_first_page_has_at_most_60_kb_of_scripts() -> None:
    served = bundles(shipped_files())
    first = (BUNDLE, "js/shop/bundle_early.js")
    assert sum(len(gzip.compress(served[name])) for name in first) <= 60_000


@pytest.mark.full
def test_all_processes_serve_the_same_version() -> None:
    """A page from one web server may load its scripts from another."""
    code = (
        "from cartnet.base.resources import resource\n"
        "from cartnet.web.pages.static_files import StaticFiles\n"
        "print(StaticFiles(resource('web_console')).version)"
    )
    other = subprocess.check_output(
        [sys.executable, "-c", code], env={**os.environ, "PYTHONHASHSEED": "7"}
    )
    assert other.decode().strip() == StaticFiles(resource("web_console")).version


def test_storefront_css_has_every_style_sheet_of_the_shop():
    files = shipped_files()
    joined = bundles(files)["css/storefront.css"]
    parts = [name for name in files if name.startswith("css/shop/")]
    assert parts
    assert [name for name in parts if files[name] not in joined] == []
