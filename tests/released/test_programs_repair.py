"""The repair script in the latest release's manual works.

The script imports cartnet, and operators may have kept a copy of it.
"""

import re
import subprocess
import sys
import textwrap
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from tests.released import LATEST, source
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually

INVENTORY_OF_THREE = {"lb": 1, "s1": 1, "it": 3}


class RepairTests(SynchronousTestCase):
    """Runs the script for a stopped group on today's files."""

    def test_most_are_lost(self) -> None:
        """A group that lost two of three files serves the third one's data again."""
        with temporary_cluster(Path(self.mktemp()), INVENTORY_OF_THREE) as cluster:
            cluster.start_all()
            cluster.wait_until_leads("it0")
            cluster.admin_command("stock A 42")
            cluster.wait_until_caught_up("it")
            for name in ("it1", "it2"):
                cluster.admin_command(f"kill {name}")
                for path in (cluster.folder / "db").glob(f"{name}.db*"):
                    path.unlink()
            for name in ("it1", "it2"):
                cluster.admin_command(f"start {name}")
            eventually(
                lambda: cluster.admin_command("list").count("stopped") == 3,
                "it has stopped",
            )
            cluster.stop()

            manual = (source(LATEST) / "docs/operator/repair.md").read_text("utf-8")
            (script,) = re.findall(r"(?ms)^ +```python\n(.*?)^ +```$", manual)
            (cluster.folder / "repair.py").write_text(textwrap.dedent(script), "utf-8")
            repair = [sys.executable, "repair.py", "db/it0.db", "db/it1.db"]
            subprocess.run(repair, cwd=cluster.folder, check=True)

            cluster.start_all()
            eventually(
                lambda: "learner" not in cluster.admin_command("list"), "all count"
            )
            cluster.wait_until_caught_up("it")
            self.assertRegex(cluster.admin_command("stock"), r"(?m)^A +42$")
            cluster.stop()
            checked = cluster.tool("check")
            self.assertEqual(checked.returncode, 0, checked.stdout)
