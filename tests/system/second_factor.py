"""An authenticator app, played by oathtool, and the checks that both engines share."""

import json
import subprocess
import zipfile
from contextlib import closing
from typing import Any

import pytest

from tests.released.websocket import WebSocket
from tests.system.clusters import ProcessCluster
from tests.system.line_clients import ErrorResponse, LineClient
from tests.system.web import api


def oathtool(secret: str) -> list[str]:
    """Return the current code and the next one, which the shop accepts too."""
    command = ["oathtool", "--totp", "--base32", "--window=1", secret]
    return subprocess.check_output(command, text=True).split()


def call(cluster: ProcessCluster, name: str, args: Any, **fields: Any) -> Any:
    with LineClient(cluster.balancers[0]) as line:
        return line.call(name, args, **fields)


def _ask(socket: WebSocket, name: str, args: Any) -> Any:
    socket.send_text(json.dumps({"id": 1, "call": name, "args": args}))
    return socket.receive()


def refusal(cluster: ProcessCluster, credentials: dict[str, str]) -> str:
    """Return the reason for which a login fails."""
    with pytest.raises(ErrorResponse, match="unauthenticated") as caught:
        call(cluster, "login", credentials)
    return str(caught.value.details["reason"])


class EnrolledUser:
    """A user who has set up a second factor, and logged in with both kinds of code."""

    def __init__(self, cluster: ProcessCluster, username: str, password: str) -> None:
        self.credentials = {"username": username, "password": password}
        self.session = session = call(cluster, "login", self.credentials)["session"]
        begun = call(cluster, "begin_totp", {"password": password}, session=session)
        self.secret: str = begun["secret"]
        first, self.code = oathtool(self.secret)
        confirmed = call(cluster, "confirm_totp", {"code": first}, session=session)
        self.recovery_codes = confirmed["recovery_codes"]
        for code in (self.code, self.recovery_codes[0]):
            api(cluster, "POST", "/session", {**self.credentials, "code": code})

    def check_codes_are_used_up(self, cluster: ProcessCluster) -> None:
        used, unused = self.recovery_codes[:2]
        assert refusal(cluster, self.credentials) == "code_required"
        assert refusal(cluster, {**self.credentials, "code": self.code}) == "code_used"
        assert refusal(cluster, {**self.credentials, "code": used}) == "code_wrong"
        with closing(WebSocket(cluster.console_port, {}, 10)) as socket:
            refused = _ask(socket, "login", self.credentials)
            assert refused["error"]["details"] == {"reason": "code_required"}
            assert "error" in _ask(socket, "find_orders", {})
            assert "ok" in _ask(socket, "login", {**self.credentials, "code": unused})
            assert "ok" in _ask(socket, "find_orders", {})
        for _ in range(5):
            assert refusal(cluster, {**self.credentials, "code": "0"}) == "code_wrong"
        with pytest.raises(ErrorResponse, match="rate_limited"):
            call(cluster, "login", {**self.credentials, "code": "0"})


def enrol_operator_and_staff(cluster: ProcessCluster) -> list[EnrolledUser]:
    staff = {"username": "jess", "password": "a few plain words"}
    with cluster.operator() as operator:
        operator.call("create_account", staff)
        operator.call("put_staff", {"user": "jess", "rights": ["orders"]})
    return [
        EnrolledUser(cluster, "operator", cluster.operator_password()),
        EnrolledUser(cluster, **staff),
    ]


def run_tool(cluster: ProcessCluster, *arguments: str) -> str:
    result = cluster.tool(*arguments)
    assert result.returncode == 0, result.stdout + result.stderr
    return result.stdout


def check_backup_and_removal(
    cluster: ProcessCluster, users: list[EnrolledUser]
) -> None:
    for name, flags in (("whole", []), ("bare", ["--without-credentials"])):
        run_tool(cluster, "backup", name, *flags)
        with zipfile.ZipFile(cluster.folder / name) as archive:
            content = b"".join(map(archive.read, archive.namelist()))
        assert {user.secret.encode() in content for user in users} == {not flags}
    for user in users:
        assert user.secret not in cluster.logs()
        run_tool(cluster, "ctl", "remove-totp", user.credentials["username"].upper())
        with pytest.raises(ErrorResponse, match="unauthenticated"):
            call(cluster, "get_account", {}, session=user.session)
        call(cluster, "login", user.credentials)
    assert "no second factor" in cluster.admin_command("remove-totp jess")
    assert "no account" in cluster.admin_command("remove-totp nobody")
