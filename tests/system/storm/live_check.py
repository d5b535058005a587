"""Runs ``cartnet check --live`` during a storm."""

import subprocess
import sys
import sysconfig
from collections.abc import Sequence
from pathlib import Path
from typing import Final

CALM_SECONDS: Final = 5.0
"""The check runs this much longer than the storm, so that it sees the healed shop."""

VERDICT_SECONDS_MAX: Final = 240.0
"""The time to wait for the check's result after all faults are healed."""


class LiveCheckProcess:
    """A context manager that runs the live check in the background.

    :param folder: the cluster's folder, which receives ``history.jsonl`` and
        ``report.html``.
    :param wrapper: a command prefix that execs the rest of the command line.
    """

    def __init__(
        self, folder: Path, wrapper: Sequence[str], seconds: float, seed: int
    ) -> None:
        self._folder = folder
        script = Path(sysconfig.get_path("scripts")) / "cartnet"
        self._command = [
            *(*wrapper, sys.executable, str(script), "check", "--live"),
            *("--seconds", f"{seconds + CALM_SECONDS:g}", "--seed", str(seed)),
            *("--history", "history.jsonl", "--report", "report.html"),
        ]
        self._process: subprocess.Popen[bytes] | None = None

    def __enter__(self) -> LiveCheckProcess:
        with (self._folder / "verdict.txt").open("wb") as out:
            self._process = subprocess.Popen(
                self._command,
                cwd=self._folder,
                stdin=subprocess.DEVNULL,
                stdout=out,
                stderr=subprocess.STDOUT,
            )
        return self

    def __exit__(self, *_: object) -> None:
        assert self._process is not None
        self._process.kill()
        self._process.wait()

    def check(self) -> None:
        """Wait for the check to finish.

        :raises AssertionError: it found a violation or timed out.
        """
        assert self._process is not None
        try:
            status: int | None = self._process.wait(VERDICT_SECONDS_MAX)
        except subprocess.TimeoutExpired:
            status = None
        assert status == 0, (status, self.verdict())

    def verdict(self) -> str:
        return (self._folder / "verdict.txt").read_text(errors="replace")
