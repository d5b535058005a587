"""An import whose child process fails gets an explanation, and no new child."""

from contextlib import closing

import pytest

from cartnet.base import child_process
from cartnet.base.currencies import Currency
from cartnet.importer.fields.context import ImportOptions
from cartnet.importer.plan.import_plan import ImportPlan
from cartnet.importer.rows.errors import UnreadableFile
from cartnet.tools.operator_client import call_directly, run_blocking
from cartnet.web.files.plan_runners import PlanHost
from tests.importer.files import TODAY, excel

pytestmark = pytest.mark.full


@pytest.mark.parametrize(
    ("read", "message"),
    [
        # This loop stays in C code, where a signal handler in Python would never run.
        ("sum(range(10**11))", "the workbook takes too long to read"),
        ("1 / 0", r"the workbook reader failed \(ZeroDivisionError"),
        ("os._exit(3)", r"the workbook reader failed \(exit status 3\)"),
    ],
)
def test_failing_child(read, message, tmp_path, monkeypatch):
    patch = (
        "import os\n"
        "from cartnet.web.files import plan_runners\n"
        "plan_runners.WORKBOOK_SECONDS_MAX = 1\n"
        f"plan_runners.ImportPlan.read = lambda _: {read}"
    )
    monkeypatch.setattr(child_process, "_PROGRAM", patch + child_process._PROGRAM)
    path = tmp_path / "items.xlsx"
    path.write_bytes(excel([["id", "name", "price"], ["mug", "Mug", "8.59"]]))

    with path.open("rb") as file:
        plan = PlanHost(file, ImportOptions(), Currency(None, 2), TODAY, call_directly)
        with closing(plan):
            for step in (ImportPlan.read, ImportPlan.summary):
                with pytest.raises(UnreadableFile, match=message):
                    run_blocking(plan.run(step))
