"""The pytest plugin that fails a test for reading prose that its part does not declare.

``.ci/full`` trusts the declarations in ``.ci/parts.py``, so a missing one would let a
pass outlive an edit that breaks the test. The plugin sees only the files that pytest's
own process opens.
"""

import os
import runpy
import sys
from pathlib import Path
from typing import Any

import pytest


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption(
        "--part",
        help="the part of the full tier that is running (default: each module's own)",
    )


def pytest_configure(config: pytest.Config) -> None:
    check = ProseCheck(config.rootpath.resolve(), config.getoption("part"))
    config.pluginmanager.register(check)

    def audit(event: str, arguments: tuple[Any, ...]) -> None:
        if event == "open":
            file, _mode, flags = arguments
            if not isinstance(file, int) and not flags & os.O_WRONLY:
                check.verify(os.fsdecode(file))

    sys.addaudithook(audit)


class ProseCheck:
    """Compares the files that a test module reads with its part's declaration."""

    def __init__(self, top: Path, running_part: str | None) -> None:
        definitions = runpy.run_path(str(top / ".ci/parts.py"))
        self._parts = definitions["PARTS"]
        self._is_prose = definitions["is_prose"]
        self._top = top
        self._running_part = running_part
        self._module = ""

    def pytest_collectstart(self, collector: pytest.Collector) -> None:
        self._module = collector.nodeid.partition("::")[0]

    def pytest_runtest_logstart(self, nodeid: str) -> None:
        self._module = nodeid.partition("::")[0]

    def verify(self, file: str) -> None:
        """Fail the present test or import if the file is prose that it may not read."""
        if not (file.endswith(".md") or "docs/" in file):
            return  # This spares nearly all files the cost of resolving their paths.
        path = os.path.relpath(os.path.realpath(file), self._top)
        if path.startswith(("../", ".venv/")) or not self._is_prose(path):
            return
        for name, part in self._parts.items():
            if self._running_part:
                applies = name == self._running_part
            else:
                applies = part.contains(self._module)
            if applies and not part.reads(path):
                pytest.fail(
                    f"{self._module} reads {path}, which the part {name} does not"
                    " declare. Add it to that part's prose in .ci/parts.py."
                )
