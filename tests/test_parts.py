"""The parts of the full tier, and what ``.ci/full`` remembers of their runs."""

import json
import os
import re
import runpy
import shutil
import subprocess
import sys

import pytest

from cartnet import __version__
from tests.released import LATEST
from tests.repository import TOP

PARTS = runpy.run_path(str(TOP / ".ci/parts.py"))["PARTS"]

SMALL_PARTS = """
PARTS = {
    "first": Part(("tests/first/*",)),
    "second": Part(("tests/second/*",), prose=README),
    "script": Part(command=("true",), valid_days=1),
}
"""

LOGGED_TEST = """
def test_{name}():
    with open("runs.log", "a") as log:
        print("{name}", file=log)
    assert not os.path.exists("{name}.fails")
"""

OWN_FIXTURE = """
@pytest.fixture(autouse=True)
def own(request):
    yield
    assert not os.path.exists(request.node.name + ".fails")
"""
SHARED_FIXTURE = """
import os, pytest
@pytest.fixture(scope="module", autouse=True)
def cluster():
    yield
    assert not os.path.exists("teardown.fails")
"""


def test_every_test_is_in_exactly_one_part(pytestconfig):
    modules = [
        str(path.relative_to(TOP))
        for pattern in pytestconfig.getini("python_files")
        for path in (TOP / "tests").rglob(pattern)
    ]
    owners = {
        module: [name for name, part in PARTS.items() if part.contains(module)]
        for module in modules
    }

    assert {module: names for module, names in owners.items() if len(names) != 1} == {}
    used = {name for (name,) in owners.values()}
    assert used == {name for name, part in PARTS.items() if not part.command}


def test_the_tests_upgrade_from_the_previous_release():
    assert __version__ != LATEST
    assert f"simulate {LATEST} " in (TOP / ".ci/seeds").read_text()


def test_every_declared_page_exists():
    patterns = {pattern for part in PARTS.values() for pattern in part.prose}

    assert [pattern for pattern in patterns if not any(TOP.glob(pattern))] == []


@pytest.mark.parametrize(
    ("path", "other_readers"),
    [
        ("CHANGELOG.md", set()),
        ("docs/developer/performance.md", set()),
        ("docs/developer/proof.md", set()),
        ("docs/integrator/themes.md", {"newest", "storefront", "unit"}),
    ],
)
def test_prose_voids_only_the_parts_that_read_it(path, other_readers):
    readers = {name for name, part in PARTS.items() if part.reads(path)}

    assert readers == {"lint", "manual", "repository", *other_readers}


def test_every_part_reads_the_product():
    assert all(part.reads("cartnet/tap.py") for part in PARTS.values())


class Repository:
    """A small repository with the real ``.ci/full``, and the tests a, b and c."""

    def __init__(self, folder):
        self.folder = folder
        self.write(".ci/parts.py", (TOP / ".ci/parts.py").read_text() + SMALL_PARTS)
        shutil.copy(TOP / ".ci/full", folder / ".ci")
        self.write(".ci/install", "#!/bin/sh\n").chmod(0o755)
        python = f'#!/bin/sh\nPYTHONPATH="{TOP}" exec "{sys.executable}" "$@" -n0\n'
        self.write(".venv/bin/python", python).chmod(0o755)
        plugins = ("passed_tests", "prose_check", "strict_warnings", "tiers")
        options = "--disable-plugin-autoload -p xdist"
        options += "".join(f" -p tests.{plugin}" for plugin in plugins)
        self.write("pytest.ini", f"[pytest]\naddopts = {options}\n")
        self.write(".gitignore", "cache\n__pycache__\n*.log\n*.fails\n")
        for path in ("first/test_a", "first/test_b", "second/test_c"):
            self.write(
                f"tests/{path}.py", "import os" + LOGGED_TEST.format(name=path[-1])
            )
        self.git("init", "-q")
        self.first_commit = self.commit()

    def git(self, *arguments):
        user = ("-c", "user.name=Ann", "-c", "user.email=ann@example.org")
        return subprocess.check_output(
            ["git", *user, *arguments],
            cwd=self.folder,
            env=os.environ | {"GIT_CONFIG_GLOBAL": os.devnull},
            text=True,
        )

    def commit(self):
        """Commit all files, and return the commit's short name."""
        self.git("add", ".")
        self.git("commit", "-m", "Change files")
        return self.git("rev-parse", "--short", "HEAD").strip()

    def write(self, name, text):
        """Append to a file, which is created if necessary."""
        path = self.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        with path.open("a") as file:
            file.write(text)
        return path

    def full(self, *arguments):
        """Return the exit status of ``.ci/full``, and the tests that it ran."""
        log = self.folder / "runs.log"
        log.write_text("")
        done = subprocess.run(
            [sys.executable, ".ci/full", *arguments],
            cwd=self.folder,
            env=os.environ | {"XDG_CACHE_HOME": str(self.folder / "cache")},
            capture_output=True,
            text=True,
            check=False,
        )
        self.output = done.stdout + done.stderr
        return done.returncode, "".join(log.read_text().split())

    def status(self, *parts):
        """Return the report of ``--status`` in one line, without the durations."""
        assert self.full("--status", *parts)[1] == ""
        return re.sub(r" in [\d.]+ min", "", " ".join(self.output.split()))

    def fail_once(self):
        """Run the first part while its test b fails."""
        failure = self.write("b.fails", "")
        assert self.full("first") == (1, "ab")
        failure.unlink()


