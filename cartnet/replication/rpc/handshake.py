"""The handshake of two processes of a cluster, sans I/O.

::

    dialer                          listener
      hello, challenge       ->
                             <-       hello in brief, challenge
      proof                  ->
                             <-       proof, hello

A hello says who one is; in brief, no more than that the right one was reached, since
anybody may have asked. A proof is an HMAC-SHA256 (RFC 2104) under the cluster's secret,
over the side it is from and all hellos, so that neither a proof of the other side nor
one of an earlier connection is of use. Whoever finds a difference that matters closes
the connection, and says in one line what differs.

A challenge begins with the newest version that its side speaks, as in ``r3.8f1c...``:
release 0.1.0 takes any challenge, but refuses a hello with a field more. The proofs
cover it. That release says nothing of versions, and knows no hello with a proof: its
members get the whole one at once, as long as their group lets them in at all, and for
its clients the brief one will do.
"""

from __future__ import annotations

import hashlib
import hmac
import re
from collections.abc import Callable
from typing import Annotated, Final, Literal

import msgspec
from msgspec.structs import replace

from cartnet.base import versions
from cartnet.base.limits import HELLO_MEMBERS_MAX, HELLO_STRING_CHARACTERS_MAX
from cartnet.base.quoting import one_line, shown
from cartnet.replication.raft.messages import Life

HANDSHAKE: Final = 1
"""The version of the handshake's own lines, the same in every release; what is said
after them goes by :mod:`cartnet.base.versions`."""

_HELLO: Final = re.compile(rb'\s*\{\s*"hello"\s*:')
_SPEAKS: Final = re.compile(r"r(\d{1,9})\.")

Name = Annotated[str, msgspec.Meta(max_length=HELLO_STRING_CHARACTERS_MAX)]
Files = Annotated[dict[Name, Name], msgspec.Meta(max_length=HELLO_MEMBERS_MAX)]
Lives = Annotated[dict[Name, Life], msgspec.Meta(max_length=HELLO_MEMBERS_MAX)]
Purpose = Literal["peer", "client", "supervisor"]
Side = Literal["dialer", "listener"]


class Identity(
    msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True
):
    """Who speaks.

    :ivar group: the replica's, empty for one who is no replica.
    :ivar replica: its name, or a tool's.
    :ivar purpose: ``peer`` to send Raft's messages, ``client`` to send requests,
        ``supervisor`` to send ``supervise`` alone, which even a replica that was paused
        or isolated on purpose takes.
    :ivar members: the hash of the group's members, as this process has them.
    :ivar incarnation: random, drawn when the replica started.
    :ivar file: the random id of its database, null before that is read.
    :ivar starts: how often a replica has started on that, this time included.
    :ivar lives: of the other members, as it has last met them and does not forget.
    :ivar founders: the file ids with which its group was formed, by replica name;
        empty before.
    :ivar met: the file ids, by replica name, of the other members that have answered
        its own dials since it started; empty once it says who the founders are.
    :ivar group_id: the group's founding id, null until it has applied that.
    :ivar leads: whether it leads its group.
    :ivar address: where it listens, once its group has changed its members or it is to
        join one: the other side may never have heard of it.
    :ivar epoch: of the restore or recovery that it goes on from; 0 for none.
    :ivar speaks: of the other side, the newest version that it speaks; its challenge
        says it, so nobody puts it here before sending.
    """

    cluster: Name
    replica: Name
    purpose: Purpose
    group: Name = ""
    members: Name = ""
    incarnation: Name = ""
    file: Name | None = None
    starts: int = 0
    lives: Lives = msgspec.field(default_factory=dict)
    founders: Files = msgspec.field(default_factory=dict)
    met: Files = msgspec.field(default_factory=dict)
    group_id: Name | None = None
    leads: bool = False
    speaks: int = versions.FIRST
    address: Name = ""
    epoch: int = 0

    def told_to(self, version: int) -> Identity:
        """As much of it as one can read who speaks ``version``."""
        return (
            self if version >= versions.ROSTERS else replace(self, address="", epoch=0)
        )

    def supersedes(self, other: Identity) -> bool:
        """Whether ``other`` has this group's data from before a restore or recovery."""
        ids = {self.group_id, other.group_id} - {None}
        same_group = self.group == other.group and len(ids) <= 1
        return same_group and bool(other.founders) and self.epoch > other.epoch

    def brief_for(self, dialer: Identity) -> Identity:
        """Return the part that a dialer gets before it has proved itself.

        A superseded replica is told the epoch, so that it completes the handshake even
        if it expected another name at this address.
        """
        return Identity(
            self.cluster,
            self.replica,
            self.purpose,
            self.group,
            leads=self.leads,
            epoch=self.epoch if self.supersedes(dialer) else 0,
        )

    @property
    def life(self) -> Life | None:
        """The start that it speaks for, None before its file is read."""
        if self.file is None:
            return None
        return Life(self.file, self.starts, self.incarnation)


