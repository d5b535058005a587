"""Tests for the reactor that runs a single command."""

import subprocess
import sys

import pytest
from twisted.trial.unittest import SynchronousTestCase

pytestmark = pytest.mark.standard

SIGNAL_AFTER_REACTOR = """
import os, signal
from cartnet.server import command_reactor

async def tool(reactor):
    return "done"

print(command_reactor.run_reactor(tool), flush=True)
os.kill(os.getpid(), signal.SIGINT)
print("goes on")
"""

SIGNAL_DURING_REACTOR = """
import os, signal
from twisted.internet.defer import Deferred
from cartnet.server import command_reactor

async def tool(reactor):
    reactor.callLater(0, os.kill, os.getpid(), signal.SIGTERM)
    reactor.answer = Deferred()
    try:
        await reactor.answer
    finally:
        print("tidies up")

try:
    command_reactor.run_reactor(tool)
except KeyboardInterrupt:
    print("interrupted")
"""


class RunReactorTests(SynchronousTestCase):
    def test_signal_handlers_are_restored(self) -> None:
        """After the reactor has stopped, Ctrl-C still interrupts the command."""
        process = subprocess.run(
            [sys.executable, "-c", SIGNAL_AFTER_REACTOR],
            capture_output=True,
            text=True,
            check=False,
        )

        self.assertEqual(process.stdout, "done\n")
        self.assertIn("KeyboardInterrupt", process.stderr)

    def test_signal_cancels_the_command(self) -> None:
        """An interrupted command cleans up at once, not at interpreter shutdown."""
        command = [sys.executable, "-c", SIGNAL_DURING_REACTOR]
        ran = subprocess.run(command, capture_output=True, text=True, check=False)

        self.assertEqual((ran.stdout, ran.stderr), ("tidies up\ninterrupted\n", ""))
