"""Prometheus' own tool accepts the shipped rules, and they fire as documented."""

import subprocess
from pathlib import Path

import pytest

HERE = Path(__file__).parent
RULES = HERE.parents[2] / "deploy" / "prometheus-rules.yml"


@pytest.mark.full
@pytest.mark.parametrize(
    ("command", "file"),
    [("check", RULES), ("test", HERE / "prometheus-rules.test.yml")],
)
def test_promtool(command, file):
    done = subprocess.run(
        ["promtool", command, "rules", file],
        capture_output=True,
        text=True,
        check=False,
    )

    assert done.returncode == 0, done.stdout + done.stderr
    assert "SUCCESS" in done.stdout