class _Hello(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    hello: Identity
    challenge: Name
    version: int


class _Version(msgspec.Struct, frozen=True):
    version: int


class _Proof(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    proof: Name
    hello: msgspec.Raw | msgspec.UnsetType = msgspec.UNSET


_decode_hello = msgspec.json.Decoder(_Hello).decode
_decode_version = msgspec.json.Decoder(_Version).decode
_decode_proof = msgspec.json.Decoder(_Proof).decode
_decode_identity = msgspec.json.Decoder(Identity).decode


class HelloRefused(Exception):
    """The two do not belong together; the message says what differs."""


class NotYet(HelloRefused):
    """They may belong together, but one of them cannot say so before it has begun."""


class Handshake:
    """One side of one handshake.

    :ivar peer: who is at the other end; believe it only once :attr:`done`, and
        until then a listener has said it in brief.
    :ivar done: both sides have proved that they know the secret.
    """

    def __init__(
        self,
        side: Side,
        identity: Callable[[], Identity],
        challenge: str,
        secrets: tuple[bytes, ...],
        check: Callable[[Identity], str | None],
    ) -> None:
        """
        :param identity: asked for at the moment it is sent.
        :param challenge: random, never used before.
        :param secrets: the first one is what this side proves to know; any is believed.
        :param check: says why the other one is unwelcome, None where it is welcome;
            may raise :class:`NotYet`.
        """
        self.peer: Identity | None = None
        self.done = False
        self._side: Side = side
        self._identity = identity
        self._challenge = f"r{versions.NEWEST}.{challenge}"
        self._secrets = secrets
        self._check = check
        self._lines: dict[Side, bytes] = {}

    def start(self) -> bytes:
        """The line that the dialer begins with."""
        assert self._side == "dialer"
        return self._say_hello(self._identity())

    def receive(self, line: bytes) -> bytes | None:
        """Take the other side's next line; return the one to answer with, if any.

        :raises HelloRefused: the handshake has failed.
        """
        assert not self.done
        try:
            if self.peer is None:
                return self._take_hello(line)
            return self._take_proof(line)
        except (msgspec.MsgspecError, UnicodeDecodeError, RecursionError):
            wanted = "a hello" if self.peer is None else "a proof"
            raise HelloRefused(f"{shown(line)} came instead of {wanted}") from None

    def _say_hello(self, identity: Identity) -> bytes:
        hello = _Hello(identity, self._challenge, HANDSHAKE)
        self._lines[self._side] = line = msgspec.json.encode(hello)
        return line

    def _take_hello(self, line: bytes) -> bytes:
        # Of another version nothing else may be readable.
        version = _decode_version(line).version
        if version != HANDSHAKE:
            raise HelloRefused(f"protocol version {shown(version)}, here {HANDSHAKE}")
        hello = _decode_hello(line)
        speaks = _SPEAKS.match(hello.challenge)
        theirs = hello.hello
        if speaks is not None:
            theirs = replace(theirs, speaks=int(speaks[1]))
        mine = self._identity().told_to(theirs.speaks)
        if theirs.cluster != mine.cluster:
            raise HelloRefused(
                f"cluster {shown(theirs.cluster)}, here {shown(mine.cluster)}"
            )
        if self._side == "listener":
            self._meet(theirs)
            self._lines["dialer"] = line
            whole = theirs.purpose == "peer" and not _takes_more(theirs)
            return self._say_hello(mine if whole else mine.brief_for(theirs))
        # What is not said yet is taken for granted until it is.
        brief = _takes_more(theirs)
        self._meet(replace(theirs, members=mine.members) if brief else theirs)
        self._lines["listener"] = line
        return msgspec.json.encode(_Proof(self._proof_of("dialer")))

    def _meet(self, theirs: Identity) -> None:
        reason = self._check(theirs)
        if reason is not None:
            raise HelloRefused(reason)
        self.peer = theirs

    def _take_proof(self, line: bytes) -> bytes | None:
        assert self.peer is not None
        other: Side = "dialer" if self._side == "listener" else "listener"
        said = _decode_proof(line)
        more = b"" if said.hello is msgspec.UNSET else bytes(said.hello)
        for secret in self._secrets:
            proof = self._proof_of(other, more, secret)
            if hmac.compare_digest(said.proof.encode(), proof.encode()):
                # Who has another one first believes this side by that.
                self._secrets = (secret,)
                break
        else:
            raise HelloRefused("the secret differs from the one here")
        if self._side == "listener":
            self.done = True
            return self._answer_proof(self.peer)
        if _takes_more(self.peer):
            self._meet(replace(_decode_identity(more), speaks=self.peer.speaks))
        self.done = True
        return None

    def _answer_proof(self, theirs: Identity) -> bytes:
        if not _takes_more(theirs):
            return msgspec.json.encode(_Proof(self._proof_of("listener")))
        more = msgspec.json.encode(self._identity().told_to(theirs.speaks))
        proof = self._proof_of("listener", more)
        return msgspec.json.encode(_Proof(proof, msgspec.Raw(more)))

    def _proof_of(
        self, side: Side, more: bytes = b"", secret: bytes | None = None
    ) -> str:
        """
        :param more: the hello that the proof comes with, if any.
        :param secret: this side's, if left out.
        """
        said = [side.encode(), *map(self._lines.__getitem__, _SIDES)]
        if more:
            said.append(more)
        known = self._secrets[0] if secret is None else secret
        return hmac.new(known, b"\n".join(said), hashlib.sha256).hexdigest()


def _takes_more(theirs: Identity) -> bool:
    """Whether who speaks so sends and takes a hello with the listener's proof."""
    return theirs.speaks > versions.FIRST


_SIDES: Final[tuple[Side, ...]] = ("dialer", "listener")


def is_supervisors_hello(line: bytes) -> bool:
    """Say whether a line says hello, and that it wants to supervise; not proven yet."""
    try:
        return _decode_hello(line).hello.purpose == "supervisor"
    except (msgspec.MsgspecError, UnicodeDecodeError, RecursionError):
        return False


def is_hello(line: bytes) -> bool:
    """Whether a connection's first line begins a handshake, not a client's requests."""
    return _HELLO.match(line) is not None


def peer_mismatch(mine: Identity, theirs: Identity, name: str | None) -> str | None:
    """Say why two replicas cannot be members of one group, None if they can.

    :param name: who was dialled, None where any member may call.
    """
    theirs_shown = one_line(theirs.replica)
    if theirs.group != mine.group:
        return f"group {shown(theirs.group)}, here {shown(mine.group)}"
    if name is not None and theirs.replica != name:
        return f"{theirs_shown} answers at the address of {name}"
    if theirs.replica == mine.replica:
        return f"{mine.replica} runs elsewhere too"
    if theirs.members != mine.members:
        return (
            f"{theirs_shown} has other members of group {mine.group} configured:"
            f" their hash is {shown(theirs.members)}, here {shown(mine.members)}"
        )
    if mine.group_id and theirs.group_id and theirs.group_id != mine.group_id:
        return f"group id {shown(theirs.group_id)}, here {shown(mine.group_id)}"
    return None
