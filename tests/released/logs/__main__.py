"""Records logs with the previous release.

Without arguments, this records the random logs of that release's format version. With
the path of a log that you have written, it fills in the log's results and digests.
"""

import sys
from contextlib import closing
from pathlib import Path
from typing import Final

import msgspec

from cartnet.base.versions import OLDEST_SERVED
from tests.released.logs import coverage, recording
from tests.released.logs.mixed_group import MixedGroup
from tests.released.logs.random_logs import SEEDS, run
from tests.released.logs.recording import Entry, Log

LOGS_PER_GROUP: Final = 3


def list_outcomes(log: Log) -> set[str]:
    """Return each kind of command with each way in which it has ended."""
    outcomes = set()
    for step in log.steps:
        if isinstance(step, Entry):
            _, command = msgspec.json.decode(step.command)
            result = step.result if isinstance(step.result, dict) else {}
            reason = (result.get("details") or result).get("reason")
            code = result.get("code") if "details" in result else result.get("type")
            outcomes.add(f"{command['do']} {code} {reason}")
    return outcomes


def choose_varied(logs: list[Log]) -> list[Log]:
    """Return a few logs, each of which adds the most to the earlier ones.

    The use of the release's additions counts first, and then the outcomes.
    """
    unseen = {
        place: [coverage.list_uses(log), list_outcomes(log)]
        for place, log in enumerate(logs)
    }
    chosen = []
    for _ in range(LOGS_PER_GROUP):
        best = max(unseen, key=lambda place: [*map(len, unseen[place])])
        uses, outcomes = unseen.pop(best)
        unseen = {place: [u - uses, o - outcomes] for place, (u, o) in unseen.items()}
        chosen.append(logs[best])
    return chosen


def record_random_logs() -> None:
    logs = []
    for groups in zip(*map(run, SEEDS), strict=True):
        logs += choose_varied([group.log for group in groups])
    recording.write(recording.random_logs_path(OLDEST_SERVED), logs)


def record_again(log: Log) -> Log:
    """Return a log with the release's results and digests."""
    header = log.header
    if header.version != OLDEST_SERVED:
        sys.exit(f"Only a log of format version {OLDEST_SERVED} can be recorded.")
    group = MixedGroup(header.name, header.kind, header.limits)
    with closing(group), recording.patched_limits(header.limits):
        for step in log.steps:
            if isinstance(step, Entry):
                group.apply_payload(bytes(step.command))
            else:
                group.change_group(step)
    return group.log


if __name__ == "__main__":
    if paths := [Path(each) for each in sys.argv[1:]]:
        for path in paths:
            recording.write(path, [record_again(log) for log in recording.read(path)])
    else:
        record_random_logs()
