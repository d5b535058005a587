"""Checks the data of a shop that has lost a group."""

from __future__ import annotations

from tests.system.clusters import ProcessCluster


def expect_data(cluster: ProcessCluster) -> None:
    ini = cluster.folder / "cartnet.ini"
    ini.write_text(ini.read_text().replace("[cluster]", "[cluster]\nexpect_data = yes"))
