"""``--no-skips`` fails a run in which any test was skipped."""

import subprocess
import sys
from pathlib import Path

import pytest

pytestmark = pytest.mark.full

TOP = Path(__file__).resolve().parent.parent

SKIPPED_TEST = "import pytest\ndef test_it(): pytest.skip('no validator')"
SKIPPED_MODULE = "import pytest\npytest.skip('no server', allow_module_level=True)"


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
    plugins = "--disable-plugin-autoload -p xdist -p tests.tiers"

    done = subprocess.run(
        [sys.executable, "-m", "pytest", tmp_path, *f"{plugins} {options}".split()],
        cwd=TOP,
        capture_output=True,
        text=True,
        check=False,
    )

    assert done.returncode == status, done.stdout
    assert ("--no-skips forbids" in done.stdout) == bool(status)
