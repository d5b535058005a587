"""The parts of the full tier, and what ``.ci/full`` remembers of their runs."""

import os
import runpy
import shutil
import subprocess
import sys

import pytest

from tests.repository import TOP

PARTS = runpy.run_path(str(TOP / ".ci/parts.py"))["PARTS"]

SMALL_PARTS = """
PARTS = {
    "first": Part(("tests/first/*",), unread=TEST_MODULES + PROSE),
    "second": Part(("tests/second/*",)),
    "script": Part(command=("true",), valid_days=1),
}
"""

LOGGED_TEST = """
def test_{name}():
    with open("runs.log", "a") as log:
        print("{name}", file=log)
    assert not os.path.exists("{name}.fails")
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


class Repository:
    """A small repository with the real ``.ci/full``, and the tests a, b and c."""

    def __init__(self, folder):
        self.folder = folder
        self.write(".ci/parts.py", (TOP / ".ci/parts.py").read_text() + SMALL_PARTS)
        shutil.copy(TOP / ".ci/full", folder / ".ci")
        self.write(".ci/install", "#!/bin/sh\n").chmod(0o755)
        python = f'#!/bin/sh\nPYTHONPATH="{TOP}" exec "{sys.executable}" "$@" -n0\n'
        self.write(".venv/bin/python", python).chmod(0o755)
        plugins = "-p tests.passed_tests -p tests.strict_warnings -p tests.tiers"
        options = f"--disable-plugin-autoload -p xdist {plugins}"
        self.write("pytest.ini", f"[pytest]\naddopts = {options}\n")
        self.write(".gitignore", "cache\n__pycache__\n*.log\n*.fails\n")
        for path in ("first/test_a", "first/test_b", "second/test_c"):
            self.write(
                f"tests/{path}.py", "import os" + LOGGED_TEST.format(name=path[-1])
            )
        subprocess.run(["git", "init", "-q"], cwd=folder, check=True)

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
    assert (
        "second      missing: it passed before README.md changed" in repository.output
    )
    assert repository.full() == (0, "c")

    repository.write("tests/first/test_a.py", "# A comment.")
    assert repository.full() == (0, "ab")
    repository.write("product.py", "")
    assert repository.full() == (0, "abc")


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
def test_resuming_on_other_code_is_no_pass(repository):
    repository.fail_once()
    repository.write("product.py", "")

    assert repository.full("--resume", "first") == (1, "b")
    assert "missing: product.py changed midway" in repository.output
    assert repository.full("--resume", "first") == (0, "ab")


@pytest.mark.full
def test_a_run_during_which_a_file_changed_is_no_pass(repository):
    repository.write("tests/second/test_c.py", "open('product.py', 'w').close()")

    assert repository.full("second") == (1, "c")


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
def test_a_pass_expires(repository):
    assert repository.full("script") == (0, "")
    (record,) = repository.folder.glob("cache/**/pass-*")
    os.utime(record, (0, 0))

    assert repository.full("--status", "script") == (1, "")
