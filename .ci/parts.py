"""The named parts of the full tier: what each one runs, and which files it reads.

Paths are matched with ``fnmatch``, in which ``*`` also matches a slash.
"""

from collections.abc import Iterable
from dataclasses import dataclass
from fnmatch import fnmatch
from typing import Final

TEST_MODULES: Final = ("tests/test_*.py", "tests/*/test_*.py")
PROSE: Final = ("*.md", "docs/*")
BROWSER_CODE: Final = ("web_console/js/*", "web_console/css/*", "tests/browser/*")


def matches(path: str, patterns: Iterable[str]) -> bool:
    return any(fnmatch(path, pattern) for pattern in patterns)


def is_prose(path: str) -> bool:
    return matches(path, PROSE)


@dataclass(frozen=True)
class Part:
    """Either some test modules, or a command.

    :ivar tests: patterns for the test modules that belong to the part.
    :ivar other_tests: patterns for exceptions to ``tests``.
    :ivar prose: patterns for the files among ``PROSE`` that the part reads. A test
        fails if it opens any other (``tests/prose_check.py``).
    :ivar unread: patterns for other files that cannot affect the result. Test modules
        never import each other, so a part usually reads only its own.
    :ivar valid_days: how long a pass counts, if it also depends on the outside world.
    """

    tests: tuple[str, ...] = ()
    other_tests: tuple[str, ...] = ()
    command: tuple[str, ...] = ()
    prose: tuple[str, ...] = ()
    unread: tuple[str, ...] = TEST_MODULES
    valid_days: float = float("inf")

    def contains(self, path: str) -> bool:
        """Return whether a file is one of the part's test modules."""
        return (
            matches(path, TEST_MODULES)
            and matches(path, self.tests)
            and not matches(path, self.other_tests)
        )

    def reads(self, path: str) -> bool:
        """Return whether a file can affect the part's result."""
        if is_prose(path):
            return matches(path, self.prose)
        return self.contains(path) or not matches(path, self.unread)


def under(top: str, folders: str) -> tuple[str, ...]:
    """Return patterns for the named subfolders of ``top``."""
    return tuple(f"{top}/{folder}/*" for folder in folders.split())


def pages(names: str) -> tuple[str, ...]:
    """Return patterns for the named pages of the manual, such as ``operator/*``."""
    return tuple(f"docs/{name}.md" for name in names.split())


FORMATS: Final = ("tests/released/test_frozen_formats.py",)
MANUAL: Final = ("tests/browser/test_manual.py",)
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

NOT_SIMULATED: Final = (*TEST_MODULES, *BROWSER_CODE)

README: Final = ("README.md",)
"""pip puts the README into the package's metadata, so a part that installs cartnet
reads it. The manual is only copied, so its text cannot affect an installation.
"""

TESTED_IN_MEMORY: Final = pages(
    "integrator/* operator/certificates operator/repair reference/settings"
)
"""The pages whose examples the unit tests run."""

PARTS: Final = {
    # ruff also formats the Python examples in Markdown files.
    "lint": Part(command=(".ci/lint",), prose=("*.md",), unread=()),
    "manual": Part(MANUAL, prose=PROSE),
    "repository": Part(("tests/test_*",), prose=PROSE, unread=()),
    "formats": Part(FORMATS),
    "unit": Part(
        under("tests", "base benchmark config importer ops replication server shop")
        + under("tests", "supervisor tools verification web"),
        prose=TESTED_IN_MEMORY,
    ),
    "simulator": Part(("tests/simulator/*",), MUTANTS),
    "mutants": Part(MUTANTS, unread=NOT_SIMULATED),
    "seeds": Part(command=(".ci/seeds",), unread=NOT_SIMULATED),
    "postgres": Part(("tests/postgres/*",), prose=pages("operator/postgresql")),
    "upgrades": Part(("tests/released/*",), FORMATS + PROGRAMS),
    "programs": Part(PROGRAMS),
    "processes": Part(
        ("tests/system/test_*", *under("tests/system", "shards")),
        OPENAPI,
        prose=README + pages("operator/* developer/extending developer/first-feature"),
    ),
    "faults": Part(
        under("tests/system", "faults backups"),
        prose=README + pages("operator/*"),
    ),
    "selling": Part(under("tests/system", "shop clients")),
    "hosts": Part(
        under("tests/system", "hosts"),
        prose=README + pages("operator/*"),
    ),
    "openapi": Part(OPENAPI),
    "storefront": Part(STOREFRONT, prose=pages("integrator/themes")),
    "console": Part(CONSOLE),
    "operator": Part(("tests/browser/*",), STOREFRONT + CONSOLE + MANUAL),
    "wheel": Part(
        command=(".ci/wheel", "-n2", "--no-skips", *WHEEL_TESTS),
        prose=README,
        unread=(),
    ),
    "newest": Part(
        command=(".ci/newest",),
        prose=README
        + TESTED_IN_MEMORY
        + pages("reference/* operator/deployment")
        + pages("developer/extending developer/first-feature"),
        unread=(),
        valid_days=7,
    ),
}
