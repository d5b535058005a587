"""Mutants of the acknowledgement of withdrawals."""

from cartnet.shop.withdrawals import job, rules
from cartnet.shop.withdrawals.results import Outcome
from tests.simulator.mutants.mutant import Replace, mutant


@mutant("M320", "a mail that the server defers counts as sent")
def _(replace: Replace) -> None:
    replace(job, "_retry", lambda _task, _problem: Outcome())


@mutant("M321", "a withdrawal is stored without the task of acknowledging it")
def _(replace: Replace) -> None:
    def add_task(tables, row, task, due_at) -> None:
        if task != "acknowledge":
            original(tables, row, task, due_at)

    original = replace(rules, "_add_task", add_task)
