"""The check for features that Safari 16.0 lacks (``.ci/compatibility``)."""

import re
import subprocess
from pathlib import Path

import pytest

from tests.repository import TOP

pytestmark = pytest.mark.full

LACKING = {
    "js": """\
AbortSignal.any([]);
new CompressionStream("gzip");
requestIdleCallback(draw);
this.element.showPopover();
new Set().union(other);
names.values().map(String);
/(?<!a)b/.test(text);
class A { static {} }
addEventListener("scrollend", draw);
h("div", { popover: "auto" });
matchMedia("(width >= 64rem)");""",
    "css": """\
a { color: light-dark(red, blue) }
a { --b: color-mix(in srgb, red, blue) }
a { color: rgb(from red r g b) }
a { & b { color: red } }
a { height: 1lh }
a { user-select: none }
a { content: "b" / "" }
a { field-sizing: content }
a:user-invalid { color: red }
@media (scripting: none) {}
@media (20rem < width) {}
@starting-style {}""",
    "html": '<img sizes="(width < 40rem) 45vw, 18rem">',
    "new.js": "/[a--b]/v;",
}
SUPPORTED = {
    "js": """\
AbortSignal.timeout(1);
Object.values(names).map(String).toSorted();
element.checkVisibility?.();
// compatible: it is only a refinement.
requestIdleCallback(draw);""",
    "css": """\
a:has(b) { --c: light-dark(red, blue); -webkit-user-select: none; user-select: none }
@supports (height: 1lh) { a { height: 1lh } }
@media (min-width: 20rem) { a { cursor: pointer } }""",
}


def check(folder: Path, sources: dict[str, str]) -> tuple[int, set[tuple[str, str]]]:
    """Return the exit status, and the suffix and line number of each problem."""
    for suffix, source in sources.items():
        (folder / f"sample.{suffix}").write_text(source)
    command = [TOP / ".ci/compatibility/check", *folder.iterdir()]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    return done.returncode, {
        *re.findall(r"sample\.([\w.]+):(\d+): Safari", done.stderr)
    }


def test_every_lacking_feature_is_reported(tmp_path: Path) -> None:
    lines = {
        (suffix, str(index + 1))
        for suffix, source in LACKING.items()
        for index in range(len(source.splitlines()))
    }
    assert check(tmp_path, LACKING) == (1, lines)


def test_supported_and_guarded_features_pass(tmp_path: Path) -> None:
    assert check(tmp_path, SUPPORTED) == (0, set())
