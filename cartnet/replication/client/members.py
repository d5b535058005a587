"""A client's links to a group's members, with leader search and deadlines."""

from __future__ import annotations

from functools import partial
from itertools import count
from typing import TYPE_CHECKING

import msgspec
from twisted.internet.defer import Deferred

from cartnet.base.limits import (
    ATTEMPT_SECONDS_MAX,
    LEADER_SEARCH_SECONDS_MAX,
    LEADER_SEARCH_SECONDS_MIN,
    PROBE_ANSWER_SECONDS_MAX,
    PROBE_SECONDS,
    SWEEP_SECONDS,
)
from cartnet.replication.client.leader_hint import Belief
from cartnet.replication.client.link import Link, UnansweredError
from cartnet.replication.rpc.requests import encode_request

if TYPE_CHECKING:
    from twisted.internet.interfaces import IDelayedCall

    from cartnet.base.environment import Seams
    from cartnet.replication.client.dial import Dial
    from cartnet.replication.cluster.membership_view import Book, Seats
    from cartnet.replication.cluster.topology import Group
    from cartnet.replication.rpc.replies import Reply


class Pulse(msgspec.Struct):
    """The fields of a ``heartbeat`` response that show whether a member leads."""

    term: int
    role: str


class Waiter:
    """A call that is waiting for a usable link.

    :ivar ready: fires with True when the caller should check again, and with False when
        the deadline has passed or the member cannot be reached.
    """

    __slots__ = ("deadline", "ready")

    def __init__(self, deadline: float) -> None:
        self.deadline = deadline
        self.ready: Deferred[bool] = Deferred()


