"""The settings' labels in the reference are those of the operator's page."""

import re
from functools import cache
from pathlib import Path

import pytest

from cartnet.shop.settings.model import Settings
from tests.reference.setting_labels import LABELS, PAGES, WITHOUT_FIELD
from tests.repository import TOP

MENU = TOP / "web_console/js/operator/settings/settings_menu.js"


@cache
def read_code(script: Path) -> str:
    """Return a script without its comments."""
    return re.sub(r"(?ms)^\s*//.*?$|/\*\*.*?\*/", "", script.read_text("utf-8"))


def list_imports(script: Path) -> dict[Path, list[str]]:
    """Return the imported names by script, except those that the server generates."""
    pattern = r'import \{([^}]*)\} from "(?!\S*/generated/)([^"]+)"'
    found = re.findall(pattern, read_code(script))
    return {(script.parent / to).resolve(): re.findall(r"\w+", n) for n, to in found}


@cache
def read_page(title: str) -> list[str]:
    """Return the code of the script that builds a page, and of its imports."""
    [section] = re.findall(rf'\["{title}", (\w+Section)\b', read_code(MENU))
    [script] = [path for path, names in list_imports(MENU).items() if section in names]
    return [read_code(each) for each in (script, *list_imports(script))]


def test_every_setting_has_one_place():
    placed = [name for settings in PAGES.values() for name in settings]

    assert sorted([*placed, *WITHOUT_FIELD]) == sorted(Settings.__struct_fields__)


@pytest.mark.parametrize("page", PAGES)
def test_labels_are_in_the_pages_scripts_with_their_settings(page):
    for setting in PAGES[page]:
        names_it = re.compile(rf'"{setting}"|\bsettings\.{setting}\b')
        scripts = [code for code in read_page(page) if names_it.search(code)]
        for label in LABELS[setting][1]:
            assert any(f'"{label}"' in code for code in scripts), (setting, label)


@pytest.mark.parametrize("page", PAGES)
def test_field_that_is_built_with_a_name_and_a_label_has_that_label(page):
    """This notices a label that exists on the page, but belongs to another field."""
    code = "".join(read_page(page))
    for setting in PAGES[page]:
        beside = re.findall(rf'(?:Field|super)\(\s*"{setting}",\s*"([^"]+)"', code)
        assert not beside or set(beside) & set(LABELS[setting][1]), (setting, beside)
