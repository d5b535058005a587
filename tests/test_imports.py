"""Test modules share helpers through support modules, and never import each other."""

import re
from pathlib import Path

IMPORT_OF_TEST = re.compile(
    r"(?m)^ *(?:from|import) tests[\w.]*"
    r"(?:\.| import [^\n(#]*\b| import \([^)]*\b)(test_\w+)"
)


def test_no_module_imports_a_test_module():
    paths = list(Path(__file__).parent.rglob("*.py"))
    found = {
        str(path): names
        for path in paths
        if (names := IMPORT_OF_TEST.findall(path.read_text("utf-8")))
    }

    assert len(paths) > 100
    assert found == {}, "Move the shared code into a support module."


def test_each_form_of_import_is_found():
    lines = (
        "import tests.shop.test_a",
        "from tests.shop.test_b import helper",
        "    from tests.shop import market, test_c as other",
        "from tests.shop import (\n    market,\n    test_d,\n)",
        "from tests.shop.latest_orders import latest_order",
    )

    found = IMPORT_OF_TEST.findall("\n".join(lines))

    assert found == ["test_a", "test_b", "test_c", "test_d"]
