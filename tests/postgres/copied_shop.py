"""A test shop that is copied from replica files into a database, and back."""

import os
import re
from collections.abc import Callable
from contextlib import closing
from dataclasses import replace
from pathlib import Path
from typing import Any

import psycopg

from cartnet.config.configuration import Configuration
from cartnet.replication.cluster.topology import Topology
from cartnet.tools.backup.copy import into_database, into_files
from cartnet.verification.offline import check
from tests.replication.storage.doubles import sqlite
from tests.verification.offline.cluster_files import ClusterFiles, topology

GROUPS = {"lb": 1, "s1": 1, "s2": 1, "it": 1}


def without_advice(report: str) -> str:
    """Return a copy's report without its last line about restarting the source."""
    return re.sub(r"\n.*(source is started|start the source) again.*", "", report)


class CopiedShop:
    """A stopped cluster's files, a database, and a directory to copy back into.

    :ivar on_step: callbacks that run once, when the copy reports the named step.
    """

    def __init__(self, folder: Path, engine: str) -> None:
        self.engine = engine
        self.source = Configuration(topology(), data=folder / "here")
        self.target = Configuration(topology(), data=folder / "back")
        self.source.data.mkdir()
        self.files = ClusterFiles(self.source.data)
        self.on_step: dict[str, Callable[[], object]] = {}

    def copy(self) -> str:
        """Copy the files into the database."""
        copied = into_database(self.source, self.engine, self._progress, os.urandom)
        return without_advice(copied)

    def copy_back(self) -> str:
        """Copy the database into new files, and assert that they pass the check."""
        copied = into_files(self.target, self.engine, self._progress, os.urandom)
        report = check.run(self.target, self._progress)
        assert report.clean, "\n".join(report.lines())
        return without_advice(copied)

    def file(self, replica: str) -> Path:
        return self.source.data / f"{replica}.db"

    def edit(self, group: str, *statements: str) -> None:
        """Run SQL directly on a group's files, bypassing the log."""
        for name in topology().group(group).names:
            with closing(sqlite.connect(self.file(name))) as file:
                for statement in statements:
                    file.execute(statement)
                file.commit()

    def configure(self, cluster: str, *groups: str) -> None:
        """Change the configuration to another cluster name, or to fewer groups."""
        named = tuple(topology().group(name) for name in groups)
        self.source = replace(self.source, topology=Topology(cluster, named))

    def _progress(self, step: str) -> None:
        self.on_step.pop(step, lambda: None)()

    def sql(self, query: str) -> list[tuple[Any, ...]]:
        with psycopg.connect(self.engine, autocommit=True) as connection:
            done = connection.execute(query.encode())
            return done.fetchall() if done.description else []
