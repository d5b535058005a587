"""Waits for the chains of a simulated off-site backup."""

from tests.simulator.profiles import ScriptedRun


def wait_for_new_chain(run: ScriptedRun) -> None:
    checker = run.backup.checker
    old = checker.chosen and checker.chosen.path
    run.wait("a new chain", lambda: checker.chosen and checker.chosen.path != old)
