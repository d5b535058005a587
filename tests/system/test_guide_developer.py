"""Applies the feature in ``docs/guide-developer.md`` to a source copy, and runs it."""

from __future__ import annotations

import json
import re
import shutil
import subprocess
from pathlib import Path

import pytest

from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.probes import request

ROOT = Path(__file__).parents[2]
PAGE = (ROOT / "docs/guide-developer.md").read_text("utf-8")
PATCH = "".join(re.findall(r"(?ms)^```diff\n(.*?)^```$", PAGE))


@pytest.fixture
def patched(tmp_path: Path) -> Path:
    copy = tmp_path / "source"
    skipped = shutil.ignore_patterns("__pycache__")
    shutil.copytree(ROOT / "cartnet", copy / "cartnet", ignore=skipped)
    shutil.copy(ROOT / "pyproject.toml", copy)
    for name in ("web_console", "cartnet.ini"):
        (copy / name).symlink_to(ROOT / name)
    subprocess.run(["git", "apply"], input=PATCH, text=True, cwd=copy, check=True)
    return copy


@pytest.mark.standard
def test_patch_applies_and_changes_three_other_python_files(patched):
    changed = re.findall(r"(?m)^\+\+\+ b/(.*\.py)$", PATCH)
    others = [name for name in changed if not name.startswith("cartnet/shop/notices/")]
    assert len(others) <= 3
    assert (patched / "cartnet/shop/notices/calls.py").is_file()


def test_example_runs(patched, tmp_path):
    """The notices and the setting work over HTTP, and survive a restart."""
    groups = {"lb": 1, "s1": 1, "it": 1}
    with temporary_cluster(tmp_path / "cluster", groups, console=True) as cluster:
        cluster.environment["PYTHONPATH"] = str(patched)

        def send(path, body=None, session="", method=None):
            status, text = request(cluster, f"/api/v1{path}", body, session, method)
            return json.loads(text) if status == 200 else status

        cluster.start_all()
        cluster.wait_until_upgraded()
        eventually(lambda: send("/notices") == {"notices": []}, "an empty list")
        login = {"username": "operator", "password": cluster.operator_password()}
        operator = send("/session", login)["session"]
        assert send("/notices", {"text": "Free!"}) == 401
        assert send("/notices", {"text": "x", "by": "ann"}, operator) == 400
        for text in "abcd":
            assert send("/notices", {"text": text}, operator) == 204
        assert send("/notices") == {"notices": ["d", "c", "b"]}

        change = {"expected_version": 0, "notices_shown": 1}
        assert send("/settings", change, operator, "PATCH")["notices_shown"] == 1
        cluster.stop()
        cluster.start_all()
        eventually(lambda: send("/notices") == {"notices": ["d"]}, "one notice")
        assert "post_notice" in (cluster.folder / "logs/audit.log").read_text("utf-8")
        cluster.stop()
