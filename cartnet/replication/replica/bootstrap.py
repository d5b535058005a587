"""Bootstraps a new group, and detects database files that were lost or rolled back.

Every database file has a random id. A replica with an empty file may have forgotten
votes and acknowledgements, so it must not vote. The exception is bootstrap: if every
member's file is new, nothing can have been forgotten. Each member then stores the ids
of all these *admitted* files (``founders`` in messages and on disk). A member that
missed the decision copies them from another.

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
file ids, so that nobody can bootstrap with it.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from cartnet.replication.raft.quorum import majority

if TYPE_CHECKING:
    from cartnet.replication.raft.messages import Life
    from cartnet.replication.rpc.handshake import Identity


class Formation:
    """One replica's knowledge of which database files in its group are admitted.

    :ivar founders: the admitted file ids by replica name; empty before bootstrap.
    :ivar incarnations: the latest known incarnation of each admitted peer.
    :ivar voters: the voters of the latest cluster configuration.
    :ivar epoch: the restore or recovery that ``founders`` belongs to; 0 for none.
    """

    def __init__(
        self,
        name: str,
        members: tuple[str, ...],
        life: Life,
        founders: dict[str, str],
        lives: dict[str, Life],
        epoch: int = 0,
        joins: int | None = None,
    ) -> None:
        """:param members: the names in the configuration file.
        :param join_epoch: if set, never bootstrap, and only join a group whose epoch is
            at least this.
        """
        assert name in members
        self.voters = members
        self.epoch = epoch
        self._joins = joins
        self._name = name
        self._others = tuple(member for member in members if member != name)
        self.life = life
        self.file_id = life.file
        self.founders = founders
        self.lives = lives
        self._founders_kept = bool(founders)
        self._met: dict[str, Identity] = {}
        self._lost: set[str] = set()
        self._answers: dict[str, Identity] = {}
        self._files: dict[str, str] = {}

    def met(self, identity: Identity, *, answered: bool) -> bool:
        """Record the identity that a member presented in a completed handshake.

        :param is_outbound: this replica made the connection. Outbound connections to a
            member are sequential, so they show its incarnations in order. An inbound
            handshake may arrive late, so it is used only if it comes from the
            incarnation that the last outbound one reached.
        :return: whether the member's file id differs from the one seen before.
        """
        self._met[identity.replica] = identity
        self._lost.discard(identity.replica)
        if identity.address or identity.epoch:
            self._joins = max(self._joins or 0, identity.epoch)
        if not self.founders and self._is_news(identity, answered=answered):
            self._answers[identity.replica] = identity
        former = self._files.get(identity.replica)
        if identity.file:
            self._files[identity.replica] = identity.file
        return former not in (None, identity.file)

    def _is_news(self, identity: Identity, *, answered: bool) -> bool:
        known = self._answers.get(identity.replica)
        if known is None or known.life != identity.life:
            return answered
        # Two concurrent handshakes can complete out of order, so keep the newer
        # content.
        return bool(identity.founders) or len(identity.met) >= len(known.met)

    def lost(self, member: str) -> None:
        """Record that the outbound connection to a member was lost.

        Its identity is kept until the next handshake, because its messages may still
        arrive on the inbound connection.
        """
        self._lost.add(member)

    def speaks(self, member: str) -> int | None:
        """Return a member's newest format version, or None if disconnected."""
        identity = self._met.get(member)
        return None if identity is None or member in self._lost else identity.speaks

    @property
    def admitted(self) -> bool:
        """Whether this replica's own file is admitted."""
        return self.founders.get(self._name) == self.file_id

    def counts(self, member: str) -> bool:
        """Return whether a member's file is admitted, as far as this replica knows."""
        identity = self._met.get(member)
        if not self.founders:
            return True
        if identity is None:
            return member in self.founders
        is_known = identity.file == self.founders.get(member)
        return is_known and not self._has_old_copy(identity)

    def _has_old_copy(self, identity: Identity) -> bool:
        life, known = identity.life, self.lives.get(identity.replica)
        return life is not None and known is not None and life.precedes(known)

    def knows_newer(self, identity: Identity) -> bool:
        """Return whether a member has seen a later incarnation of this replica."""
        known = identity.lives.get(self._name)
        return known is not None and self.life.precedes(known)

    def note_lives(self) -> bool:
        """Record the incarnations of admitted peers. Return whether any has changed."""
        if not self.founders:
            return False
        met = {
            name: life
            for name, identity in self._met.items()
            if (life := identity.life) is not None and self.counts(name)
        }
        noted = {**self.lives, **met}
        is_new, self.lives = noted != self.lives, noted
        return is_new

    @property
    def stopped(self) -> str | None:
        """The reason why the group can never reach a majority again, or None.

        If most files are lost or replaced, no majority is left to admit the new ones.
        """
        if self._joins is not None and not self.admitted:
            return None  # A joining replica's list of voters may be out of date.
        others = [voter for voter in self.voters if voter != self._name]
        lost = [voter for voter in others if not self.counts(voter)]
        if self.founders and not self.admitted and self._name in self.voters:
            lost.append(self._name)
        members = len(self.voters)
        if members - len(lost) >= majority(members):
            return None
        files, are, them = (
            ("files", "are", "them") if len(lost) > 1 else ("file", "is", "it")
        )
        return (
            f"the {files} of {' and '.join(sorted(lost))} {are} not what the group"
            f" knows, and without {them} there is no majority that could admit {them}"
        )

    def new_file(self, member: str) -> str | None:
        """Return the id of a member's file if it is new and needs to be admitted."""
        identity = self._met.get(member)
        if identity is None or self.counts(member) or self._has_old_copy(identity):
            return None
        return identity.file

    # --- before the group has formed --------------------------------------------------

    @property
    def said_founders(self) -> dict[str, str]:
        """The admitted file ids to announce to peers; empty until they are on disk."""
        return dict(self.founders) if self._founders_kept else {}

    @property
    def files_met(self) -> dict[str, str]:
        """The peers' file ids to announce during bootstrap; empty afterwards."""
        if self._founders_kept or self._joins is not None:
            return {}
        return {
            name: identity.file
            for name, identity in self._answers.items()
            if identity.file is not None
        }

    @property
    def has_met_all(self) -> bool:
        """Whether bootstrap is still in progress and every peer has replied."""
        return not self._founders_kept and self._answers.keys() == set(self._others)

    @property
    def missing(self) -> str:
        """A description of what bootstrap is still waiting for."""
        if self._joins is not None:
            return (
                "its members have changed (a `-` among its replicas, the mark"
                f" {self._name}.joined or a member says so), so this replica waits for"
                " one that has the group's data"
            )
        silent = [name for name in self._others if name not in self._answers]
        if silent:
            return f"no answer from {' and '.join(silent)}"
        answers = self._answers.items()
        behind = [name for name, answer in answers if self._differs(answer)]
        return f"not all the same files were met by {' and '.join(behind)}"

    def found(self) -> dict[str, str] | None:
        """Decide on the admitted file ids if possible, and return them the first time.

        The caller must write them to disk before anything else, and then call
        :meth:`mark_persisted`.
        """
        if self.founders:
            return None
        for identity in self._answers.values():
            if identity.founders and identity.epoch >= (self._joins or 0):
                self.epoch = identity.epoch
                self.founders = dict(identity.founders)
                return self.founders
        if self._joins is None and self._all_have_met_the_same():
            self.founders = {self._name: self.file_id, **self.files_met}
            return self.founders
        return None

    def _all_have_met_the_same(self) -> bool:
        return self.has_met_all and not any(map(self._differs, self._answers.values()))

    def _differs(self, answer: Identity) -> bool:
        """Return whether a member has seen other file ids than this replica has."""
        files = {self._name: self.file_id, **self.files_met}
        return {answer.replica: answer.file, **answer.met} != files

    def kept(self, founders: dict[str, str]) -> None:
        """Set the admitted file ids, which the caller has written to disk."""
        self.founders = founders
        self._founders_kept = True