@pytest.fixture
def repository(tmp_path):
    return Repository(tmp_path)


@pytest.mark.full
def test_a_part_runs_again_only_if_a_file_that_it_reads_has_changed(repository):
    assert repository.full("--status") == (1, "")
    assert repository.full() == (0, "abc")
    assert repository.full() == (0, "")

    repository.write("README.md", "prose")
    assert repository.full("--status") == (1, "")
    assert repository.full() == (0, "c")

    repository.write("tests/first/test_a.py", "# A comment.")
    assert repository.full() == (0, "ab")
    repository.write("product.py", "")
    assert repository.full() == (0, "abc")


@pytest.mark.full
def test_status_names_the_commit_of_each_pass_and_the_changes_since(repository):
    candidate = repository.first_commit
    assert repository.status("first") == "first no pass is recorded"
    assert repository.full("first", "second") == (0, "abc")
    repository.write("README.md", "prose")
    (repository.folder / "tests/first/test_b.py").unlink()
    fix = repository.commit()

    assert repository.status("first", "second") == (
        f"first passed at {candidate}; changed since: tests/first/test_b.py"
        f" second passed at {candidate}; changed since: README.md"
    )

    assert repository.full("first") == (0, "a")
    repository.write("README.md", "uncommitted")
    assert repository.full("second") == (0, "c")
    assert repository.status("first", "second") == (
        f"first passed at {fix}; nothing has changed since"
        f" second passed at {fix} (dirty); nothing has changed since"
    )


@pytest.mark.full
def test_status_lists_all_changes_only_for_a_named_part(repository):
    assert repository.full("script") == (0, "")
    for name in "abcdefg":
        repository.write(name, "")

    assert repository.status().endswith(
        "since: a b c d e and 2 more: see .ci/full --status script"
    )
    assert repository.status("script").endswith("since: a b c d e f g")


@pytest.mark.full
def test_status_shows_a_failure_after_a_pass(repository):
    assert repository.full("first") == (0, "ab")
    repository.write("product.py", "")
    fix = repository.commit()
    repository.fail_once()
    passed = f"passed at {repository.first_commit}"

    assert repository.status("first") == (
        f"first the run at {fix} failed {passed}; changed since: product.py"
    )

    (repository.folder / "product.py").unlink()
    assert repository.status("first") == f"first {passed}; nothing has changed since"


@pytest.mark.full
@pytest.mark.parametrize("page", ["examples/README.md", "docs/images/shop.webp"])
@pytest.mark.parametrize("context", ["", "def test_page(): "], ids=["import", "test"])
def test_reading_undeclared_prose_fails(repository, page, context):
    repository.write(page, "")
    repository.write("tests/first/test_page.py", f"{context}open({page!r}).close()")

    assert repository.full("first")[0] == 1
    assert f"reads {page}, which the part first does not declare" in repository.output


