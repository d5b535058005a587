"""A slow member is waited for, and a silent one is noticed even between stalls."""

from dataclasses import replace
from typing import Any

import msgspec
import pytest
from twisted.internet.defer import Deferred

from cartnet.base.errors import ApiError
from cartnet.base.limits import HELLO_SECONDS_MAX, SLOW_HOST_SECONDS_MAX
from cartnet.base.process_clock import ProcessClock
from cartnet.replication.client.group import GroupClient
from cartnet.verification.simulator.world import Host
from tests.replication.client.scripted import ScriptedGroup, ScriptedMember, error, ok


def connected_group() -> tuple[ScriptedGroup, GroupClient]:
    """Return a group whose first member leads, and a client that knows this."""
    group = ScriptedGroup()
    client = group.client(request_timeout=30)
    group.lead(0)
    group.members[0].answer = lambda request: ok(by=0)
    group.run(client.call("checkout", {}, resend=True))
    group.world.clock.run_for(0.2)
    group.members[0].requests.clear()
    return group, client


def pause_for(group: ScriptedGroup, host: Host, seconds: float) -> None:
    host.pause()
    group.world.clock.callLater(seconds, host.resume)


def answer_after(member: ScriptedMember, seconds: float) -> None:
    def answer(request: dict[str, Any]) -> None:
        reply = member.connections[-1].reply
        member.world.clock.callLater(seconds, reply, request["id"], ok(by=member.name))

    member.answer = answer


@pytest.mark.parametrize("seconds", [2, HELLO_SECONDS_MAX + 2])
def test_call_to_a_member_waits_for_the_connection(seconds: float) -> None:
    group = ScriptedGroup()
    group.members[2].answer = lambda request: ok()
    pause_for(group, group.members[2].host, seconds)

    assert group.run(group.client().call_member("s1r2", "status", timeout=9))


def test_call_to_a_member_outlasts_its_silence() -> None:
    group, client = connected_group()
    pause_for(group, group.members[0].host, 4)

    assert group.run(client.call_member("s1r0", "status", timeout=5))


@pytest.mark.parametrize("resend", [True, False])
def test_starved_leader_keeps_its_connection_and_its_calls(resend: bool) -> None:
    group, client = connected_group()
    leader = group.members[0]

    for _ in range(5):
        pause_for(group, leader.host, 1.5)
        group.run(client.call("checkout", {}, resend=resend))
        group.world.clock.run_for(0.1)

    assert (len(leader.connections), len(leader.requests)) == (1, 5)


def test_hung_leader_is_left_although_the_client_keeps_stalling() -> None:
    group, client = connected_group()
    clock, own_host = group.world.clock, group.world.hosts["client"]
    group.members[0].hangs = True
    group.lead(1)
    group.members[1].answer = lambda request: ok(by=1)
    replies: list[msgspec.Raw] = []
    client.call("checkout", {}, resend=True).addCallback(replies.append)

    for _ in range(10):
        pause_for(group, own_host, 0.4)
        clock.run_for(0.44)

    assert [msgspec.json.decode(each) for each in replies] == [{"by": 1}]


def test_stall_of_both_sides_is_excused() -> None:
    group, client = connected_group()
    clock, leader = group.world.clock, group.members[0]
    pause_for(group, leader.host, 2.6)
    call = client.call("checkout", {}, resend=True)
    clock.run_for(0.5)  # A probe is outstanding by now.
    pause_for(group, group.world.hosts["client"], 2)
    clock.run_for(2.05)

    assert client.leader == leader.name
    assert group.run(call)


def test_member_that_stays_silent_is_disconnected() -> None:
    group, client = connected_group()
    group.members[0].hangs = True

    with pytest.raises(ApiError, match="did not reply"):
        group.run(client.call_member("s1r0", "status"), SLOW_HOST_SECONDS_MAX + 2)


def test_subscription_leaves_a_silent_member() -> None:
    group, client = connected_group()
    for member in group.members:
        member.answer = lambda request: ok()
    client.watch("watch_inventory", dict, lambda event: None)
    group.world.clock.run_for(0.1)
    (source,) = [each for each in group.members if each.requests]
    source.hangs = True

    call = Deferred.fromCoroutine(client.call_member(source.name, "status"))
    call.addErrback(lambda failure: None)
    group.world.clock.run_for(1.5)

    assert sum("watch_inventory" in each.calls for each in group.members) == 2


def test_any_member_may_answer_until_the_deadline() -> None:
    group, client = connected_group()
    for member in group.members:
        answer_after(member, 2.5)
    deadline = group.world.clock.seconds() + 3

    reply = group.run(client.call_any_member("find", {}, deadline=deadline))

    assert msgspec.json.decode(reply) == {"by": "s1r0"}


