"""Second factors on PostgreSQL, with codes from oathtool."""

from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

from tests.system.clusters import temporary_cluster
from tests.system.second_factor import (
    call,
    check_backup_and_removal,
    enrol_operator_and_staff,
    run_tool,
)


def test_a_code_works_once_among_processes(tmp_path: Path, engine: str) -> None:
    process = partial(temporary_cluster, groups={"lb": 1}, console=True, engine=engine)
    with process(tmp_path / "first") as first, process(tmp_path / "second") as second:
        first.start_all()
        first.operator_password()
        second.start_all()
        users = enrol_operator_and_staff(first)
        args = {**users[0].credentials, "code": users[0].recovery_codes[-1]}
        with ThreadPoolExecutor() as pool:
            logins = [
                pool.submit(call, to, "login", args) for to in [first, second] * 2
            ]
        assert sum(login.exception() is None for login in logins) == 1
        for user in users:
            user.check_codes_are_used_up(second)
        run_tool(first, "export-catalog", "items.csv")
        first.kill("all")
        check_backup_and_removal(second, users)