class Members:
    """Keeps a link to each member of a group, and finds the leader.

    :ivar ids: the source of request ids, shared by all calls and watches.
    :ivar links: the links to the current members, by name.
    """

    def __init__(
        self, group: Group, seams: Seams, dial: Dial, book: Book | None = None
    ) -> None:
        self.ids = count(1)
        self._group = group
        self._clock = seams.clock
        self._random = seams.random
        self._belief = Belief()
        # In order of preference: in a healthy group the smallest address leads.
        self.links = {
            name: Link(group.member(name), dial, seams.clock, self)
            for name in group.preference
        }
        # Also includes replicas that are no longer, or not yet, members.
        self._known = dict(self.links)
        self._leaving: list[Link] = []
        self._dial = dial
        self._book = book
        self._seats: Seats | None = None
        self._for_leader: list[Waiter] = []
        self._for_any: list[Waiter] = []
        self._for_member: dict[str, list[Waiter]] = {}
        self._for_slot: list[Waiter] = []
        self._slots_released = 0
        self._search: IDelayedCall | None = None
        self._sweeping: IDelayedCall | None = None
        self._swept_at = 0.0
        self._stopped = False
        self._unwatch = None
        if book is not None:
            self._unwatch = book.watch(partial(self._renew, book))
            self._renew(book)

    @property
    def leader(self) -> str | None:
        """The member that is believed to lead."""
        return self._belief.leader

    def link(self, stale: bool) -> Link | None:
        """Return the leader's link if connected. With ``stale``, return any."""
        leader = self._belief.leader
        if leader is not None:
            link = self._known[leader]
            if link.connected:
                return link
        if stale:
            for link in self.links.values():
                if link.connected:
                    return link
        return None

    def link_to(self, name: str) -> Link:
        """Return the link to a replica, even if it is not a member now.

        :raises KeyError: no replica of this name is known.
        """
        return self._known[name]

    # --- membership changes ------------------------------------------------------

    def _renew(self, book: Book) -> None:
        group = book.topology.group(self._group.name)
        former, seats = self._seats, book.seats(group.name)
        if seats is None or seats is former or not group.members:
            return
        self._group, self._seats = group, seats
        for member in group.members:
            if member.name not in self._known:
                self._known[member.name] = Link(member, self._dial, self._clock, self)
            self._known[member.name].member = member
        # Learners come last, because they may have no data yet.
        names = sorted(group.preference, key=lambda name: name in group.learners)
        self._leaving += [one for one in self.links.values() if one.name not in names]
        self.links = {name: self._known[name] for name in names}
        if self._leaving:
            self.watch_time()
        if seats.epoch > (former.epoch if former else 0):
            # The group was recovered, and the known leader may belong to the old
            # majority.
            self._belief = Belief()
            if former is not None:
                for link in list(self._known.values()):
                    link.drop()

    def _let_go(self) -> None:
        """Close the idle links to removed members. Their watches then fail over."""
        for link in list(self._leaving):
            if not link.attempts:
                self._leaving.remove(link)
                link.drop()

    def _doubt(self) -> None:
        if self._book is not None:
            self._book.doubt(self._group.name)

    # --- waiting for a link ------------------------------------------------------

    def reach(self, stale: bool, deadline: float) -> Deferred[bool]:
        """Fire with True once :meth:`link` returns a link, or False at the deadline."""
        waiter = Waiter(deadline)
        (self._for_any if stale else self._for_leader).append(waiter)
        if self._stopped:
            self._expire(deadline)
        else:
            self.watch_time()
            if self._search is None:
                self._round()
        return waiter.ready

    def reach_member(self, link: Link, deadline: float) -> Deferred[bool]:
        """Fire with True once ``link`` is connected, or False if connecting fails."""
        waiter = Waiter(deadline)
        if link.connected or self._stopped:
            waiter.ready.callback(link.connected)
            return waiter.ready
        self._for_member.setdefault(link.name, []).append(waiter)
        self.watch_time()
        link.connect()
        return waiter.ready

    def reach_slot(self, deadline: float) -> Deferred[bool]:
        """Fire with True when a full link may have room, or False at the deadline."""
        waiter = Waiter(deadline)
        self._for_slot.append(waiter)
        self.watch_time()
        return waiter.ready

    def release(self) -> None:
        """Wake one call that is waiting for room, because another call has ended.

        The woken call may end at once and re-enter this method. Such releases are
        counted and handled in a loop, because recursion could overflow the stack.
        """
        if not self._for_slot:
            return
        self._slots_released += 1
        if self._slots_released > 1:
            return
        while self._slots_released:
            if self._for_slot:
                self._for_slot.pop(0).ready.callback(True)
            self._slots_released -= 1

    def _release_all(self) -> None:
        waiting, self._for_slot = self._for_slot, []
        for waiter in waiting:
            waiter.ready.callback(True)

    def _wake(self) -> None:
        if self._for_leader and self.link(stale=False) is not None:
            waiting, self._for_leader = self._for_leader, []
            for waiter in waiting:
                waiter.ready.callback(True)
        if self._for_any and self.link(stale=True) is not None:
            waiting, self._for_any = self._for_any, []
            for waiter in waiting:
                waiter.ready.callback(True)

    def _expire(self, now: float) -> None:
        late: list[Waiter] = []
        for waiting in (
            self._for_leader,
            self._for_any,
            self._for_slot,
            *self._for_member.values(),
        ):
            overdue = [waiter for waiter in waiting if waiter.deadline <= now]
            if overdue:
                waiting[:] = [waiter for waiter in waiting if waiter.deadline > now]
                late += overdue
        # Notify last, because a callback may add a new waiter to these lists.
        for waiter in late:
            waiter.ready.callback(False)

    # --- link events -------------------------------------------------------------

    def link_proven(self, link: Link, leads: bool) -> None:
        if leads and link.name in self._group.voters:
            self._belief.claims(link.name, None, self._clock.seconds())
        for waiter in self._for_member.pop(link.name, ()):
            waiter.ready.callback(True)
        self._wake()

    def link_lost(self, link: Link) -> None:
        self._belief.lost(link.name)
        for waiter in self._for_member.pop(link.name, ()):
            waiter.ready.callback(False)

    def denied(self, name: str, leader_address: object) -> None:
        """Handle a ``not_leader`` reply from ``name``, which may name the leader."""
        named = None
        for member in self._group.members:
            if leader_address in (member.address, member.name):
                named = member.name
        self._belief.denies(name, named, self._clock.seconds())
        if leader_address and named is None:
            self._doubt()

    # --- leader search -----------------------------------------------------------

    def _round(self) -> None:
        """Probe all voters in parallel, so that a hung one delays nothing."""
        self._search = None
        waiting = self._for_leader or (self._for_any and self.link(True) is None)
        if not waiting or self._stopped:
            return
        self._search = self._clock.callLater(
            self._random.uniform(LEADER_SEARCH_SECONDS_MIN, LEADER_SEARCH_SECONDS_MAX),
            self._round,
        )
        for link in list(self.links.values()):
            if link.name in self._group.learners:
                continue
            if not link.connected:
                link.connect()
            elif link.probed_at is None:
                self._probe(link)
        self._doubt()

    def _probe(self, link: Link) -> None:
        link.probed_at = self._clock.seconds()
        request_id = next(self.ids)
        link.feeds[request_id] = partial(self._pulse, link, request_id)
        link.say(encode_request(request_id, "heartbeat"))

    def _pulse(self, link: Link, request_id: int, reply: Reply | None) -> None:
        if reply is None:
            return
        del link.feeds[request_id]
        link.probed_at = None
        if reply.ok is None:
            return  # A member that cannot serve a heartbeat cannot be the leader.
        pulse = msgspec.json.decode(reply.ok, type=Pulse)
        now = self._clock.seconds()
        # Ignore a learner's claim: it predates a recovery, or our membership is stale.
        if pulse.role == "leader" and link.name not in self._group.learners:
            self._belief.claims(link.name, pulse.term, now)
            self._wake()
        elif self._belief.leader == link.name:
            self._belief.denies(link.name, None, now)

    # --- deadlines ---------------------------------------------------------------

    def watch_time(self) -> None:
        """Start the timer that enforces deadlines, unless it is running."""
        if self._sweeping is None and not self._stopped:
            self._swept_at = self._clock.seconds()
            self._sweeping = self._clock.callLater(SWEEP_SECONDS, self._sweep)

    def _sweep(self) -> None:
        self._sweeping = None
        now = self._clock.seconds()
        # If this process stalled, replies may be waiting unread in its sockets.
        held = now - self._swept_at > SWEEP_SECONDS + PROBE_SECONDS
        self._expire(now)
        self._release_all()
        self._let_go()
        busy = bool(
            self._for_leader
            or self._for_any
            or self._for_slot
            or any(self._for_member.values())
        )
        for link in list(self._known.values()):
            if link.attempts or link.probed_at is not None:
                busy = True
                self._sweep_link(link, now, held)
        if busy:
            self.watch_time()

    def _sweep_link(self, link: Link, now: float, held: bool) -> None:
        leads = link.name == self._belief.leader
        for request_id, attempt in list(link.attempts.items()):
            overdue = not leads and now - attempt.sent_at > ATTEMPT_SECONDS_MAX
            if now >= attempt.expires_at or (overdue and attempt.resend):
                link.abandon(request_id, UnansweredError(link.name))
        if link.probed_at is not None:
            if held:
                link.probed_at = now
            elif now - link.probed_at > PROBE_ANSWER_SECONDS_MAX:
                link.drop()
        elif link.attempts and not held:
            oldest = next(iter(link.attempts.values()))
            if now - max(link.heard_at, oldest.sent_at) > PROBE_SECONDS:
                self._probe(link)

    def stop(self) -> None:
        """Drop every connection, and fire all waiters with False."""
        self._stopped = True
        for timer in (self._search, self._sweeping):
            if timer is not None and timer.active():
                timer.cancel()
        self._search = self._sweeping = None
        if self._unwatch is not None:
            self._unwatch()
        for link in self._known.values():
            link.stop()
        self._expire(float("inf"))
