"""The entry point of ``cartnet check --live``."""

import sys
from pathlib import Path
from typing import Any

from cartnet.config.configuration import Configuration
from cartnet.ops.errors import INTERRUPTED
from cartnet.ops.operator_login import OperatorPassword
from cartnet.ops.output import Progress
from cartnet.server import command_reactor
from cartnet.verification.live import history_file, page
from cartnet.verification.live.evaluation import evaluate
from cartnet.verification.live.observations import Observations
from cartnet.verification.live.options import LiveOptions
from cartnet.verification.live.output import AtomicOutput, prepare_output
from cartnet.verification.live.run import LiveRun


def run(
    configuration: Configuration,
    operator_password: OperatorPassword,
    options: LiveOptions,
    report_path: Path | None,
    history_path: Path | None,
    progress: Progress,
) -> int:
    """Run the live check, print its report and return the exit status.

    :raises ToolError: the cluster could not be checked.
    """

    async def run_check(reactor: Any) -> Observations:
        return await LiveRun(
            reactor, configuration, operator_password, options, progress
        ).run()

    with prepare_output(report_path) as report, prepare_output(history_path) as history:
        observations = command_reactor.run_reactor(run_check)
        if history is not None:
            with history.open() as file:
                history_file.write(observations, file)
        return conclude(observations, report, progress)


def conclude(
    observations: Observations, output: AtomicOutput | None, progress: Progress
) -> int:
    """Print the report, write its HTML version if requested, and return the status."""
    progress("checking the history")
    report = evaluate(observations)
    progress("")
    if output is not None:
        with output.open() as file:
            file.write(page.render(observations, report))
    for line in report.lines():
        sys.stdout.write(f"{line}\n")
    if not report.clean:
        return 1
    return INTERRUPTED if observations.interrupted else 0
