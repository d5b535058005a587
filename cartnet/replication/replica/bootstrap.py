"""Bootstraps a new group, and detects database files that were lost or rolled back.

Every database file has a random id. A replica with an empty file may have forgotten
votes and acknowledgements, so it must not vote. The exception is bootstrap: if every
member's file is new, nothing can have been forgotten. Each member then stores the ids
of all these *admitted* files (``founders`` in messages and on disk). A member that
missed the decision copies these ids from another member.

A file can be lost during bootstrap, so that one member has seen the old id and another
the new one. Each member therefore announces the ids that it has seen, and a replica
bootstraps only when all members announce the same ids. If all have seen the new file,
then nobody has bootstrapped with the lost one or ever will, except on the lost disk
itself. This relies on four rules:

- A replica learns a member's file ids in the order in which the member used them. It
  trusts only the replies to its own connections, which it makes one at a time. (A
  replaced file must not be put back before the group has formed.)
- A replica that has decided keeps announcing the ids that it had seen at that point,
  until the admitted ids are on its disk.
- Admitted ids are announced only once they are on disk.
- A replica ignores Raft messages until it knows the admitted ids, so that it has
  nothing to forget.

A replica whose file is not admitted still receives the log. It does not vote, campaign
or count towards a majority until a log entry, committed without it, admits the new file
in place of the lost one.

An old copy of an admitted file is just as dangerous. To detect one, each file counts
its starts, and each start (incarnation) has a random id. Peers store both on disk
before they rely on the member. A start count that was seen before with another id
reveals an old copy. A copy of a file that has since been replaced is discarded as soon
as the log shows the replacement, and its id is never admitted again.

After a membership change, the configuration file may list any subset of the members. A
replica that knows of such a change can only join. It never bootstraps, and announces no
file ids, so that nobody can bootstrap with it. A veto
(:mod:`cartnet.replication.replica.bootstrap_guard`) also makes a replica announce no
ids and never bootstrap.
"""

from dataclasses import dataclass

from cartnet.replication.raft.messages import Incarnation
from cartnet.replication.raft.quorum import majority
from cartnet.replication.rpc.handshake import Identity


@dataclass(frozen=True)
class Veto:
    """A replica's objection to forming a new group.

    :ivar is_data_lost: whether the group is known to have had data. Otherwise the
        replica is still finding out.
    """

    reason: str
    is_data_lost: bool = False