def test_next_member_is_asked_when_one_hangs() -> None:
    group, client = connected_group()
    for member in group.members:
        answer_after(member, 0)
    group.members[0].hangs = True

    for seconds in (2, 0.5):  # The second call avoids the member.
        deadline = group.world.clock.seconds() + seconds
        assert group.run(client.call_any_member("find", {}, deadline=deadline))


def test_write_that_cannot_be_resent_ends_once_another_member_leads() -> None:
    group, client = connected_group()
    group.members[0].hangs = True
    group.lead(1)

    with pytest.raises(ApiError, match="may or may not have taken effect"):
        group.run(client.call("checkout", {}, resend=False), 1.2)

    assert group.members[1].requests == []


def test_call_to_a_silent_member_ignores_the_new_leader() -> None:
    group, client = connected_group()
    group.members[0].answer = lambda request: ok()
    group.members[1].leads, group.members[1].term = True, 9
    group.members[1].answer = lambda request: ok()
    pause_for(group, group.members[0].host, 4)
    call = Deferred.fromCoroutine(client.call_member("s1r0", "status"))

    assert group.run(client.call("checkout", {}, resend=True), 1.2)
    assert group.run(call)


def test_member_that_works_through_a_backlog_is_not_silent() -> None:
    group, client = connected_group()
    clock, leader = group.world.clock, group.members[0]
    leader.hangs = True  # It never gets as far as the probe.
    calls = [client.call("checkout", {}, resend=False) for _ in range(30)]

    for index, call in enumerate(calls):
        clock.run_for(0.4)
        leader.connections[0].reply(leader.requests[index]["id"], ok())
        assert group.run(call)
        assert client.leader == leader.name


def test_stale_read_goes_to_a_member_that_ends_its_silence_with_an_error() -> None:
    group = ScriptedGroup(size=1)
    client, (member,) = group.client(), group.members
    member.answer = lambda request: ok()
    group.run(client.call_member("s1r0", "status"))
    member.hangs = True
    with pytest.raises(ApiError):
        group.run(client.call_member("s1r0", "status", timeout=1))
    member.hangs = False

    read = client.call("find", {}, stale=True, resend=True)
    probe_id = member.requests[-1]["id"] + 1
    member.connections[0].reply(probe_id, error("overloaded"))

    assert group.run(read, 0.5)


def test_leader_is_found_although_its_reply_to_a_probe_was_cut_short() -> None:
    group = ScriptedGroup(size=1)
    client, (member,) = group.client(request_timeout=30), group.members
    member.answer = lambda request: ok()
    group.run(client.call_member("s1r0", "status"))
    group.lead(0)
    (end,) = group.world.network.transports(member.host.name)
    end.tamper = lambda _, line: line[:5]

    assert group.run(client.call("checkout", {}, resend=True), 2)


def test_client_may_be_stopped_by_a_call_that_expires() -> None:
    group, client = connected_group()
    group.members[0].hangs = True
    calls = [
        Deferred.fromCoroutine(client.call_member("s1r0", "status", timeout=1))
        for _ in range(2)
    ]
    calls[0].addErrback(lambda failure: client.stop())

    with pytest.raises(ApiError, match="did not reply"):
        group.run(calls[1])


def test_silent_group_gets_no_grace_after_the_deadline() -> None:
    group, client = connected_group()
    for member in group.members:
        member.hangs = True
    deadline = group.world.clock.seconds() + 1

    with pytest.raises(ApiError):
        group.run(client.call("checkout", {}, resend=True, deadline=deadline), 1.1)


def stalling_client(group: ScriptedGroup) -> GroupClient:
    """Return a client that has a server's clock, and knows the leader."""
    host = group.world.host("client")
    clock = ProcessClock(host.environment.clock, lambda: 0, 3, lambda _: None)
    clock.start()
    host.environment = replace(host.environment, clock=clock)
    client = group.client(request_timeout=3)
    group.lead(0)
    group.members[0].answer = lambda request: ok(by=0)
    group.run(client.call("checkout", {}, resend=True))
    return client


def test_call_outlasts_a_stall_of_its_own_process() -> None:
    group = ScriptedGroup()
    client = stalling_client(group)

    call = client.call("checkout", {}, resend=False)
    pause_for(group, group.members[0].host, 4.2)
    pause_for(group, group.world.hosts["client"], 4)

    assert group.run(call)


def test_stalls_do_not_hide_a_hung_leader() -> None:
    """By the client's own clock, less than a second passes."""
    group = ScriptedGroup()
    client = stalling_client(group)
    group.members[0].hangs = True
    group.lead(1)
    group.members[1].answer = lambda request: ok(by=1)
    replies: list[msgspec.Raw] = []
    client.call("checkout", {}, resend=True).addCallback(replies.append)

    for _ in range(4):
        pause_for(group, group.world.hosts["client"], 1)
        group.world.clock.run_for(1.02)
    group.world.clock.run_for(0.05)

    assert [msgspec.json.decode(each) for each in replies] == [{"by": 1}]
