"""A command from a fork server behaves like one in a new interpreter."""

import os
import subprocess
import sys
import sysconfig
from pathlib import Path

import pytest

from tests.system import forks
from tests.system.clusters import temporary_cluster

CARTNET = [sys.executable, str(Path(sysconfig.get_path("scripts")) / "cartnet")]


@pytest.mark.parametrize("argument", ["--version", "--wrong", "check"])
def test_output_and_status_are_those_of_a_cold_start(tmp_path, argument):
    command = [*CARTNET, argument]
    cold = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True)

    forked = forks.run(command, tmp_path, dict(os.environ))

    assert vars(forked) == vars(cold)


@pytest.mark.parametrize(
    ("environment", "wrapper", "kind"),
    [
        pytest.param({}, [], forks.ForkedProcess, marks=pytest.mark.standard),
        ({"LC_ALL": "POSIX"}, [], subprocess.Popen),
        ({}, ["env"], subprocess.Popen),
    ],
)
def test_only_plain_starts_are_forked(tmp_path, environment, wrapper, kind):
    with temporary_cluster(tmp_path / "shop", {"lb": 1, "s1": 1, "it": 1}) as cluster:
        cluster.environment = environment
        process = cluster.start("all", wrapper=wrapper)
        cluster.wait_for_output("all", "serving")

        assert isinstance(process, kind)
        with pytest.raises(subprocess.TimeoutExpired):
            process.wait(0)
        cluster.stop()