@pytest.mark.full
def test_prose_is_checked_for_the_running_part_or_else_for_the_modules_own(repository):
    repository.write("README.md", "")
    for part in ("first", "second"):
        reader = f"def test_{part}_page(): open('README.md').close()"
        repository.write(f"tests/{part}/test_{part}_page.py", reader)
    command = (".venv/bin/python", "-m", "pytest", "-k", "page")
    repository.write(".ci/parts.py", f"PARTS['all'] = Part(command={command})")

    done = subprocess.run(
        command, cwd=repository.folder, capture_output=True, text=True, check=False
    )
    assert "FAILED tests/first/test_first_page.py" in done.stdout
    assert "1 failed, 1 passed" in done.stdout

    assert repository.full("all") == (1, "")
    assert "2 failed" in repository.output
    assert "which the part all does not declare" in repository.output


@pytest.mark.full
def test_a_failure_does_not_void_other_parts_but_voids_an_earlier_pass(repository):
    assert repository.full("first") == (0, "ab")
    repository.write("b.fails", "")

    assert repository.full("--again") == (1, "abc")
    assert repository.full() == (1, "ab")


@pytest.mark.full
def test_resuming_runs_only_the_failures(repository):
    repository.fail_once()

    assert repository.full("--resume", "first") == (0, "b")
    assert "after resuming" in repository.output


@pytest.mark.full
def test_resuming_repeats_a_changed_test_module(repository):
    repository.fail_once()
    repository.write("tests/first/test_a.py", "# A comment.")

    assert repository.full("--resume", "first") == (0, "ab")


@pytest.mark.full
def test_resuming_on_other_code_repeats_every_test(repository):
    repository.fail_once()
    repository.write("product.py", "")

    assert repository.full("--resume", "first") == (0, "ab")
    assert "after resuming" not in repository.output


@pytest.mark.full
def test_a_run_during_which_a_file_changed_is_no_pass(repository):
    repository.write("tests/second/test_c.py", "open('product.py', 'w').close()")

    assert repository.full("second") == (1, "c")
    assert "does not count: product.py changed midway" in repository.output

    (repository.folder / "product.py").unlink()
    assert repository.full("--resume", "second") == (1, "c")


@pytest.mark.full
def test_a_skipped_test_is_not_remembered_as_passed(repository):
    skip = "import pytest\ndef test_skipped(): pytest.skip('no server')"
    repository.write("tests/second/test_c.py", skip)

    assert repository.full("second") == (1, "c")
    assert repository.full("--resume", "second") == (1, "")
    assert "1 skipped, 1 deselected" in repository.output


@pytest.mark.full
@pytest.mark.parametrize(("culprit", "repeated"), [("teardown", "de"), ("e", "e")])
def test_tests_are_repeated_if_their_shared_fixture_failed(
    repository, culprit, repeated
):
    tests = LOGGED_TEST.format(name="d") + LOGGED_TEST.format(name="e")
    repository.write("tests/second/test_shared.py", SHARED_FIXTURE + tests)
    failure = repository.write(f"{culprit}.fails", "")
    assert repository.full("second") == (1, "cde")
    failure.unlink()

    assert repository.full("--resume", "second") == (0, repeated)


@pytest.mark.full
def test_a_failed_teardown_of_one_test_repeats_only_that_test(repository):
    tests = "".join(LOGGED_TEST.format(name=name) for name in "defghijkl")
    source = SHARED_FIXTURE + OWN_FIXTURE + tests
    repository.write("tests/second/test_shared.py", source)
    failure = repository.write("test_d.fails", "")
    assert repository.full("second") == (1, "cdefghijkl")
    failure.unlink()

    assert repository.full("--resume", "second") == (0, "d")


@pytest.mark.full
def test_a_pass_expires(repository):
    assert repository.full("script") == (0, "")
    (record,) = repository.folder.glob("cache/**/*.json")
    record.write_text(json.dumps(json.loads(record.read_text()) | {"started_at": 0}))

    assert repository.full("--status", "script") == (1, "")
    assert "the pass expired" in repository.output
