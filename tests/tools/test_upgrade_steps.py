"""``deploy/install`` waits for the restarted shop, on any host of a cluster."""

from types import SimpleNamespace

import pytest
from twisted.internet.task import Clock

from cartnet.ops.errors import ToolError
from cartnet.tools.init import service, upgrade


def wait_on_host(
    monkeypatch: pytest.MonkeyPatch, *, opens_after: float, has_admin_port: bool
) -> float:
    """Wait on one host of three, and return how many seconds that took."""
    clock = Clock()

    def get(path: str) -> SimpleNamespace:
        status = 200 if clock.seconds() >= opens_after else 503
        return SimpleNamespace(status=status, body=b"")

    time = SimpleNamespace(monotonic=clock.seconds, sleep=clock.advance)
    monkeypatch.setattr(service, "time", time)
    monkeypatch.setattr(service, "hosts_of", lambda _: ("a", "b", "c"))
    monkeypatch.setattr(service, "local_server", lambda _: SimpleNamespace(get=get))
    monkeypatch.setattr(service, "_answers", lambda _: has_admin_port)
    upgrade.wait(SimpleNamespace(admin_listen="tcp:4000"))
    return clock.seconds()


def test_a_host_that_opens_slowly(monkeypatch: pytest.MonkeyPatch) -> None:
    assert wait_on_host(monkeypatch, opens_after=20, has_admin_port=True) >= 20


def test_a_host_with_only_a_web_server(monkeypatch: pytest.MonkeyPatch) -> None:
    assert wait_on_host(monkeypatch, opens_after=1, has_admin_port=False) < 2


def test_a_host_that_does_not_start(monkeypatch: pytest.MonkeyPatch) -> None:
    with pytest.raises(ToolError, match="has not started"):
        wait_on_host(monkeypatch, opens_after=1000, has_admin_port=False)
