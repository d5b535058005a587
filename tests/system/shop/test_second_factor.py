"""Second factors on replicas, with codes from oathtool."""

from pathlib import Path

from tests.system.clusters import free_ports, temporary_cluster
from tests.system.second_factor import (
    call,
    check_backup_and_removal,
    enrol_operator_and_staff,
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
