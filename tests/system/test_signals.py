"""Signals that reopen the logs and reload the configuration."""

import os
import re
import signal
import sys
from pathlib import Path

import pytest
from twisted.trial.unittest import SynchronousTestCase

from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.conditions import CONDITION_SECONDS_MAX, eventually

pytestmark = pytest.mark.usefixtures("cold_starts")

ONE_EACH = {"lb": 1, "s1": 1, "it": 1}


IN_TERMINAL = """
import fcntl, os, sys, termios
os.setsid()
terminal = os.open(sys.argv[1], os.O_RDWR)
fcntl.ioctl(terminal, termios.TIOCSCTTY, 0)
os.dup2(terminal, 0)
os.execvp(sys.argv[2], sys.argv[2:])
"""
"""A wrapper that runs a command in the terminal named by its first argument."""


class SignalTests(SynchronousTestCase):
    """The signals that logrotate and ``systemctl reload`` send."""

    def test_one_process(self) -> None:
        """SIGUSR1 reopens the logs, and SIGHUP reloads only a valid configuration."""
        with temporary_cluster(Path(self.mktemp()), ONE_EACH) as cluster:
            cluster.start_all()
            log = cluster.folder / "logs" / "cartnet.log"
            self.assertIn("switched off", cluster.admin_command("pause s1r0"))

            log.rename(log.with_name("cartnet.log.old"))
            self.signal(cluster, signal.SIGUSR1)
            eventually(log.exists, "the log is begun anew")
            cluster.configure(extra="chaos = yes\npassword = open sesame\n")
            self.signal(cluster, signal.SIGHUP)
            self.wait_until_logged(log, r" info +cartnet cartnet\.ini was reloaded")

            with cluster.admin() as line:
                self.assertIn("password required", line.run("list"))
                self.assertEqual(line.run("password open sesame"), "ok\n")
                self.assertEqual(line.run("pause s1r0"), "paused s1r0\n")
                self.assertEqual(line.run("resume s1r0"), "resumed s1r0\n")
                cluster.configure(extra="chaos = perhaps\n")
                self.signal(cluster, signal.SIGHUP)
                wrong = r" error +cartnet cartnet\.ini: \[admin\] chaos = 'perhaps'"
                self.wait_until_logged(log, wrong)
                self.assertEqual(line.run("pause s1r0"), "paused s1r0\n")
            cluster.stop()

    def wait_until_logged(self, log: Path, pattern: str) -> None:
        eventually(lambda: re.search(pattern, log.read_text()), pattern)

    def signal(self, cluster: ProcessCluster, number: signal.Signals) -> None:
        cluster.processes["all"].send_signal(number)

    def test_reload_reaches_children(self) -> None:
        """A supervisor passes the reload on to its children without restarting them."""
        with temporary_cluster(Path(self.mktemp()), ONE_EACH) as cluster:
            cluster.start_all("--processes")
            pids = [cluster.pid(name) for name in cluster.addresses]
            cluster.configure(extra="chaos = yes\n")

            self.signal(cluster, signal.SIGUSR1)
            self.signal(cluster, signal.SIGHUP)

            paused = "paused s1r0\n"
            eventually(
                lambda: cluster.admin_command("pause s1r0") == paused, "s1r0 is paused"
            )
            self.assertEqual([cluster.pid(name) for name in cluster.addresses], pids)
            cluster.stop()

    def test_closed_terminal(self) -> None:
        """Closing the controlling terminal shuts the cluster down cleanly."""
        with temporary_cluster(Path(self.mktemp()), ONE_EACH) as cluster:
            master, terminal = os.openpty()
            wrapper = [sys.executable, "-c", IN_TERMINAL, os.ttyname(terminal)]
            process = cluster.start("all", "--role", "all", wrapper=wrapper)
            os.close(terminal)
            cluster.wait_for_output("all", "serving after")

            os.close(master)

            self.assertEqual(process.wait(CONDITION_SECONDS_MAX), 0)
            del cluster.processes["all"]
            self.assertTrue(cluster.out("all").endswith("stopped; data is in db/\n"))
