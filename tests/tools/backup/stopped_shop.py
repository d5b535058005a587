"""A shop's files at the newest format, on which tests run the real commands."""

import argparse
import io
from contextlib import redirect_stdout
from dataclasses import replace
from pathlib import Path

from cartnet.base import versions
from cartnet.config.configuration import Configuration
from cartnet.replication.cluster.topology import Topology, group_of_addresses
from cartnet.tools.commands import backup, restore
from tests.system.clusters import free_ports
from tests.verification.offline.cluster_files import ClusterFiles, topology


def _on_free_ports() -> Topology:
    """Return the usual groups on unused ports, because a restore probes them."""
    groups = [
        group_of_addresses(
            each.name, each.kind, tuple(f"127.0.0.1:{port}" for port in free_ports(3))
        )
        for each in topology().groups
    ]
    return Topology("demo", tuple(groups))


class StoppedShop:
    """The shop of :class:`ClusterFiles`. Its backups are in the folder ``backups``."""

    def __init__(self, folder: Path) -> None:
        self.data, self.backups = folder / "data", folder / "backups"
        self.data.mkdir(parents=True)
        self.backups.mkdir()
        self.configuration = Configuration(
            _on_free_ports(), data=self.data, logs=folder / "logs"
        )
        self.files = ClusterFiles(self.data)
        self._is_open = True
        for group in self.files.groups.values():
            group.append(b'{"upgrade":%d}' % versions.NEWEST)

    def close(self) -> None:
        if self._is_open:
            self._is_open = False
            self.files.close()

    def back_up(self, name: str, *options: str) -> Path:
        self._run(backup, self.data, "backup", self.backups / name, *options)
        return self.backups / name

    def replace(self, source: Path, *options: str) -> str:
        """Stop the shop, run ``cartnet restore --replace``, and return its output."""
        self.close()
        return self.restore(source, self.data, "--replace", *options)

    def restore(self, source: Path, data: Path, *options: str) -> str:
        return self._run(restore, data, "restore", source, *options)

    def _run(self, command, data: Path, *arguments: object) -> str:
        parser = argparse.ArgumentParser()
        command.add_parser(parser.add_subparsers())
        parsed = parser.parse_args([*map(str, arguments), "--data", str(data)])
        with redirect_stdout(io.StringIO()) as output:
            assert command.run(parsed, replace(self.configuration, data=data)) == 0
        return output.getvalue()
