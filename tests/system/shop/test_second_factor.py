"""Second factors on replicas, with codes from oathtool."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.released import BEFORE_V9, source
from tests.system.clusters import free_ports, temporary_cluster
from tests.system.conditions import eventually
from tests.system.line_clients import ErrorResponse
from tests.system.second_factor import (
    call,
    check_backup_and_removal,
    enrol_operator_and_staff,
    oathtool,
    refusal,
    run_tool,
)


def test_a_code_works_once_across_a_failover(tmp_path: Path) -> None:
    groups = {"lb": 1, "s1": 3, "it": 3}
    with temporary_cluster(tmp_path / "shop", groups, console=True) as cluster:
        cluster.start_all()
        cluster.wait_until_upgraded()
        users = enrol_operator_and_staff(cluster)
        for user, group in zip(users, ("it", "s1"), strict=True):
            leader = cluster.wait_for_leader(group)
            cluster.admin_command(f"kill {leader}")
            cluster.wait_for_leader(group, other_than=leader)
            user.check_codes_are_used_up(cluster)
        listing = run_tool(cluster, "databases", "--rows", "100")
        assert "$totp..." in listing
        assert not any(user.secret[:8] in listing for user in users)
        check_backup_and_removal(cluster, users)
        cluster.stop()
        run_tool(cluster, "check")
    with temporary_cluster(tmp_path / "restored", dict.fromkeys(groups, 1)) as restored:
        run_tool(restored, "restore", str(cluster.folder / "whole"))
        restored.start_all()
        for user in users:
            assert refusal(restored, user.credentials) == "code_required"
            call(
                restored, "login", {**user.credentials, "code": user.recovery_codes[2]}
            )


def test_an_older_web_server_must_stop_and_cannot_return(tmp_path: Path) -> None:
    groups = {"lb": 1, "s1": 1, "it": 1}
    with temporary_cluster(tmp_path / "shop", groups, console=True) as cluster:
        replicas = [f"--replica={name}" for name in cluster.addresses]
        cluster.start("replicas", *replicas, "--console", "none")
        cluster.wait_until_upgraded()
        cluster.environment = {"PYTHONPATH": str(source(BEFORE_V9))}
        old = ("old", "--role", "console", "--admin", "none")
        cluster.start(*old)
        cluster.wait_for_output("old", "serving after")
        with cluster.operator() as operator:
            password = {"password": cluster.operator_password()}
            code = {
                "code": oathtool(operator.call("begin_totp", password)["secret"])[1]
            }
            with pytest.raises(ErrorResponse, match="an older release still runs"):
                call(cluster, "confirm_totp", code, session=operator.session)
            cluster.stop("old")
            operator.call("confirm_totp", code)
        cluster.start(*old)
        logged = "the shop uses features of format version 9"
        eventually(lambda: logged in cluster.logs(), "the replicas refuse it")


def test_commands_log_in_through_the_admin_port_or_with_a_token(tmp_path: Path) -> None:
    groups = {"lb": 1, "s1": 1, "it": 1}
    with temporary_cluster(tmp_path / "shop", groups, console=True) as cluster:
        cluster.start_all()
        cluster.wait_until_upgraded()
        operator, _ = enrol_operator_and_staff(cluster)
        url = ("--url", f"http://127.0.0.1:{cluster.console_port}")
        run_tool(cluster, "export-catalog", "local.csv")
        run_tool(cluster, "import-catalog", "local.csv")
        run_tool(cluster, "ctl", *url, "list")
        login_code = run_tool(cluster, "ctl", "login-code").strip()
        run_tool(cluster, "sample", "--remove")
        run_tool(cluster, "copy-pictures")
        run_tool(cluster, "check", "--live", "--seconds", "3", "--users", "2")
        refused = cluster.tool("ctl", *url, "remove-totp", "operator")
        assert "without --url" in refused.stderr
        for secret in (login_code, *operator.recovery_codes):
            assert secret not in cluster.logs()

        args = {"name": "script", "rights": ["catalogue", "cluster"]}
        token = call(cluster, "create_token", args, session=operator.session)["token"]
        (tmp_path / "token").write_text(token)
        own_port, cluster.console_port = cluster.console_port, free_ports(1)[0]
        cluster.configure()  # The URL now looks like another shop's.
        for name, *words in (
            ("ctl", "list"),
            ("export-catalog", "other.csv"),
            ("sample",),
            ("copy-pictures",),
        ):
            assert "own addresses" in cluster.tool(name, *url, *words).stderr
        cluster.console_port = own_port
        cluster.admin_port = free_ports(1)[0]  # Out of reach, as on another machine.
        cluster.configure()
        assert "API token" in cluster.tool("ctl", *url, "list").stderr
        remote = (*url, "--password-file", str(tmp_path / "token"))
        run_tool(cluster, "ctl", *remote, "list")
        run_tool(cluster, "export-catalog", *remote, "remote.csv")