class Bootstrap:
    """One replica's knowledge of which database files in its group are admitted.

    :ivar founders: the registered database ids by replica name; empty before bootstrap.
    :ivar incarnations: the latest known incarnation of each admitted peer.
    :ivar voters: the voters of the latest cluster configuration.
    :ivar epoch: identifies the restore or recovery that produced the files in
        ``founders``; 0 if there has been none.
    :ivar veto: while this is set, the replica can join its group but not bootstrap it.
    :ivar held_reason: the reason why the leader accepts no data although the group has
        formed, or None.
    """

    def __init__(
        self,
        name: str,
        members: tuple[str, ...],
        incarnation: Incarnation,
        founders: dict[str, str],
        incarnations: dict[str, Incarnation],
        epoch: int = 0,
        join_epoch: int | None = None,
    ) -> None:
        """
        :param members: the names in the configuration file.
        :param join_epoch: if set, never bootstrap, and only join a group whose epoch is
            at least this.
        """
        assert name in members
        self.voters = members
        self.epoch = epoch
        self.veto: Veto | None = None
        self.held_reason: str | None = None
        self._join_epoch = join_epoch
        self._name = name
        self._others = tuple(member for member in members if member != name)
        self.incarnation = incarnation
        self.file_id = incarnation.file
        self.founders = founders
        self.incarnations = incarnations
        self._founders_persisted = bool(founders)
        self._identities: dict[str, Identity] = {}
        self._disconnected: set[str] = set()
        self._bootstrap_replies: dict[str, Identity] = {}
        self._last_file_ids: dict[str, str] = {}

    def record_handshake(self, identity: Identity, *, is_outbound: bool) -> bool:
        """Record the identity that a member presented in a completed handshake.

        :param is_outbound: this replica made the connection. Outbound connections to a
            member are sequential, so they show its incarnations in order. An inbound
            handshake may arrive late, so it is used only if it comes from the
            incarnation that the last outbound one reached.
        :return: whether the member's file id differs from the one seen before.
        """
        self._identities[identity.replica] = identity
        self._disconnected.discard(identity.replica)
        if identity.address or identity.epoch:
            self._join_epoch = max(self._join_epoch or 0, identity.epoch)
        if not self.founders and self._is_newer_reply(
            identity, is_outbound=is_outbound
        ):
            self._bootstrap_replies[identity.replica] = identity
        previous = self._last_file_ids.get(identity.replica)
        if identity.file:
            self._last_file_ids[identity.replica] = identity.file
        return previous not in (None, identity.file)

    def _is_newer_reply(self, identity: Identity, *, is_outbound: bool) -> bool:
        known = self._bootstrap_replies.get(identity.replica)
        if known is None or known.file_incarnation != identity.file_incarnation:
            return is_outbound
        # Two concurrent handshakes can complete out of order, so keep the newer
        # content.
        return bool(identity.founders) or len(identity.met) >= len(known.met)

    def record_disconnect(self, member: str) -> None:
        """Record that the outbound connection to a member was lost.

        The member's identity is kept until the next handshake, because its messages may
        still arrive on the inbound connection.
        """
        self._disconnected.add(member)

    def peer_version(self, member: str) -> int | None:
        """Return a member's newest format version, or None if disconnected."""
        identity = self._identities.get(member)
        return (
            None
            if identity is None or member in self._disconnected
            else identity.speaks
        )

    @property
    def admitted(self) -> bool:
        """Whether this replica's database is registered with the group."""
        return self.founders.get(self._name) == self.file_id

    def is_admitted(self, member: str) -> bool:
        """Return whether a member's database is registered, as far as we know."""
        identity = self._identities.get(member)
        if not self.founders:
            return True
        if identity is None:
            return member in self.founders
        is_known = identity.file == self.founders.get(member)
        return is_known and not self._has_old_copy(identity)

    def _has_old_copy(self, identity: Identity) -> bool:
        incarnation, known = (
            identity.file_incarnation,
            self.incarnations.get(identity.replica),
        )
        return (
            incarnation is not None
            and known is not None
            and incarnation.precedes(known)
        )

    def has_seen_newer_file(self, identity: Identity) -> bool:
        """Return whether a peer knows a newer copy of this replica's database."""
        known = identity.lives.get(self._name)
        return known is not None and self.incarnation.precedes(known)

    def update_incarnations(self) -> bool:
        """Record each registered peer's latest start. Return whether any changed."""
        if not self.founders:
            return False
        current = {
            name: incarnation
            for name, identity in self._identities.items()
            if (incarnation := identity.file_incarnation) is not None
            and self.is_admitted(name)
        }
        merged = {**self.incarnations, **current}
        is_new, self.incarnations = merged != self.incarnations, merged
        return is_new

    @property
    def stopped_reason(self) -> str | None:
        """The reason why the group can never reach a majority again, or None.

        If most files are lost or replaced, no majority is left to admit the new ones.
        """
        if self.veto is not None and not self.founders:
            # A member that has not replied may still have the data.
            is_lost = self.veto.is_data_lost and self.has_all_replies
            return self.veto.reason if is_lost else None
        if self.held_reason is not None:
            return self.held_reason
        if self._join_epoch is not None and not self.admitted:
            return None  # A joining replica's list of voters may be out of date.
        others = [voter for voter in self.voters if voter != self._name]
        lost = [voter for voter in others if not self.is_admitted(voter)]
        if self.founders and not self.admitted and self._name in self.voters:
            lost.append(self._name)
        members = len(self.voters)
        if members - len(lost) >= majority(members):
            return None
        files, are, them = (
            ("files", "are", "them") if len(lost) > 1 else ("file", "is", "it")
        )
        return (
            f"the database {files} of {' and '.join(sorted(lost))} {are} new "
            "or outdated, and the other members are too few to form the "
            f"majority that must register {them} with the group"
        )

    def unadmitted_file(self, member: str) -> str | None:
        """Return a member's database id if the group has yet to register it."""
        identity = self._identities.get(member)
        if identity is None or self.is_admitted(member) or self._has_old_copy(identity):
            return None
        return identity.file

    # --- before the group has formed --------------------------------------------------

    @property
    def announced_founders(self) -> dict[str, str]:
        """The registered database ids to send to peers; empty until they are saved."""
        return dict(self.founders) if self._founders_persisted else {}

    @property
    def seen_files(self) -> dict[str, str]:
        """The peers' database ids to announce. Empty once the group has formed."""
        if self._founders_persisted or not self._may_bootstrap:
            return {}
        return {
            name: identity.file
            for name, identity in self._bootstrap_replies.items()
            if identity.file is not None
        }

    @property
    def _may_bootstrap(self) -> bool:
        return self._join_epoch is None and self.veto is None

    @property
    def has_all_replies(self) -> bool:
        """Whether bootstrap is still in progress and every peer has replied."""
        return not self._founders_persisted and self._bootstrap_replies.keys() == set(
            self._others
        )

    @property
    def waiting_for(self) -> str:
        """A description of what bootstrap is still waiting for."""
        if self._join_epoch is not None:
            return (
                "this replica waits for a member that has the group's data, "
                "because the group's membership has changed (as shown by a "
                f"`-` in `replicas`, by the file {self._name}.joined or by "
                "another member)"
            )
        silent = [name for name in self._others if name not in self._bootstrap_replies]
        if silent:
            return f"no answer from {' and '.join(silent)}"
        if self.veto is not None:
            return self.veto.reason
        replies = self._bootstrap_replies.items()
        disagreeing = [name for name, reply in replies if self._disagrees(reply)]
        return (
            f"waiting for {' and '.join(disagreeing)} to agree with this "
            "replica on which database file each member has"
        )

    def decide_founders(self) -> dict[str, str] | None:
        """Decide which database ids form the new group.

        The call that makes the decision returns the ids. All other calls return None.

        The caller must write the ids to disk before anything else, and then call
        :meth:`mark_persisted`.
        """
        if self.founders:
            return None
        for identity in self._bootstrap_replies.values():
            if identity.founders and identity.epoch >= (self._join_epoch or 0):
                self.epoch = identity.epoch
                self.founders = dict(identity.founders)
                return self.founders
        if self._may_bootstrap and self._all_agree():
            self.founders = {self._name: self.file_id, **self.seen_files}
            return self.founders
        return None

    def _all_agree(self) -> bool:
        return self.has_all_replies and not any(
            map(self._disagrees, self._bootstrap_replies.values())
        )

    def _disagrees(self, reply: Identity) -> bool:
        """Return whether a peer has seen different database ids than this replica."""
        files = {self._name: self.file_id, **self.seen_files}
        return {reply.replica: reply.file, **reply.met} != files

    def mark_persisted(self, founders: dict[str, str]) -> None:
        """Set the registered database ids, which the caller has written to disk."""
        self.founders = founders
        self._founders_persisted = True
