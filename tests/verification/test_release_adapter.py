"""Tests that the simulator's checks really inspect the replicas of an old release."""

from dataclasses import replace
from importlib import import_module
from pathlib import Path

import pytest

from cartnet.base import versions
from cartnet.tools.main import main
from cartnet.verification.simulator.release import (
    UnsupportedRelease,
    load,
    register_package,
)
from cartnet.verification.simulator.run import Simulation
from tests.released import LATEST, source
from tests.simulator.profiles import DEFAULTS

CHECKS = {
    "R1 S2 one leader per term",
    "R3 S1 a follower keeps the entries that it acknowledged",
    "R7 S2 a vote is on disk before it is sent",
    "R12 a read sees every entry applied before it began",
    "S1 R9 a majority of admitted files has synced each committed entry",
    "S4 an old release never commits an upgrade that it does not support",
}
"""A sample of checks that read Raft's state, wrap a replica's methods or read files."""


@pytest.mark.full
def test_checks_run_on_a_cluster_of_only_old_replicas() -> None:
    simulation = Simulation(1, replace(DEFAULTS, former=source(LATEST)))
    cluster = simulation.cluster
    cluster.old_hosts.update(cluster.topology.names)

    cluster.start()
    cluster.run_until_serving()
    simulation.workload.start()
    cluster.run_for(2)
    simulation.workload.check()

    assert CHECKS - simulation.tally.checks.keys() == set()
    assert cluster.is_fully_joined("s1")


def test_unknown_source_layout_is_rejected(tmp_path: Path) -> None:
    with pytest.raises(UnsupportedRelease, match="cannot simulate an upgrade"):
        load(tmp_path)


@pytest.mark.parametrize("version", [versions.OLDEST_SERVED - 1, versions.NEWEST])
def test_only_the_previous_release_is_accepted(
    version: int, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """The command refuses even a seed that draws no upgrade."""
    base = tmp_path / "cartnet" / "base"
    base.mkdir(parents=True)
    for package in (base, base.parent):
        (package / "__init__.py").touch()
    (base / "versions.py").write_text(f"NEWEST = {version}\n")

    status = main(["simulate", "--seed", "1", "--upgrade-from", str(tmp_path)])

    assert status == 2
    assert f"Use the source of cartnet {LATEST}." in capsys.readouterr().err


def test_lazy_imports_of_a_release_stay_in_that_release(tmp_path: Path) -> None:
    files = {
        "__init__.py": "",
        "base/__init__.py": "",
        "base/versions.py": "NEWEST = 'theirs'",
        "user.py": (
            "lazy from cartnet.base import versions\n"
            "lazy from cartnet.base.versions import NEWEST\n"
        ),
    }
    (tmp_path / "cartnet" / "base").mkdir(parents=True)
    for name, text in files.items():
        (tmp_path / "cartnet" / name).write_text(text)

    user = import_module(f"{register_package(tmp_path)}.user")

    assert (user.NEWEST, user.versions.NEWEST) == ("theirs", "theirs")
