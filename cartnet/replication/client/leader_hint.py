"""Tracks which member leads a group, based on what the members report."""

from cartnet.base.limits import LEADER_SEARCH_SECONDS_MAX, LEADER_SEARCH_SECONDS_MIN


class LeaderHint:
    """The member that a client believes to be the leader.

    A member's claim to lead is accepted, and the higher term wins a conflict. A
    redirect from another member is accepted until the named member denies that it
    leads.

    :ivar leader: the believed leader's name, or None.
    :ivar term: the term of the last accepted claim.
    """

    def __init__(self) -> None:
        self.leader: str | None = None
        self.term = 0
        self._denied_at: dict[str, float] = {}

    def record_claim(self, name: str, term: int | None, now: float) -> None:
        """Record that replica ``name`` claims to be the leader.

        A claim that was made in a handshake has no ``term``.
        """
        if self._has_denied(name, now - LEADER_SEARCH_SECONDS_MIN):
            # It leads but cannot serve yet, so wait for the next search round.
            return
        if term is None:
            if self.leader is None:
                self.leader = name
        elif self.leader is None or term >= self.term:
            # With no known leader, accept a lower term too: the group may have been
            # bootstrapped again, and a stale claim is soon corrected.
            self.term = term
            self.leader = name

    def record_denial(self, name: str, redirect: str | None, now: float) -> None:
        """Record that ``name`` is not the leader, and believes ``redirect`` to be."""
        self._denied_at[name] = now
        if self.leader is not None and self.leader != name:
            return
        if redirect is None or self._has_denied(
            redirect, now - LEADER_SEARCH_SECONDS_MAX
        ):
            # If two members redirected to each other, a call would bounce between them
            # as fast as the network allows.
            self.leader = None
        else:
            self.leader = redirect

    def record_unreachable(self, name: str) -> None:
        if self.leader == name:
            self.leader = None

    def _has_denied(self, name: str, since: float) -> bool:
        return self._denied_at.get(name, float("-inf")) > since
