"""The entry point of ``cartnet check --live``."""

from __future__ import annotations

import sys
from typing import TYPE_CHECKING, Any

from cartnet.ops.errors import INTERRUPTED
from cartnet.server import command_reactor
from cartnet.verification.live import history_file, page
from cartnet.verification.live.judge import judge
from cartnet.verification.live.output import Output, beside
from cartnet.verification.live.run import LiveRun

if TYPE_CHECKING:
    from pathlib import Path

    from cartnet.config.configuration import Configuration
    from cartnet.verification.live.observations import Seen
    from cartnet.verification.live.options import Options
    from cartnet.verification.offline.report import Progress


def run(
    configuration: Configuration,
    operator_password: str,
    options: Options,
    report_path: Path | None,
    history_path: Path | None,
    progress: Progress,
) -> int:
    """Run the live check, print its report and return the exit status.

    :raises ToolError: the cluster could not be checked.
    """

    async def live(reactor: Any) -> Seen:
        return await LiveRun(
            reactor, configuration, operator_password, options, progress
        ).run()

    with beside(report_path) as report, beside(history_path) as history:
        seen = command_reactor.run(live)
        if history is not None:
            with history.written() as file:
                history_file.write(seen, file)
        return conclude(seen, report, progress)


def conclude(seen: Seen, output: Output | None, progress: Progress) -> int:
    """Print the report, write its HTML version if requested, and return the status."""
    progress("looking for an order of what happened")
    report = judge(seen)
    progress("")
    if output is not None:
        with output.written() as file:
            file.write(page.render(seen, report))
    for line in report.lines():
        sys.stdout.write(f"{line}\n")
    if not report.clean:
        return 1
    return INTERRUPTED if seen.interrupted else 0
