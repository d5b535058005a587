"""The commands name an expired certificate as the reason why replicas do not answer."""

from argparse import Namespace
from dataclasses import replace
from types import SimpleNamespace

import pytest
from twisted.internet.defer import fail

from cartnet.config.configuration import load
from cartnet.ops import ctl
from cartnet.ops.errors import ToolError
from cartnet.replication.client import member_dialer
from cartnet.replication.cluster.tls_settings import TlsSettings
from cartnet.replication.cluster.topology import Topology
from cartnet.replication.rpc.handshake import HandshakeError
from cartnet.tools.backup.backup import _require_answer
from cartnet.tools.commands import ctl as ctl_command
from tests.replication.client.scripted import ScriptedGroup
from tests.replication.rpc.tls.authorities import root, trust


def test_backup(monkeypatch):
    error = HandshakeError("TLS: certificate verify failed: CN=s1r0 has expired")
    monkeypatch.setattr(member_dialer, "dial", lambda *_: fail(error))
    group = ScriptedGroup()
    topology = Topology("demo", (group.group,))
    shop = SimpleNamespace(
        configuration=SimpleNamespace(topology=topology, source="cartnet.ini"),
        clients={"s1": group.client()},
        environment=group.world.host("client").environment,
    )

    with pytest.raises(ToolError, match="certificate or its issuer has expired"):
        group.run(_require_answer(shop))


@pytest.mark.parametrize("days", [-1, 1])
def test_ctl(days, tmp_path, monkeypatch, capsys):
    authority = root(tmp_path / "ca")
    trust(tmp_path / "authority.pem", authority)
    authority.issue("s1r0", days=days).install(tmp_path, "s1r0")
    names = ("{replica}.pem", "{replica}-key.pem", "authority.pem")
    tls = TlsSettings("required", *(tmp_path / name for name in names))
    monkeypatch.setattr(ctl, "run", lambda *_: ("s1r1 unreachable\n", True))
    parsed = Namespace(command=["list"], url=None, admin=None)

    assert ctl_command.run(parsed, replace(load(), tls=tls)) == 0

    output, warnings = capsys.readouterr()
    assert output == "s1r1 unreachable\n"
    assert ("the certificate of s1r0 expired on" in warnings) == (days < 0)
