"""Starts that must fail with one line on standard error and a non-zero status."""

import contextlib
import shutil
import socket
import subprocess
import sys
import sysconfig
from collections.abc import Iterator
from pathlib import Path

import pytest
from twisted.trial.unittest import SynchronousTestCase

from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.conditions import CONDITION_SECONDS_MAX, eventually

pytestmark = pytest.mark.usefixtures("cold_starts")

ONE_EACH = {"lb": 1, "s1": 1, "it": 1}


@contextlib.contextmanager
def occupied_port(port: int) -> Iterator[None]:
    """Occupy a port with a listener that never responds."""
    with socket.socket() as listener:
        listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        listener.bind(("127.0.0.1", port))
        listener.listen()
        yield


def run_twistd(
    cluster: ProcessCluster, *options: str
) -> subprocess.CompletedProcess[str]:
    """Run ``twistd -n cartnet`` with the default PID file, until it exits."""
    twistd = Path(sysconfig.get_path("scripts")) / "twistd"
    return subprocess.run(
        [sys.executable, twistd, "-n", "cartnet", *options],
        cwd=cluster.folder,
        capture_output=True,
        text=True,
        timeout=CONDITION_SECONDS_MAX,
        check=False,
    )


class BadStartTests(SynchronousTestCase):
    """A failed start names its cause and leaves running processes alone."""

    def assert_start_fails(
        self, cluster: ProcessCluster, *options: str, words: tuple[str, ...]
    ) -> None:
        line = cluster.failed_start(*options)
        for word in words:
            self.assertIn(word, line)

    def test_second_start_in_same_folder_fails(self) -> None:
        """A second start in the same folder fails and leaves the first running."""
        with temporary_cluster(Path(self.mktemp()), ONE_EACH) as cluster:
            cluster.start_all()
            pid = str(cluster.processes["all"].pid)
            self.assert_start_fails(cluster, "--role", "all", words=("in use", pid))
            self.assert_start_fails(
                cluster,
                *("--replica", "s1r0", "--admin", "none"),
                words=("s1r0.db", "in use", pid),
            )
            self.assertEqual(cluster.admin_command("leader s1"), "s1r0\n")
            cluster.stop()

    def test_exited_process_is_reported_at_once(self) -> None:
        """The test helper reports an exited process instead of waiting for it."""
        folder = Path(self.mktemp()).absolute()
        folder.mkdir(parents=True)
        cluster = ProcessCluster(folder, ONE_EACH)
        self.addCleanup(cluster.kill_all)

        with self.assertRaises(AssertionError) as caught:
            cluster.start_all("--replica", "s9r9")

        message = str(caught.exception)
        self.assertIn("all has ended with 1\n", message)
        self.assertIn("all.err: cartnet: ", message)

    def test_occupied_port_is_named(self) -> None:
        """The error names the replica port or admin port that another program holds."""
        with temporary_cluster(Path(self.mktemp()), ONE_EACH) as cluster:
            address = cluster.addresses["s1r0"]
            with occupied_port(int(address.rpartition(":")[2])):
                self.assert_start_fails(
                    cluster, "--role", "all", words=("s1r0", address, "in use")
                )
            admin_port = str(cluster.admin_port)
            with occupied_port(cluster.admin_port):
                for options in (("--role", "all"), ("--replica", "lb0")):
                    self.assert_start_fails(
                        cluster, *options, words=("admin port", admin_port, "--admin")
                    )
            # The failed starts left nothing behind that blocks a valid one.
            cluster.start_all()
            cluster.stop()

    def test_invalid_endpoint_is_named(self) -> None:
        """A missing key file or unknown option in an endpoint is named in the error."""
        with temporary_cluster(Path(self.mktemp()), ONE_EACH) as cluster:
            tls = "ssl:0:interface=127.0.0.1:privateKey=no.pem:certKey=no.pem"
            unknown = "tcp:0:interface=127.0.0.1:colour=blue"
            for port in ("console", "admin"):
                for endpoint, words in (
                    (tls, ("no.pem: No such file", "privateKey=key.pem")),
                    (unknown, ("'colour'", "such as tcp:")),
                ):
                    self.assert_start_fails(
                        cluster,
                        *("--role", "all", f"--{port}", endpoint),
                        words=(f"cannot open the {port} port {endpoint}", *words),
                    )
            self.assertNotIn("Traceback", cluster.logs())

    def test_daemon_reports_failed_start(self) -> None:
        """A daemon reports its failed start to the caller and to the log."""
        folder = Path(self.mktemp()).absolute()
        folder.mkdir(parents=True)
        cluster = ProcessCluster(folder, ONE_EACH)
        twistd = Path(sysconfig.get_path("scripts")) / "twistd"
        invalid = "tcp:0:interface=127.0.0.1:colour=blue"

        run = subprocess.run(
            [sys.executable, twistd, "cartnet", "--console", invalid],
            cwd=folder,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=CONDITION_SECONDS_MAX,
            check=False,
        )

        self.assertEqual((run.returncode, run.stdout), (1, ""))
        self.assertIn("StartError: cannot open the console port tcp:0:", run.stderr)
        self.assertIn("unexpected keyword argument 'colour'", cluster.logs())
        pid = folder / "twistd.pid"
        eventually(lambda: not pid.exists(), "the process has gone in order")

    def test_refused_start_leaves_no_pid_file(self) -> None:
        """A start that is refused after twistd wrote its PID file removes the file."""
        with temporary_cluster(Path(self.mktemp()), ONE_EACH) as cluster:
            with occupied_port(cluster.admin_port):
                self.assertEqual(run_twistd(cluster).returncode, 1)
            self.assertEqual([*cluster.folder.glob("*.pid")], [])

            # This error is found only when the reactor is running.
            (cluster.folder / "logs" / "it0.log").unlink(missing_ok=True)
            (cluster.folder / "logs" / "it0.log").mkdir()
            self.assertEqual(run_twistd(cluster, "--processes").returncode, 1)
            self.assertEqual([*cluster.folder.glob("*.pid")], [])
            (cluster.folder / "logs" / "it0.log").rmdir()

    def test_one_process_for_each_role(self) -> None:
        """The second role and ``ctl`` get advice about what the first process has."""
        with temporary_cluster(Path(self.mktemp()), ONE_EACH) as cluster:
            first = cluster.start("all", "--role", "balancer")
            cluster.wait_for_output("all", "serving")

            refused = run_twistd(cluster, "--role", "shard")
            self.assertEqual((refused.returncode, refused.stdout), (1, ""))
            self.assertRegex(
                refused.stderr,
                rf"\AAnother twistd server is running, PID {first.pid}\n"
                r".* put --pidfile=s1r0\.pid before the word cartnet.\n"
                r".*\nTo restart the shop instead, stop that server first",
            )
            self.assertEqual(
                (cluster.folder / "twistd.pid").read_text(), str(first.pid)
            )

            cluster.start("shard", "--role", "shard")
            cluster.wait_for_output("shard", "serving")
            cluster.stop("all")
            listed = cluster.tool("ctl", "list")
            self.assertEqual(listed.returncode, 1)
            self.assertIn("The replica s1r0 is running, but", listed.stderr)
            self.assertNotIn("is the cluster running?", listed.stderr)

            cluster.stop()
            self.assertIn("is the cluster running?", cluster.tool("ctl", "list").stderr)

    def test_log_that_cannot_be_written(self) -> None:
        """The error names the process's or replica's log file that cannot be opened."""
        with temporary_cluster(Path(self.mktemp()), ONE_EACH) as cluster:
            for name in ("cartnet.log", "it0.log"):
                path = cluster.folder / "logs" / name
                path.mkdir(parents=True)
                self.assert_start_fails(
                    cluster, "--role", "all", words=(f"logs/{name}: Is a directory",)
                )
                path.rmdir()

    def test_admin_port_held_by_same_cluster_is_skipped(self) -> None:
        """A second process starts without the admin port, unless --admin is set."""
        with temporary_cluster(Path(self.mktemp()), ONE_EACH) as cluster:
            cluster.start("first", "--replica", "lb0", "--replica", "s1r0")
            cluster.wait_for_output("first", "serving")
            cluster.start("second", "--replica", "it0")
            cluster.wait_for_output("second", "serving")

            self.assertIn("admin    telnet 127.0.0.1", cluster.out("first"))
            self.assertIn("admin    none here: another process", cluster.out("second"))
            listed = cluster.admin_command("list")
            self.assertEqual(listed.count("  alive  leader  "), 3, listed)
            cluster.kill("second")
            endpoint = f"tcp:{cluster.admin_port}:interface=127.0.0.1"
            self.assert_start_fails(
                cluster,
                *("--replica", "it0", "--admin", endpoint),
                words=("admin port", str(cluster.admin_port)),
            )
            cluster.stop()

    def test_wrong_database_file_is_rejected(self) -> None:
        """A file that is not this replica's database is rejected and kept."""
        with temporary_cluster(
            Path(self.mktemp()), {"lb": 1, "s1": 2, "it": 1}
        ) as cluster:
            cluster.start_all()
            cluster.stop()
            own_file, other = (cluster.folder / "db" / f"s1r{n}.db" for n in range(2))
            original = own_file.read_bytes()

            shutil.copy(other, own_file)
            self.assert_start_fails(
                cluster, "--role", "all", words=("s1r0.db", "s1r1", "move it away")
            )
            self.assertEqual(own_file.read_bytes(), other.read_bytes())
            own_file.write_bytes(b"a letter to my aunt, not a database\n" * 100)
            self.assert_start_fails(
                cluster, "--role", "all", words=("s1r0.db", "move it away")
            )
            self.assertEqual(own_file.read_bytes()[:8], b"a letter")
            own_file.write_bytes(original)
            cluster.start_all()
            cluster.stop()

    def test_other_clusters_databases_are_rejected(self) -> None:
        """Databases of another cluster are rejected with both cluster names."""
        with temporary_cluster(Path(self.mktemp()), ONE_EACH) as cluster:
            cluster.start_all()
            cluster.stop()
            path = cluster.folder / "cartnet.ini"
            path.write_text(path.read_text().replace("name = test", "name = other"))
            self.assert_start_fails(cluster, "--role", "all", words=("test", "other"))

    def test_bad_configuration(self) -> None:
        """A configuration error names the file, section and key."""
        with temporary_cluster(Path(self.mktemp()), ONE_EACH) as cluster:
            for extra, words in (
                ("colour = blue\n", ("cartnet.ini", "admin", "colour")),
                ("[timing]\nheartbeat = soon\n", ("timing", "heartbeat", "soon")),
                ("[stall]\n", ("cartnet.ini", "stall")),
                ("no key\n", ("cartnet.ini", "line ", "key = value")),
            ):
                cluster.configure(extra=extra)
                self.assert_start_fails(cluster, words=words)
            self.assertFalse((cluster.folder / "db").exists())
