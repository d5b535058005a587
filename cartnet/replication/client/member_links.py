"""A client's connections to a group's replicas, with leader search and deadlines."""

from functools import partial
from itertools import count
from typing import Final

import msgspec
from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IDelayedCall

from cartnet.base.environment import Environment
from cartnet.base.limits import (
    LEADER_SEARCH_SECONDS_MAX,
    LEADER_SEARCH_SECONDS_MIN,
    RESPONSE_GRACE_SECONDS,
    SLOW_HOST_SECONDS_MAX,
    SWEEP_SECONDS,
)
from cartnet.replication.client.leader_hint import LeaderHint
from cartnet.replication.client.link import Link, UnansweredError
from cartnet.replication.client.member_dialer import Dial
from cartnet.replication.cluster.membership_view import MembershipReport, MembershipView
from cartnet.replication.cluster.topology import Group
from cartnet.replication.rpc.replies import Reply
from cartnet.replication.rpc.requests import encode_request

PROBE_SECONDS: Final = 0.25
"""A replica that has unanswered calls is sent a heartbeat request after it has been
silent for this long.
"""

PROBE_TIMEOUT_SECONDS: Final = 0.6
"""A member that does not answer a probe within this time counts as silent. It gets no
calls that another member could serve, but keeps its connection, as it may just be slow.
"""

ATTEMPT_SECONDS_MAX: Final = 1.0
"""A call is retried if a member that no longer leads has not answered it within this
time, and another member can take it.
"""


class LeaderStatus(msgspec.Struct):
    """The fields of a ``heartbeat`` response that show if a member is the leader."""

    term: int
    role: str


class _LinkWaiter:
    """A call that is waiting for a usable link.

    :ivar ready: fires with True when the caller should check again, and with False when
        the deadline has passed or the member cannot be reached.
    """

    __slots__ = ("deadline", "ready")

    def __init__(self, deadline: float) -> None:
        self.deadline = deadline
        self.ready: Deferred[bool] = Deferred()


