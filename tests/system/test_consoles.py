"""A console in its own process, and the commands that connect to it."""

import json
import re
import urllib.request
from pathlib import Path
from typing import Any
from urllib.error import HTTPError

from twisted.trial.unittest import SynchronousTestCase

from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.conditions import CONDITION_SECONDS_MAX, eventually

CATALOGUE = "id,name,price,stock\nmug,Mug,4.50,7\nteapot,Teapot,23.00,2\n"


class StandaloneConsoleTests(SynchronousTestCase):
    """``--role console``, with the replicas in another process."""

    def test_commands_work_through_console(self) -> None:
        """``ctl`` and ``import-catalog`` work through a console's URL."""
        with temporary_cluster(Path(self.mktemp()), console=True) as cluster:
            cluster.start("cluster", "--role", "all", "--console", "none")
            cluster.start("console", "--role", "console")
            cluster.wait_until_serving()
            cluster.wait_for_output("console", "serving after")
            cluster.operator_password()

            # Any replica may win the first election, and lead until it hands over.
            cluster.wait_until_leads("s2r0")
            leading = re.compile(r"s1r0 +\S+ +alive +leader +term=\d+ commit=\d+")
            listed = eventually(
                lambda: leading.search(self.tool(cluster, "list")), "s1r0 leads"
            ).string
            self.assertEqual(len(listed.splitlines()), len(cluster.addresses))
            self.assertEqual(self.tool(cluster, "kill", "s1r0"), "killed s1r0\n")
            cluster.wait_for_leader("s1", other_than="s1r0")
            self.assertEqual(self.tool(cluster, "start", "s1r0"), "started s1r0\n")
            cluster.wait_until_caught_up("s1")
            transferred = self.tool(cluster, "transfer", "s2", "s2r1")
            self.assertEqual(transferred, "transferred s2 to s2r1\n")
            self.assertEqual(self.tool(cluster, "stock", "A", "55"), "A  55\n")
            as_json = self.tool(cluster, "json", "stock", "A")
            self.assertEqual(json.loads(as_json), {"ok": {"A": 55}})

            (cluster.folder / "more.csv").write_text(CATALOGUE)
            imported = self.run_tool(cluster, "import-catalog", "more.csv")
            self.assertRegex(imported.stdout, r"\Aimported 2 items from more.csv;")
            self.assertEqual(self.tool(cluster, "stock", "mug"), "mug  7\n")
            reset = self.tool(cluster, "reset-inventory")
            self.assertEqual(reset, "A  100\nB  100\nC  100\n")

            for words, message in (
                (("kill", "s9r9"), "error: no replica is called s9r9\n"),
                (("start", "s1r0"), "error: s1r0 is already running\n"),
                (("exit",), "error: exit is only available on the admin port\n"),
            ):
                run = self.run_tool(cluster, "ctl", *words)
                self.assertEqual(
                    (run.stdout, run.stderr, run.returncode), ("", message, 1)
                )
            (cluster.folder / "wrong").write_text("not the password")
            wrong = self.run_tool(
                cluster, "ctl", "--password-file", "wrong", "list", status=1
            )
            self.assertRegex(wrong.stderr, r"\Acartnet: http://\S+: .*password.*\n\Z")
            cluster.stop()
            unreachable = self.run_tool(cluster, "ctl", "list", status=1)
            self.assertRegex(
                unreachable.stderr,
                r"\Acartnet: no answer from the console at http://\S+: .*refused.*;"
                r" is it running\?\n\Z",
            )

    def test_console_needs_no_data_folder(self) -> None:
        """A console starts even if the data folder is inaccessible."""
        with temporary_cluster(Path(self.mktemp()), console=True) as cluster:
            cluster.start("cluster", "--role", "all", "--console", "none")
            cluster.start("console", "--role", "console", "--data", "x" * 300)
            cluster.wait_for_output("console", "serving after")
            cluster.stop()

    def test_outlives_the_cluster(self) -> None:
        """A console reports not ready while the cluster is down, and then recovers."""
        with temporary_cluster(Path(self.mktemp()), console=True) as cluster:
            cluster.start("console", "--role", "console")
            cluster.start("cluster", "--role", "all", "--console", "none")
            eventually(lambda: self.ready(cluster), "the console is ready")
            cluster.kill("cluster")
            eventually(lambda: not self.ready(cluster), "the console is not ready")
            cluster.start("cluster", "--role", "all", "--console", "none")
            eventually(lambda: self.ready(cluster), "the console is ready again")
            cluster.stop()

    def ready(self, cluster: ProcessCluster) -> bool:
        url = f"http://127.0.0.1:{cluster.console_port}/readyz"
        try:
            with urllib.request.urlopen(url, timeout=CONDITION_SECONDS_MAX) as response:
                return bool(json.load(response) == {"status": "ready"})
        except HTTPError as error:
            error.close()
            return False
        except OSError:
            return False

    def tool(self, cluster: ProcessCluster, *words: str) -> str:
        run = self.run_tool(cluster, "ctl", *words, status=0)
        self.assertEqual(run.stderr, "")
        return str(run.stdout)

    def run_tool(
        self, cluster: ProcessCluster, tool: str, *words: str, status: int | None = None
    ) -> Any:
        url = f"http://127.0.0.1:{cluster.console_port}"
        run = cluster.tool(tool, "--url", url, *words)
        if status is not None:
            self.assertEqual(run.returncode, status, run.stderr)
        return run
