"""The named parts of the full tier: what each one runs, and which files it reads.

Paths are matched with ``fnmatch``, in which ``*`` also matches a slash.
"""

from __future__ import annotations

import runpy
from collections.abc import Iterable
from dataclasses import dataclass
from fnmatch import fnmatch
from pathlib import Path
from typing import Final

TEST_MODULES: Final = ("tests/test_*.py", "tests/*/test_*.py")
PROSE: Final = ("*.md", "docs/*")
BROWSER_CODE: Final = ("web_console/js/*", "web_console/css/*", "tests/browser/*")

TOP: Final = Path(__file__).resolve().parent.parent
VERSION: Final = runpy.run_path(str(TOP / "cartnet" / "__init__.py"))["__version__"]

OWN_ARCHIVE: Final = (f"tests/released/{VERSION}.tar.xz",)
"""This release's archive. No test upgrades from it until the version is raised."""

RESULT_PAGES: Final = ("docs/performance.md", "docs/proof.md")

RECORDS: Final = OWN_ARCHIVE + RESULT_PAGES
"""The files that record a release once its code is final. Few parts read them."""


def matches(path: str, patterns: Iterable[str]) -> bool:
    return any(fnmatch(path, pattern) for pattern in patterns)


@dataclass(frozen=True)
class Part:
    """Either some test modules, or a command.

    :ivar tests: patterns for the test modules that belong to the part.
    :ivar other_tests: patterns for exceptions to ``tests``.
    :ivar unread: patterns for files that cannot affect the result. Test modules never
        import each other, so a part usually reads only its own.
    :ivar records: the files among ``RECORDS`` that can affect the result.
    :ivar valid_days: how long a pass counts, if it also depends on the outside world.
    """

    tests: tuple[str, ...] = ()
    other_tests: tuple[str, ...] = ()
    command: tuple[str, ...] = ()
    unread: tuple[str, ...] = TEST_MODULES
    records: tuple[str, ...] = ()
    valid_days: float = float("inf")

    def contains(self, path: str) -> bool:
        """Return whether a file is one of the part's test modules."""
        return (
            matches(path, TEST_MODULES)
            and matches(path, self.tests)
            and not matches(path, self.other_tests)
        )

    def reads(self, path: str) -> bool:
        if path in RECORDS:
            return path in self.records
        return self.contains(path) or not matches(path, self.unread)


def under(top: str, folders: str) -> tuple[str, ...]:
    """Return patterns for the named subfolders of ``top``."""
    return tuple(f"{top}/{folder}/*" for folder in folders.split())


FORMATS: Final = ("tests/released/test_frozen_formats.py",)
MUTANTS: Final = ("tests/simulator/test_mutants.py",)
OPENAPI: Final = ("tests/system/test_openapi_conformance.py",)
PROGRAMS: Final = ("tests/released/test_programs*",)
STOREFRONT: Final = under("tests/browser", "storefront")
CONSOLE: Final = under("tests/browser", "console")
WHEEL_TESTS: Final = (
    "tests/test_packaging.py",
    "tests/test_tap.py",
    "tests/web/pages/test_static_files.py",
    "tests/system/test_first_run.py",
    "tests/system/test_processes.py",
    "tests/browser/console/test_failover_story.py",
)
"""The tests that depend on how cartnet is installed."""

NOT_SIMULATED: Final = (*TEST_MODULES, *PROSE, *BROWSER_CODE)

PARTS: Final = {
    # ruff also formats the Python examples in Markdown files.
    "lint": Part(command=(".ci/lint",), unread=(), records=RESULT_PAGES),
    "manual": Part(command=(".ci/manual",), unread=(), records=RESULT_PAGES),
    "repository": Part(("tests/test_*",), unread=(), records=RESULT_PAGES),
    "formats": Part(FORMATS, unread=TEST_MODULES + PROSE, records=OWN_ARCHIVE),
    "unit": Part(
        under("tests", "base benchmark config importer ops replication server shop")
        + under("tests", "supervisor tools verification web")
    ),
    "coverage": Part(command=(".ci/coverage",), unread=()),
    "simulator": Part(("tests/simulator/*",), MUTANTS, unread=TEST_MODULES + PROSE),
    "mutants": Part(MUTANTS, unread=NOT_SIMULATED),
    "seeds": Part(command=(".ci/seeds",), unread=NOT_SIMULATED),
    "postgres": Part(("tests/postgres/*",), unread=TEST_MODULES + PROSE),
    "upgrades": Part(
        ("tests/released/*",), FORMATS + PROGRAMS, unread=TEST_MODULES + PROSE
    ),
    "programs": Part(PROGRAMS, unread=TEST_MODULES + PROSE),
    "processes": Part(
        ("tests/system/test_*", *under("tests/system", "shards")), OPENAPI
    ),
    "faults": Part(under("tests/system", "faults backups")),
    "selling": Part(under("tests/system", "shop clients")),
    "hosts": Part(under("tests/system", "hosts")),
    "openapi": Part(OPENAPI, unread=TEST_MODULES + PROSE),
    "storefront": Part(STOREFRONT),
    "console": Part(CONSOLE),
    "operator": Part(("tests/browser/*",), STOREFRONT + CONSOLE),
    "wheel": Part(command=(".ci/wheel", "-n2", "--no-skips", *WHEEL_TESTS), unread=()),
    "newest": Part(command=(".ci/newest",), unread=(), valid_days=7),
}
