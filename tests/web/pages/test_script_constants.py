"""The module through which the scripts get the server's limits and lists."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING

from cartnet.base.resources import resource
from cartnet.web.pages.script_constants import CONSTANTS
from cartnet.web.pages.static_files import StaticFiles

if TYPE_CHECKING:
    from pathlib import Path

    import pytest

SCRIPTS = [
    path.read_text("utf-8") for path in resource("web_console").glob("js/*/*.js")
]


def test_scripts_import_exactly_what_is_exported() -> None:
    """A missing export would stop a whole page, and Biome cannot see this module."""
    statement = re.compile(r'import \{([^}]*)\} from "../../generated/constants.js"')
    imported = {
        name
        for script in SCRIPTS
        for names in statement.findall(script)
        for name in re.findall(r"(\w+)(?: as \w+)?", names)
    }
    assert imported == set(CONSTANTS)


def test_changed_value_gets_a_new_address(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Browsers cache the module indefinitely, so its values are part of the version."""
    before = StaticFiles(tmp_path)
    monkeypatch.setitem(CONSTANTS, "LETTERS", frozenset("dbeac"))
    after = StaticFiles(tmp_path)

    module = after.asset(after.version, "generated/constants.js")
    assert after.version != before.version
    assert module is not None
    assert b'export const LETTERS = ["a","b","c","d","e"];\n' in module.body
