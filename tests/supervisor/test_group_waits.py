"""A process says which group it waits for and why, and stays quiet otherwise."""

import io
import sys
from typing import Any

import pytest
from twisted.internet.defer import fail
from twisted.internet.task import Clock
from twisted.logger import LogEvent, formatEvent

from cartnet.base.logs.wait_notice import WAIT_REPEAT_SECONDS, WaitNotice
from cartnet.replication.client import member_dialer
from cartnet.replication.rpc.handshake import HandshakeError
from cartnet.supervisor.group_waits import GroupWaits
from tests.replication.client.scripted import ScriptedGroup, ScriptedMember, ok
from tests.replication.replica.listener_harness import logger


class WatchedGroup(ScriptedGroup):
    """A scripted shard, watched by a process whose log is recorded."""

    def __init__(self) -> None:
        super().__init__()
        self.stopped: str | None = None
        self._events: list[LogEvent] = []
        for member in self.members:
            self._serve_status(member)
        self.members[0].leads = True
        self.waits = GroupWaits(
            lambda: [self.group],
            {"s1": self.client()},
            self.world.clock,
            logger(self._events),
        )
        self.waits.start()

    def _serve_status(self, member: ScriptedMember) -> None:
        def answer(request: dict[str, Any]) -> dict[str, Any]:
            return ok(
                name=member.name,
                address=member.address,
                group="s1",
                state="alive",
                role="leader" if member.leads else "follower",
                stopped=self.stopped,
            )

        member.answer = answer

    def lines_after(self, seconds: float) -> list[str]:
        """Let time pass, and return the lines that were logged meanwhile."""
        self._events.clear()
        self.world.clock.run_for(seconds)
        return [formatEvent(event) for event in self._events]


def test_failover_is_quiet_and_a_healthy_group_costs_one_call() -> None:
    group = WatchedGroup()
    assert group.lines_after(10) == []
    assert [len(member.requests) for member in group.members] == [9, 1, 1]

    group.members[0].host.pause()
    assert group.lines_after(2) == []
    group.members[1].leads = True
    assert group.lines_after(20) == []


def test_lost_majority_is_reported_once_and_so_is_its_end() -> None:
    group = WatchedGroup()
    group.members[0].crash()
    group.members[1].host.pause()

    assert group.lines_after(60) == [
        "waiting for shard s1: a leader needs 2 replicas, but only s1r2 can be reached"
        " (s1r0 at 127.0.0.1:5005: not running; s1r1 at 127.0.0.1:5006: no answer)."
        " Start the missing replicas. Check the network and the hosts' load."
    ]

    group.members[1].host.resume()
    group.members[1].leads = True
    (line,) = group.lines_after(60)
    assert line.startswith("no longer waiting for shard s1, after ")


def test_running_group_without_a_leader() -> None:
    group = WatchedGroup()
    group.members[0].leads = False

    (line,) = group.lines_after(10)

    assert "s1: there is no leader among s1r0, s1r1, s1r2." in line


def test_stopped_group_is_reported_although_it_has_a_leader() -> None:
    group = WatchedGroup()
    group.stopped = "its replicas differ"

    (line,) = group.lines_after(10)

    assert "s1: the group has stopped: its replicas differ." in line


@pytest.mark.parametrize(
    ("failure", "words"),
    [
        ("certificate verify failed: CN=s1r0 has expired", "the replica's certificate"),
        ("tls alert certificate expired (...)", "this process's certificate"),
    ],
)
def test_expired_certificate(
    failure: str, words: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    error = HandshakeError(f"TLS: {failure}")
    monkeypatch.setattr(member_dialer, "dial", lambda *_: fail(error))

    (line,) = WatchedGroup().lines_after(10)

    assert f"5007: {words} or its issuer has expired). Renew it" in line


def test_nothing_is_reported_after_the_stop() -> None:
    group = WatchedGroup()
    for member in group.members:
        member.host.pause()
    group.lines_after(2)

    group.waits.stop()

    assert group.lines_after(60) == []


def test_terminal_gets_lasting_reasons_and_rare_reminders(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    terminal, clock = io.StringIO(), Clock()
    monkeypatch.setattr(sys, "__stderr__", terminal)
    notice = WaitNotice("the database", clock, logger([]))
    flapping = ["down"] * 10 + ["starting"] + ["read-only\n now"] * 10

    for reason in [*flapping * 3, *["down"] * int(WAIT_REPEAT_SECONDS), None, None]:
        notice.update(reason)
        clock.advance(1)

    assert terminal.getvalue().splitlines() == [
        "cartnet: waiting for the database: down",
        "cartnet: waiting for the database: read-only now",
        "cartnet: still waiting for the database, after 10 min: down",
        "cartnet: no longer waiting for the database, after 11 min",
    ]
