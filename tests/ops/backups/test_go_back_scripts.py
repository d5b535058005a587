"""The scripts that ``go-back.sh`` runs suit the system's Python, without cartnet."""

import ast
import sys
from pathlib import Path
from typing import Final

import pytest

from cartnet.ops.backups import list_dropped_orders, raise_order_number

OLDEST_PYTHON: Final = (3, 11)
"""The Python of Debian 12."""


@pytest.mark.parametrize("script", [list_dropped_orders, raise_order_number])
def test_script_needs_only_an_old_standard_library(script):
    text = Path(script.__file__).read_text("utf-8")

    imported = set()
    for node in ast.walk(ast.parse(text, feature_version=OLDEST_PYTHON)):
        if isinstance(node, ast.Import):
            imported |= {alias.name for alias in node.names}
        elif isinstance(node, ast.ImportFrom):
            imported.add(node.module)

    assert {name.partition(".")[0] for name in imported} <= sys.stdlib_module_names
    # That Python would otherwise evaluate the annotations.
    assert "__future__" in imported