class MemberLinks:
    """Keeps a connection (link) to each member of a group, and finds the leader.

    :ivar ids: the source of request ids, shared by all calls and subscriptions.
    :ivar links: the links to the current members, by name.
    """

    def __init__(
        self,
        group: Group,
        environment: Environment,
        dial: Dial,
        view: MembershipView | None = None,
    ) -> None:
        self.ids = count(1)
        self._group = group
        # Stalls extend the calls' deadlines, but must not hide a dead member.
        self._clock = environment.clock
        self._real_clock = environment.real_clock
        self._random = environment.random
        self._leader_hint = LeaderHint()
        # In order of preference: in a healthy group the smallest address leads.
        self.links = {
            name: Link(group.member(name), dial, self._real_clock, self)
            for name in group.preference
        }
        # Also includes replicas that are no longer, or not yet, members.
        self._all_links = dict(self.links)
        self._removed_links: list[Link] = []
        self._dial = dial
        self._view = view
        self._membership: MembershipReport | None = None
        self._leader_waiters: list[_LinkWaiter] = []
        self._any_member_waiters: list[_LinkWaiter] = []
        self._member_waiters: dict[str, list[_LinkWaiter]] = {}
        self._slot_waiters: list[_LinkWaiter] = []
        self._slots_released = 0
        self._search_timer: IDelayedCall | None = None
        self._sweep_timer: IDelayedCall | None = None
        self._swept_at = 0.0
        self._stopped = False
        self._unwatch = None
        if view is not None:
            self._unwatch = view.watch(partial(self._update_members, view))
            self._update_members(view)

    @property
    def leader(self) -> str | None:
        """The member that is believed to lead."""
        return self._leader_hint.leader

    def link(self, stale: bool) -> Link | None:
        """Return the connection to the leader, or None if there is none.

        With ``stale`` set, a connection to any member will do. Silent members are left
        out.
        """
        leader = self._leader_hint.leader
        if leader is not None:
            link = self._all_links[leader]
            if link.is_responsive:
                return link
        if stale:
            for link in self.links.values():
                if link.is_responsive:
                    return link
        return None

    def link_to(self, name: str) -> Link:
        """Return the link to a replica, even if it is not a member now.

        :raises KeyError: no replica of this name is known.
        """
        return self._all_links[name]

    # --- membership changes ------------------------------------------------------

    def _update_members(self, view: MembershipView) -> None:
        group = view.topology.group(self._group.name)
        previous, membership = self._membership, view.latest_report(group.name)
        if not group.members or (membership is previous and group == self._group):
            return
        self._group, self._membership = group, membership
        for member in group.members:
            if member.name not in self._all_links:
                self._all_links[member.name] = Link(
                    member, self._dial, self._real_clock, self
                )
            self._all_links[member.name].member = member
        # Learners come last, because they may have no data yet.
        names = sorted(group.preference, key=lambda name: name in group.learners)
        self._removed_links += [
            link for link in self.links.values() if link.name not in names
        ]
        self.links = {name: self._all_links[name] for name in names}
        if self._removed_links:
            self.schedule_sweep()
        if membership and membership.epoch > (previous.epoch if previous else 0):
            # The group was recovered, and the known leader may belong to the old
            # majority.
            self._leader_hint = LeaderHint()
            if previous is not None:
                for link in list(self._all_links.values()):
                    link.drop()

    def _close_removed_links(self) -> None:
        """Close idle connections to removed members, moving their subscriptions."""
        for link in list(self._removed_links):
            if not link.attempts:
                self._removed_links.remove(link)
                link.drop()

    def _request_refresh(self) -> None:
        if self._view is not None:
            self._view.request_refresh(self._group.name)

    # --- waiting for a link ------------------------------------------------------

    def wait_for_link(self, stale: bool, deadline: float) -> Deferred[bool]:
        """Fire with True once :meth:`link` returns a link, or False at the deadline."""
        waiter = _LinkWaiter(deadline)
        (self._any_member_waiters if stale else self._leader_waiters).append(waiter)
        if self._stopped:
            self._expire(deadline)
        else:
            self.schedule_sweep()
            if self._search_timer is None:
                self._search_for_leader()
        return waiter.ready

    def wait_for_member(self, link: Link, deadline: float) -> Deferred[bool]:
        """Fire with True once ``link`` is connected, or False if it is refused.

        An attempt that times out is repeated. At the deadline, fire with False; the
        handshake continues, so that later calls can use the link.
        """
        waiter = _LinkWaiter(deadline)
        if link.connected or self._stopped:
            waiter.ready.callback(link.connected)
            return waiter.ready
        self._member_waiters.setdefault(link.name, []).append(waiter)
        self.schedule_sweep()
        link.connect()
        return waiter.ready

    def wait_for_slot(self, deadline: float) -> Deferred[bool]:
        """Fire with True when a busy connection may have room for another call.

        Fire with False at the deadline.
        """
        waiter = _LinkWaiter(deadline)
        self._slot_waiters.append(waiter)
        self.schedule_sweep()
        return waiter.ready

    def release_slot(self) -> None:
        """Wake one call that is waiting for room, because another call has ended.

        The woken call may end at once and re-enter this method. Such releases are
        counted and handled in a loop, because recursion could overflow the stack.
        """
        if not self._slot_waiters:
            return
        self._slots_released += 1
        if self._slots_released > 1:
            return
        while self._slots_released:
            if self._slot_waiters:
                self._slot_waiters.pop(0).ready.callback(True)
            self._slots_released -= 1

    def _wake_slot_waiters(self) -> None:
        waiting, self._slot_waiters = self._slot_waiters, []
        for waiter in waiting:
            waiter.ready.callback(True)

    def _wake(self) -> None:
        if self._leader_waiters and self.link(stale=False) is not None:
            waiting, self._leader_waiters = self._leader_waiters, []
            for waiter in waiting:
                waiter.ready.callback(True)
        if self._any_member_waiters and self.link(stale=True) is not None:
            waiting, self._any_member_waiters = self._any_member_waiters, []
            for waiter in waiting:
                waiter.ready.callback(True)

    def _expire(self, now: float) -> None:
        late: list[_LinkWaiter] = []
        for waiting in (
            self._leader_waiters,
            self._any_member_waiters,
            self._slot_waiters,
            *self._member_waiters.values(),
        ):
            overdue = [waiter for waiter in waiting if waiter.deadline <= now]
            if overdue:
                waiting[:] = [waiter for waiter in waiting if waiter.deadline > now]
                late += overdue
        # Notify last, because a callback may add a new waiter to these lists.
        for waiter in late:
            waiter.ready.callback(False)

    # --- link events -------------------------------------------------------------

    def on_link_up(self, link: Link, leads: bool) -> None:
        if leads and link.name in self._group.voters:
            self._leader_hint.record_claim(link.name, None, self._real_clock.seconds())
        for waiter in self._member_waiters.pop(link.name, ()):
            waiter.ready.callback(True)
        self._wake()

    def on_link_lost(self, link: Link) -> None:
        self._leader_hint.record_unreachable(link.name)
        if link.has_timed_out and self._member_waiters.get(link.name):
            link.connect()
            return
        for waiter in self._member_waiters.pop(link.name, ()):
            waiter.ready.callback(False)

    def on_not_leader(self, name: str, leader_address: object) -> None:
        """Handle a ``not_leader`` reply from ``name``, which may name the leader."""
        redirect = None
        for member in self._group.members:
            if leader_address in (member.address, member.name):
                redirect = member.name
        self._leader_hint.record_denial(name, redirect, self._real_clock.seconds())
        if leader_address and redirect is None:
            self._request_refresh()

    # --- leader search -----------------------------------------------------------

    def _search_for_leader(self) -> None:
        """Ask the voters again and again, while calls wait for a link."""
        self._search_timer = None
        waiting = self._leader_waiters or (
            self._any_member_waiters and self.link(True) is None
        )
        if not waiting or self._stopped:
            return
        self._search_timer = self._real_clock.callLater(
            self._random.uniform(LEADER_SEARCH_SECONDS_MIN, LEADER_SEARCH_SECONDS_MAX),
            self._search_for_leader,
        )
        self._ask_voters()

    def _ask_voters(self) -> None:
        """Ask all voters in parallel who leads, so that a hung one causes no delay."""
        for link in list(self.links.values()):
            if link.name in self._group.learners:
                continue
            if not link.connected:
                link.connect()
            elif link.probed_at is None:
                self._probe(link)
        self._request_refresh()

    def _probe(self, link: Link) -> None:
        link.probed_at = self._real_clock.seconds()
        request_id = next(self.ids)
        link.feeds[request_id] = partial(self._on_probe_reply, link, request_id)
        link.send_line(encode_request(request_id, "heartbeat"))
        self.schedule_sweep()

    def _on_probe_reply(self, link: Link, request_id: int, reply: Reply | None) -> None:
        if reply is None:
            return
        del link.feeds[request_id]
        link.end_probe()
        # A member that cannot serve a heartbeat cannot be the leader.
        if reply.ok is not None:
            self._record_role(link, msgspec.json.decode(reply.ok, type=LeaderStatus))
        self._wake()

    def _record_role(self, link: Link, status: LeaderStatus) -> None:
        now = self._real_clock.seconds()
        # Ignore a learner's claim to be leader. Either the claim dates from before a
        # recovery, or our list of members is out of date.
        if status.role == "leader" and link.name not in self._group.learners:
            self._leader_hint.record_claim(link.name, status.term, now)
        elif self._leader_hint.leader == link.name:
            self._leader_hint.record_denial(link.name, None, now)

    # --- deadlines ---------------------------------------------------------------

    def schedule_sweep(self) -> None:
        """Start the timer that enforces deadlines, unless it is running."""
        if self._sweep_timer is None and not self._stopped:
            self._swept_at = self._real_clock.seconds()
            self._sweep_timer = self._real_clock.callLater(SWEEP_SECONDS, self._sweep)

    def _sweep(self) -> None:
        self._sweep_timer = None
        now = self._real_clock.seconds()
        was_stalled = now - self._swept_at > SWEEP_SECONDS + PROBE_SECONDS
        self._expire(self._clock.seconds())
        self._wake()  # A silent member may have replied to a call.
        self._wake_slot_waiters()
        self._close_removed_links()
        busy = bool(
            self._leader_waiters
            or self._any_member_waiters
            or self._slot_waiters
            or any(self._member_waiters.values())
        )
        for link in list(self._all_links.values()):
            if link.attempts or link.probed_at is not None:
                busy = True
                self._check_silence(link, now, was_stalled)
                self._sweep_attempts(link, now)
        if busy:
            self.schedule_sweep()

    def _check_silence(self, link: Link, now: float, was_stalled: bool) -> None:
        """Probe a quiet member, avoid a silent one, and at last disconnect it."""
        if link.probed_at is None:
            oldest = next(iter(link.attempts.values()))
            if now - max(link.last_received_at, oldest.sent_at) > PROBE_SECONDS:
                self._probe(link)
        elif link.silent_since is not None:
            if now - link.silent_since > SLOW_HOST_SECONDS_MAX:
                link.drop()
        elif was_stalled and not link.is_excused:
            # The reply may be waiting unread, or the member may be in this process and
            # have stalled too. Excusing every stall would hide a dead member for good.
            link.probed_at, link.is_excused = now, True
        elif now - link.probed_at > PROBE_TIMEOUT_SECONDS:
            link.silent_since = now
            # A truncated probe or reply is noticed only when another line follows it,
            # which then ends the connection. So send one, and ignore its reply.
            link.send_line(encode_request(next(self.ids), "heartbeat"))
            self._leader_hint.record_unreachable(link.name)
            for listener in list(link.silence_listeners.values()):
                listener()

    def _sweep_attempts(self, link: Link, now: float) -> None:
        """Abandon the calls that have expired, or that another member could serve.

        A call that must not be resent then fails, so it leaves only a silent member.
        """
        is_stuck = False
        deadline_now = self._clock.seconds()
        for request_id, attempt in list(link.attempts.items()):
            is_overdue = not link.is_responsive or (
                attempt.resend
                and link.name != self._leader_hint.leader
                and now - attempt.sent_at > ATTEMPT_SECONDS_MAX
            )
            should_move = is_overdue and not attempt.is_pinned
            can_move = should_move and self.link(attempt.stale) not in (None, link)
            has_grace = link.is_responsive and not attempt.is_pinned
            grace = RESPONSE_GRACE_SECONDS if has_grace else 0
            if can_move or deadline_now >= attempt.deadline + grace:
                link.abandon(request_id, UnansweredError(link.name))
            elif should_move:
                is_stuck = True
        if is_stuck and self._search_timer is None:
            self._ask_voters()

    def stop(self) -> None:
        """Drop every connection, and fire all waiters with False."""
        self._stopped = True
        for timer in (self._search_timer, self._sweep_timer):
            if timer is not None and timer.active():
                timer.cancel()
        self._search_timer = self._sweep_timer = None
        if self._unwatch is not None:
            self._unwatch()
        for link in self._all_links.values():
            link.stop()
        self._expire(float("inf"))
