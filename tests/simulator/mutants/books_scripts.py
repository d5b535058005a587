"""Situations of the books' job that random faults seldom produce."""

from tests.simulator.profiles import ScriptedRun


def crash_while_numbering(run: ScriptedRun) -> None:
    """The only inventory replica logs some numbers, and dies before it returns them."""

    def has_logged_numbers() -> object:
        sql = "SELECT 1 FROM log WHERE CAST(command AS TEXT) LIKE '%number_documents%'"
        return run.cluster.plain_cursor("it0").execute(sql).fetchall()

    run.open_shop()
    run.wait("the inventory has logged some numbers", has_logged_numbers)
    run.cluster.kill("it0")
    run.cluster.start("it0")
