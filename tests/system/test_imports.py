"""A process imports only what its role needs, since imports dominate start-up time."""

import re
from pathlib import Path

import pytest
from twisted.trial.unittest import SynchronousTestCase

from tests.benchmark import layouts
from tests.system.clusters import temporary_cluster

pytestmark = pytest.mark.usefixtures("cold_starts")

OWN = {
    "lb0": {
        "cartnet.shop.assembly.directory_handlers",
        "cartnet.shop.assembly.router",
    },
    "s1r0": {"cartnet.shop.assembly.shard_handlers"},
    "it0": {"cartnet.shop.assembly.inventory_handlers"},
}

OPTIONAL_MODULES = {
    "autobahn",
    "cartnet.ops.admin",
    "cartnet.ops.backups.archive",
    "cartnet.ops.backups.offsite",
    "cartnet.ops.backups.schedule",
    "cartnet.web",
    "cartnet.shop.notifications.delivery",
    "cartnet.postgres.gateway",
    "cartnet.postgres",
    "cartnet.importer",
    "cartnet.verification.simulator",
    "cartnet.tools",
    "cartnet.replication.rpc.tls.cluster",
    "klein",
    "markdown_it",
    "smtplib",
    "twisted.web",
}
"""The modules that a replica must not import unless it is configured to use them."""

HEAVY_MODULES = {
    "PIL",
    "babel.messages",
    "bs4",
    "cartnet.importer.importer",
    "cartnet.importer.products.reader",
    "cartnet.web.site.openapi",
    "chardet",
    "fontTools",
    "fpdf",
    "markdown_it",
    "markdownify",
    "psycopg",
    "python_calamine",
    "Stemmer",
}
"""The modules that a whole shop imports only on first use, to save memory."""


class ImportTests(SynchronousTestCase):
    def test_replica_imports_only_its_own_role(self) -> None:
        """A replica imports the list of features, but nothing heavy of other roles."""
        watched = OPTIONAL_MODULES.union(*OWN.values())
        with temporary_cluster(
            Path(self.mktemp()), {"lb": 1, "s1": 1, "it": 1}
        ) as cluster:
            # The first run of twistd imports all plugins to build its cache.
            cluster.start_all()
            cluster.stop()
            cluster.environment["PYTHONPROFILEIMPORTTIME"] = "1"
            cluster.start_each()
            cluster.stop()
            found = {}
            for name in OWN:
                stderr_file = cluster.folder / f"{name}.err"
                lines = re.compile(r"(?m)^import time:.*\| +(.+)\n")
                found[name] = watched.intersection(
                    lines.findall(stderr_file.read_text())
                )
                stderr_file.write_text(lines.sub("", stderr_file.read_text()))

        self.assertEqual(found, OWN)

    def test_started_shop_has_imported_no_heavy_module(self) -> None:
        with layouts.configured(layouts.ONE_SERVER) as cluster:
            cluster.environment["PYTHONPROFILEIMPORTTIME"] = "1"
            cluster.start("all", "--role", "all")
            layouts.wait_until_ready(cluster)
            report = (cluster.folder / "all.err").read_text()

        imported = set(re.findall(r"(?m)^import time:.*\| +(.+)$", report))
        self.assertIn("cartnet.web.site.app", imported)
        self.assertEqual(imported & HEAVY_MODULES, set())
