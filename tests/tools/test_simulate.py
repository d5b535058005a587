"""Tests for the output and exit status of ``cartnet simulate``."""

import contextlib
import io
import os
import signal
import subprocess
import sys
from argparse import ArgumentTypeError
from pathlib import Path

import pytest
from twisted.trial.unittest import SynchronousTestCase

from cartnet.ops.option_types import integer_between
from cartnet.tools.main import main
from cartnet.tools.simulate import summarize
from cartnet.verification.simulator.run import RunResult, Simulation
from cartnet.verification.workload.findings import Tally
from tests.system.conditions import CONDITION_SECONDS_MAX, eventually


class SimulateTests(SynchronousTestCase):
    """Runs the command with very short simulations."""

    def run_tool(self, *arguments: str) -> tuple[int, str, str]:
        out, err = io.StringIO(), io.StringIO()
        with contextlib.redirect_stdout(out), contextlib.redirect_stderr(err):
            status = main(["simulate", *arguments])
        return status, out.getvalue(), err.getvalue()

    @pytest.mark.full
    def test_one_seed(self) -> None:
        """The output has the seed, its options, a summary and finally the digest."""
        status, out, err = self.run_tool("--seed", "5", "--minutes", "0.02")

        lines = out.splitlines()
        self.assertEqual((status, err, lines[0]), (0, "", "seed 5"))
        self.assertRegex(lines[1], "^  sizes +lb=")
        self.assertRegex(lines[-1], "^digest [0-9a-f]{64}$")
        self.assertIn("failed: none", out)
        for check in ("R1 ", "S4 ", "S5 ", "S7 "):
            self.assertRegex(out, rf"(?m)^ +[0-9]+ {check}")

    def test_any_seed(self) -> None:
        """The largest documented seed is accepted, and the next one is not."""
        self.assertEqual(integer_between(0, 2**53 - 1)("99999999999"), 99_999_999_999)
        self.assertEqual(integer_between(0, 2**53 - 1)(str(2**53 - 1)), 2**53 - 1)
        self.assertRaises(ArgumentTypeError, integer_between(0, 2**53 - 1), str(2**53))

    @pytest.mark.full
    def test_many_seeds(self) -> None:
        """A range of seeds gives one combined summary."""
        status, out, _ = self.run_tool("--seeds", "5..6", "--minutes", "0.02")

        self.assertEqual(status, 0)
        self.assertEqual(out.splitlines()[0], "seeds 5..6")
        self.assertIn("2 seeds, ", out)

    @pytest.mark.full
    def test_trace(self) -> None:
        """A trace prints one timestamped line per event."""
        _, out, _ = self.run_tool("--seed", "5", "--minutes", "0.02", "--trace")

        self.assertRegex(out, r"(?m)^[0-9]+\.[0-9]{3} it[0-9] term=[0-9]+ leads$")
        self.assertRegex(out, r"(?m)^[0-9.]+ - all faults are healed$")

    def test_failure(self) -> None:
        """A failed seed is printed with its failure and the command that replays it."""
        outcomes = [
            RunResult(seed, status, told, "0" * 64, 61.0, Tally())
            for seed, status, told in ((5, 0, ""), (6, 129, "S1 durable: it is gone"))
        ]
        out = io.StringIO()
        with contextlib.redirect_stdout(out):
            summarize(outcomes, 1.0)

        self.assertIn("failed: 6\n", out.getvalue())
        self.assertIn("S1 durable: it is gone", out.getvalue())
        self.assertIn("cartnet simulate --seed 6 --minutes 1 --trace", out.getvalue())
        out = io.StringIO()
        with contextlib.redirect_stdout(out):
            summarize(outcomes, 1.0, Path("a folder"))
        self.assertIn("--upgrade-from 'a folder' --trace", out.getvalue())
        with contextlib.redirect_stdout(out):
            summarize(outcomes, None)
        self.assertIn("cartnet simulate --seed 6 --quick --trace", out.getvalue())

    def test_duration(self) -> None:
        """The faults last for a minute, for the given time, or as the seed says."""
        seconds = []

        def run(simulation: Simulation, minutes: float) -> RunResult:
            seconds.append(60 * minutes)
            return RunResult(1, 0, "", "0" * 64, 0.0, Tally())

        self.patch(Simulation, "run", run)
        for arguments in ("", "--minutes 0.5", "--quick", "--quick --seed 4"):
            self.run_tool(*arguments.split())

        self.assertEqual(seconds, [60, 30, 5, 15])

    @pytest.mark.full
    def test_killed(self) -> None:
        """Killing the command leaves no worker processes behind."""
        seeds = ("--seeds", "1..1000", "--jobs", "2")
        command = [sys.executable, "-m", "cartnet", "simulate", *seeds]
        search = subprocess.Popen(command, stdout=subprocess.DEVNULL)
        self.addCleanup(search.wait)
        self.addCleanup(search.kill)
        eventually(lambda: len(_children(search.pid)) > 2, "it has its processes")
        children = _children(search.pid)

        search.kill()
        search.wait()

        eventually(lambda: not any(map(_runs, children)), "they have ended")

    @pytest.mark.full
    def test_interrupted(self) -> None:
        """Ctrl-C stops a range of seeds at once, and prints a summary so far."""
        seeds = ("--seeds", "1..1000", "--jobs", "2")
        command = [sys.executable, "-m", "cartnet", "simulate", *seeds]
        with subprocess.Popen(
            command, stdout=subprocess.PIPE, text=True, start_new_session=True
        ) as search:
            eventually(lambda: len(_children(search.pid)) > 2, "it has its processes")
            os.killpg(search.pid, signal.SIGINT)
            out, _ = search.communicate(timeout=CONDITION_SECONDS_MAX)

        self.assertEqual(search.returncode, 130)
        through = "[0-9]+ seeds?, .*, interrupted; failed: "
        self.assertRegex(out, f"(?m)^({through}|interrupted before the first seed)")

    @pytest.mark.full
    def test_closed_pipe(self) -> None:
        """A trace exits silently when its reader closes the pipe."""
        arguments = ("--seed", "5", "--minutes", "1", "--trace")
        command = [sys.executable, "-m", "cartnet", "simulate", *arguments]
        with subprocess.Popen(
            command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True
        ) as traced:
            assert traced.stdout is not None
            assert traced.stderr is not None
            traced.stdout.readline()
            traced.stdout.close()
            stderr = traced.stderr.read()

        self.assertEqual((traced.returncode, stderr), (1, ""))

    def test_misuse(self) -> None:
        """Invalid options give a one-line error and status 2."""
        status, out, err = self.run_tool("--seeds", "9..2")
        self.assertEqual((status, out), (2, ""))
        self.assertIn("such as 1..100", err)

        status, _, err = self.run_tool("--seeds", "1..2", "--trace")
        self.assertEqual(status, 2)
        self.assertEqual(len(err.splitlines()), 1)

        status, _, err = self.run_tool("--upgrade-from", "nowhere")
        self.assertEqual(status, 2)
        self.assertIn("there is no cartnet/__init__.py in it", err)


def _children(process: int) -> list[Path]:
    found = Path(f"/proc/{process}/task/{process}/children").read_text().split()
    return [Path("/proc") / each for each in found]


def _runs(process: Path) -> bool:
    try:
        state = (process / "stat").read_text().rpartition(")")[2].split()[0]
    except FileNotFoundError, ProcessLookupError:
        return False
    return state != "Z"
