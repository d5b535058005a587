"""Tests for the command line of ``twistd cartnet``."""

import os
import subprocess
import sys
import sysconfig
from pathlib import Path

import pytest
from twisted.trial.unittest import SynchronousTestCase

from cartnet import __version__
from cartnet.tap import Options

pytestmark = pytest.mark.standard

SECONDS_MAX = 60
"""A command that takes longer than this is considered hung."""


class BadCommandTests(SynchronousTestCase):
    """An invalid command line exits at once with a one-line error."""

    def setUp(self) -> None:
        self.folder = Path(self.mktemp())
        self.folder.mkdir()

    def run_twistd(
        self, *options: str, python: tuple[str, ...] = ()
    ) -> subprocess.CompletedProcess[str]:
        """Run ``twistd -n cartnet`` in an empty folder until it exits."""
        twistd = str(Path(sysconfig.get_path("scripts")) / "twistd")
        return subprocess.run(
            [sys.executable, *python, twistd, "-n", "cartnet", *options],
            cwd=self.folder,
            capture_output=True,
            text=True,
            timeout=SECONDS_MAX,
            check=False,
        )

    def assert_refused(self, *options: str, words: tuple[str, ...]) -> None:
        """Check that the command fails with a single line that contains ``words``."""
        run = self.run_twistd(*options)

        self.assertEqual(run.stdout, "", options)
        self.assertEqual(run.stderr.count("\n"), 1, run.stderr)
        self.assertNotEqual(run.returncode, 0)
        for word in ("cartnet: ", *words):
            self.assertIn(word, run.stderr)
        self.assertEqual(list(self.folder.glob("*.pid")), [])

    def test_unknown_option(self) -> None:
        """The error names an unknown option."""
        self.assert_refused("--bogus", words=("--bogus", "--help"))

    def test_stray_word(self) -> None:
        """The error names a stray positional argument."""
        self.assert_refused("all", words=("'all'",))

    def test_missing_value(self) -> None:
        """The error names an option that lacks its value."""
        self.assert_refused("--role", words=("--role",))

    def test_unknown_role(self) -> None:
        """The error names an unknown role and lists the valid ones."""
        self.assert_refused(
            "--role", "bogus", words=("bogus", "balancer, shard, inventory, console\n")
        )

    def test_sample_without_the_whole_shop(self) -> None:
        """``--sample`` is refused if a replica or the web server is missing."""
        for options in (("--role", "console"), ("--console", "none")):
            self.assert_refused("--sample", *options, words=("--sample", "--role all"))

    def test_bad_port(self) -> None:
        """The error quotes a port that is not a number."""
        self.assert_refused(
            *("--role", "balancer", "--port", "http", "--peers", "h:1"), words=("http",)
        )

    def test_missing_configuration(self) -> None:
        """The error names a configuration file that does not exist."""
        self.assert_refused("--config", "none.ini", words=("none.ini", "No such file"))

    def test_bad_configuration(self) -> None:
        """./cartnet.ini is read by default, and the error names its invalid key."""
        self.folder.joinpath("cartnet.ini").write_text("[timing]\nheartbeat = slow\n")

        self.assert_refused(words=("cartnet.ini: [timing] heartbeat = 'slow'",))

    def test_off_loopback_without_a_secret(self) -> None:
        """A cluster with non-loopback addresses does not start without a secret."""
        self.folder.joinpath("x.ini").write_text(
            "[balancer]\nreplicas = 10.1.1.1:8005\n"
            "[shard:s1]\nreplicas = 10.1.1.1:5005\n"
            "[inventory]\nreplicas = 10.1.1.1:7105\n"
        )

        self.assert_refused("-c", "x.ini", words=("[cluster] secret", "10.1.1.1:8005"))

    def test_unusable_log_folder(self) -> None:
        """A process does not start if it cannot create its log folder."""
        self.folder.joinpath("file").touch()

        self.assert_refused("--logs", "file/logs", words=("file",))

    def test_without_assertions(self) -> None:
        """``python -O`` is rejected, because assertions must stop a faulty replica."""
        run = self.run_twistd(python=("-O",))

        self.assertNotEqual(run.returncode, 0)
        self.assertEqual(run.stderr.count("\n"), 1, run.stderr)
        self.assertIn("python -O", run.stderr)

    def test_version(self) -> None:
        """The version is cartnet's, not Twisted's."""
        run = self.run_twistd("--version")

        self.assertEqual((run.stdout, run.returncode), (f"cartnet {__version__}\n", 0))

    def test_help(self) -> None:
        """The help text lists every option."""
        run = self.run_twistd("--help")

        self.assertEqual(run.returncode, 0)
        for option in (
            *("-r, --role=", "-c, --config=", "--host=", "--replica=", "--shard="),
            *("--port=", "--peers=", "--db=", "--data=", "--logs="),
            *("--admin=", "--console="),
            *("--processes", "--version", "--help"),
        ):
            self.assertIn(option, run.stdout)


