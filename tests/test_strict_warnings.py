"""A warning fails the tests only under ``--strict-warnings``."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

pytestmark = pytest.mark.full

TOP = Path(__file__).resolve().parent.parent

WARN = "import warnings; warnings.warn('a default will change', FutureWarning)"

TESTS = f"""
import subprocess, sys, warnings
from twisted.trial.unittest import SynchronousTestCase

def test_function():
    {WARN}

class TrialTests(SynchronousTestCase):
    def test_method(self):
        {WARN}

def test_subprocess():
    done = subprocess.run([sys.executable, "-c", {WARN!r}], capture_output=True)
    assert done.stderr == b""

def test_exception():
    warnings.warn("twisted.web.resource._UnsafeErrorPage is old", DeprecationWarning)
"""


def run_pytest(folder: Path, options: str) -> subprocess.CompletedProcess[str]:
    """Run the tests in a folder, with this project's configuration and the plugin."""
    shutil.copy(TOP / "pyproject.toml", folder)
    plugins = "--disable-plugin-autoload -p xdist -p tests.strict_warnings"
    return subprocess.run(
        [sys.executable, "-m", "pytest", folder, *f"{plugins} {options}".split()],
        cwd=TOP,
        env={key: os.environ[key] for key in os.environ if key != "PYTHONWARNINGS"},
        capture_output=True,
        text=True,
        check=False,
    )


@pytest.mark.parametrize("options", ["", "-n 1"], ids=["alone", "in a worker"])
def test_warnings_are_only_listed_by_default(tmp_path, options):
    (tmp_path / "test_warns.py").write_text(TESTS)

    done = run_pytest(tmp_path, options)

    assert done.returncode == 0, done.stdout + done.stderr
    assert "4 passed, 2 warnings" in done.stdout
    assert "FutureWarning: a default will change" in done.stdout


@pytest.mark.parametrize("options", ["", "-n 1"], ids=["alone", "in a worker"])
def test_strict_warnings_fail_all_but_the_exceptions(tmp_path, options):
    (tmp_path / "test_warns.py").write_text(TESTS)

    done = run_pytest(tmp_path, f"--strict-warnings -rp {options}")

    assert done.returncode == 1, done.stdout + done.stderr
    assert "3 failed, 1 passed" in done.stdout
    assert "test_warns.py::test_exception\n" in done.stdout.partition("PASSED")[2]


@pytest.mark.parametrize(("options", "fails"), [("", 0), ("--strict-warnings", 1)])
def test_warning_while_conftest_is_imported(tmp_path, options, fails):
    (tmp_path / "conftest.py").write_text(WARN)
    (tmp_path / "test_passes.py").write_text("def test_it(): pass")

    done = run_pytest(tmp_path, options)

    assert "1 passed, 1 warning" in done.stdout
    assert bool(done.returncode) == fails, done.stdout + done.stderr
