"""The options that select tiers, list slow tests and forbid skips."""

import re
import subprocess
import sys

import pytest

from tests.repository import TOP

pytestmark = pytest.mark.full

SKIPPED_TEST = "import pytest\ndef test_it(): pytest.skip('no validator')"
SKIPPED_MODULE = "import pytest\npytest.skip('no server', allow_module_level=True)"


def run_pytest(folder, options):
    plugins = "--disable-plugin-autoload -p xdist -p tests.tiers"
    return subprocess.run(
        [sys.executable, "-m", "pytest", folder, *f"{plugins} {options}".split()],
        cwd=TOP,
        capture_output=True,
        text=True,
        check=False,
    )


@pytest.mark.parametrize(
    ("source", "options", "status"),
    [
        ("", "--no-skips", 0),
        (SKIPPED_TEST, "", 0),
        (SKIPPED_TEST, "--no-skips", 1),
        (SKIPPED_MODULE, "--no-skips -n 1", 1),
    ],
    ids=["no skip", "allowed", "test", "module in a worker"],
)
def test_exit_status(tmp_path, source, options, status):
    (tmp_path / "test_passes.py").write_text("def test_it(): pass")
    (tmp_path / "test_other.py").write_text(source)

    done = run_pytest(tmp_path, options)

    assert done.returncode == status, done.stdout
    assert ("--no-skips forbids" in done.stdout) == bool(status)


MARKED_TESTS = """
import pytest
def test_quick(): pass
@pytest.mark.standard
def test_standard(): pass
"""
FULL_MODULE = "import pytest\npytestmark = pytest.mark.full\nraise ImportError\n"


@pytest.mark.parametrize(
    ("options", "ran"),
    [
        ("--tier quick", ["quick"]),
        ("--tier standard", ["quick", "standard"]),
        ("--tier standard --without-quick", ["standard"]),
    ],
)
def test_tier_selects_tests_and_imports_no_other_module(tmp_path, options, ran):
    (tmp_path / "test_marked.py").write_text(MARKED_TESTS)
    (tmp_path / "test_full.py").write_text(FULL_MODULE)

    done = run_pytest(tmp_path, f"-v {options}")

    assert done.returncode == 0, done.stdout
    assert re.findall(r"::test_(\w+) PASSED", done.stdout) == ran


def test_marker_that_the_text_does_not_show_is_refused(tmp_path):
    hidden = "import pytest\n@getattr(pytest.mark, 'standard')\ndef test_it(): pass"
    (tmp_path / "test_hidden.py").write_text(hidden)

    assert "must name pytest.mark.standard" in run_pytest(tmp_path, "").stderr


def test_slow_test_is_listed_and_passes(tmp_path):
    (tmp_path / "test_marked.py").write_text(MARKED_TESTS)
    limits = "from tests import tiers\ntiers.SECONDS_MAX.update(quick=-1)"
    (tmp_path / "conftest.py").write_text(limits)

    done = run_pytest(tmp_path, "--list-slow -n 1")

    assert done.returncode == 0, done.stdout
    assert re.findall(r" s (\w+) \S*::(\w+)", done.stdout) == [("quick", "test_quick")]
    assert re.search(r"(?m)slowest modules.*\n +\d+\.\d s \S+\.py$", done.stdout)
