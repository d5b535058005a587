"""A group serves nothing before an entry has raised its format, whatever crashes."""

import pytest

from cartnet.base import versions
from tests.simulator.mutants.opening_scripts import MOMENTS, crash_while_opening
from tests.simulator.profiles import ScriptedRun, scripted

SIZES = {"lb": 3, "s1": 3, "it": 3}


@pytest.mark.parametrize("everyone", [False, True], ids=["leader", "all members"])
@pytest.mark.parametrize("moment", MOMENTS)
def test_crash_around_the_first_upgrade_loses_nothing(
    moment: str, everyone: bool
) -> None:
    runs = []

    def script(run: ScriptedRun) -> None:
        runs.append(run)
        crash_while_opening(run, moment, everyone=everyone)

    outcome = scripted(script, sizes=SIZES).run(1)

    assert outcome.status == 0, outcome.error
    assert outcome.tally.checks["S4 no command precedes the upgrade to a served format"]
    reports = [replica.versions() for replica in runs[0].cluster.replicas.values()]
    assert {(each.version, each.minimum) for each in reports} == {
        (versions.NEWEST, versions.OLDEST_SERVED)
    }


def test_majority_opens_a_group_without_its_first_leader() -> None:
    """The newest format has to wait for the absent member, but the group does not."""
    upgrades = []

    def script(run: ScriptedRun) -> None:
        crash_while_opening(run, "elected", everyone=False)
        for log in run.checks.committed_logs.values():
            upgrades.append([*log.upgrades.values()][:1])

    outcome = scripted(script, sizes=SIZES).run(1)

    assert outcome.status == 0, outcome.error
    assert upgrades == [[versions.OLDEST_SERVED]] * len(SIZES)