class OptionsTests(SynchronousTestCase):
    """The plans that valid options produce."""

    def setUp(self) -> None:
        self.folder = Path(self.mktemp()).absolute()
        self.folder.mkdir()
        # A folder without cartnet.ini uses the packaged demo.
        self.addCleanup(os.chdir, Path.cwd())
        os.chdir(self.folder)

    def parse(self, *words: str) -> Options:
        options = Options()
        options.parseOptions(list(words))
        return options

    def test_demo(self) -> None:
        """Without options the whole packaged demo runs."""
        plan = self.parse().plan

        self.assertEqual(len(plan.replicas), 12)
        self.assertTrue(plan.runs_whole_cluster)
        self.assertFalse(plan.processes)

    def test_repeated(self) -> None:
        """Roles and replicas may be repeated."""
        plan = self.parse("-r", "balancer", "--role", "inventory").plan
        self.assertEqual(plan.replicas, ("lb0", "lb1", "lb2", "it0", "it1", "it2"))

        plan = self.parse("--replica", "s1r2", "--replica", "lb1").plan
        self.assertEqual(plan.replicas, ("lb1", "s1r2"))

    def test_port_and_peers(self) -> None:
        """``--port`` with ``--peers`` starts one replica of one shard."""
        line = (
            "--role shard --shard shard1 --host localhost --port 5005"
            " --peers localhost:5006,localhost:5007 --db db/s1r0.db"
        )

        plan = self.parse(*line.split()).plan

        self.assertEqual(plan.replicas, ("s1r0",))
        self.assertEqual(plan.database("s1r0"), Path("db/s1r0.db"))
        self.assertEqual(
            [each.address for each in plan.configuration.topology.group("s1").members],
            ["localhost:5005", "localhost:5006", "localhost:5007"],
        )

    def test_own_process(self) -> None:
        """The options passed to a child process select the same replica and files."""
        for line in (
            "--data d --logs l --processes",
            "--role inventory --host 127.0.0.1 --port 7105 --peers 127.0.0.1:7106",
        ):
            plan = self.parse(*line.split()).plan
            name = plan.replicas[0]

            own = self.parse("--replica", name, *plan.options(name)).plan

            self.assertEqual(own.replicas, (name,))
            self.assertEqual(own.configuration, plan.configuration)
            self.assertEqual(own.database(name), plan.database(name))


class TimeTests(SynchronousTestCase):
    """The clock of the service's reactor."""

    def test_reactor_clock_is_monotonic(self) -> None:
        """The reactor uses the monotonic clock as soon as the service is created."""
        folder = Path(self.mktemp())
        folder.mkdir()
        script = (
            "import time; from twisted.internet import reactor;"
            "from cartnet.tap import Options, makeService;"
            "options = Options(); options.parseOptions(['--data', '.']);"
            "makeService(options); earliest = time.monotonic();"
            "assert earliest <= reactor.seconds() <= time.monotonic()"
        )

        run = subprocess.run(
            [sys.executable, "-c", script],
            cwd=folder,
            capture_output=True,
            text=True,
            timeout=SECONDS_MAX,
            check=False,
        )

        self.assertEqual((run.returncode, run.stderr), (0, ""))
