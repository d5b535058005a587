"""The module through which the scripts get the server's limits and lists."""

import re
from collections.abc import Iterable
from pathlib import Path
from typing import get_args

import pytest

from cartnet.base.resources import resource
from cartnet.importer.fields.columns import column_names
from cartnet.shop.orders.stages import Stage
from cartnet.shop.sessions.users import RIGHTS
from cartnet.shop.settings.entries import PaymentMethodId
from cartnet.shop.shards.tables import State
from cartnet.web.files.csv_format import SEPARATORS
from cartnet.web.pages.script_constants import CONSTANTS
from cartnet.web.pages.static_files import StaticFiles
from cartnet.web.report import EventKind

SCRIPTS = [
    path.read_text("utf-8") for path in resource("web_console").glob("js/**/*.js")
]


def test_scripts_import_exactly_what_is_exported() -> None:
    statement = re.compile(r'import \{([^}]*)\} from "[./]+/generated/constants.js"')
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


@pytest.mark.parametrize(
    ("script", "table", "values"),
    [
        ("icons.js", "EVENT_KINDS", get_args(EventKind)),
        ("import_grid.js", "FIELD_LABELS", column_names.FIELDS),
        ("order_export.js", "SEPARATORS", SEPARATORS),
        ("order_labels.js", "STAGE_LABELS", get_args(Stage)),
        ("permissions.js", "PERMISSIONS", RIGHTS),
        ("settings_payment.js", "METHODS", get_args(PaymentMethodId)),
        ("shards.js", "TONES", get_args(State)),
    ],
)
def test_every_value_has_a_label(
    script: str, table: str, values: Iterable[str]
) -> None:
    """The operator's page has its own words for the values in the server's lists."""
    [path] = resource("web_console").glob(f"js/operator/**/{script}")
    source = path.read_text("utf-8")
    [entries] = re.findall(rf"(?s)const {table} = \{{(.*?)\}};", source)
    keys = re.findall(r'(?m)(?:^|,) +(\w+|"[^"]+"): ', entries)
    assert {key.strip('"').replace(r"\t", "\t") for key in keys} == set(values)
