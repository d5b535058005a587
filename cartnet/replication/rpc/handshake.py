"""The handshake between two processes of a cluster, without I/O.

::

    dialer                          listener
      hello, challenge       ->
                             <-       brief hello, challenge
      proof                  ->
                             <-       proof, full hello

A hello carries the sender's identity. The listener's first hello is brief, because the
dialer is not authenticated yet: it only confirms that the right process was reached. A
proof is an HMAC-SHA256 (RFC 2104), keyed with the cluster's secret, over the sender's
side and all hellos. It can therefore be neither reflected nor replayed. A side that
finds a mismatch describes it in one line and closes the connection.

A challenge starts with the sender's newest format version, as in ``r3.8f1c...``, and
the proofs cover it. The version goes there because every release accepts any challenge,
but rejects a hello with an unknown field.
"""

import hashlib
import hmac
import re
from collections.abc import Callable
from typing import Annotated, Final, Literal

import msgspec
from msgspec.structs import replace

from cartnet import __version__
from cartnet.base import versions
from cartnet.base.escapes import one_line, quote_value
from cartnet.base.limits import HELLO_MEMBERS_MAX
from cartnet.replication.raft.messages import Incarnation

HELLO_STRING_CHARACTERS_MAX: Final = 256
"""The longest string in a handshake."""


HANDSHAKE_VERSION: Final = 1
"""The version of the handshake itself, which is the same in every release. The messages
after the handshake use the format versions in :mod:`cartnet.base.versions`.
"""

_HELLO: Final = re.compile(rb'\s*\{\s*"hello"\s*:')
_VERSION_PREFIX: Final = re.compile(r"r(\d{1,9})\.")

Name = Annotated[str, msgspec.Meta(max_length=HELLO_STRING_CHARACTERS_MAX)]
FileIds = Annotated[dict[Name, Name], msgspec.Meta(max_length=HELLO_MEMBERS_MAX)]
Incarnations = Annotated[
    dict[Name, Incarnation], msgspec.Meta(max_length=HELLO_MEMBERS_MAX)
]
Purpose = Literal["peer", "client", "supervisor"]
Side = Literal["dialer", "listener"]


class Identity(
    msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True
):
    """The description of itself that a process sends in its hello.

    :ivar group: the replica's group; empty if the sender is not a replica.
    :ivar replica: the name of the replica or tool.
    :ivar purpose: ``peer`` to send Raft messages, ``client`` to send requests, or
        ``supervisor`` to send only ``supervise``, which reaches even a paused or
        isolated replica.
    :ivar members: a hash of the group's members in the sender's configuration.
    :ivar incarnation: a random id, chosen when the replica started.
    :ivar file: the random id of its database; null until that is open.
    :ivar starts: the number of starts on that database, including this one.
    :ivar lives: the latest incarnation (run) that the sender has stored for each other
        member.
    :ivar founders: the registered database ids by replica name; empty before bootstrap.
    :ivar met: during bootstrap, the file ids of the members that it has connected to
        since it started, by name. Empty once it announces ``founders``.
    :ivar group_id: the group's random id; null until the replica has applied it.
    :ivar leads: whether the sender leads its group.
    :ivar address: where the sender listens. Sent only after a membership change or when
        joining, because the receiver may not know the sender then.
    :ivar epoch: the number of the latest restore or recovery of its data; 0 for none.
    :ivar speaks: the sender's newest format version. The receiver fills this in from
        the challenge, and it is never sent as a field of the identity.
    """

    cluster: Name
    replica: Name
    purpose: Purpose
    group: Name = ""
    members: Name = ""
    incarnation: Name = ""
    file: Name | None = None
    starts: int = 0
    lives: Incarnations = msgspec.field(default_factory=dict)
    founders: FileIds = msgspec.field(default_factory=dict)
    met: FileIds = msgspec.field(default_factory=dict)
    group_id: Name | None = None
    leads: bool = False
    speaks: int = versions.FIRST
    address: Name = ""
    epoch: int = 0

    def supersedes(self, other: Identity) -> bool:
        """Return whether ``other`` has data from before this replica's last restore.

        A recovery of the group counts as a restore.
        """
        ids = {self.group_id, other.group_id} - {None}
        same_group = self.group == other.group and len(ids) <= 1
        return same_group and bool(other.founders) and self.epoch > other.epoch

    def brief_for(self, dialer: Identity) -> Identity:
        """Return the part of this identity that an unauthenticated dialer gets.

        A dialer whose data predates the last restore or recovery also gets the epoch,
        so that it completes the handshake even if it expected another name at this
        address.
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
    def file_incarnation(self) -> Incarnation | None:
        """The sender's file id, start count and incarnation; None without a file."""
        if self.file is None:
            return None
        return Incarnation(self.file, self.starts, self.incarnation)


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


class HandshakeError(Exception):
    """The handshake failed. The message describes the mismatch."""


class PeerNotReady(HandshakeError):
    """The remote side is still starting, so the handshake should be retried."""


class Handshake:
    """One side of one handshake.

    :ivar peer: the remote identity. Until :attr:`done` is true, it is unauthenticated
        and, if the remote side is the listener, incomplete.
    :ivar done: whether both sides have proved that they know the secret.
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
        :param identity: returns the local identity at the moment when it is sent.
        :param challenge: a random string that was never used before.
        :param secrets: the cluster secrets. This side makes its proof with the first,
            and accepts a proof made with any of them.
        :param check: returns the reason to reject the remote identity, or None. It may
            raise :class:`PeerNotReady`.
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
        """Return the dialer's first line."""
        assert self._side == "dialer"
        return self._make_hello(self._identity())

    def receive(self, line: bytes) -> bytes | None:
        """Process the remote side's next line, and return the reply, if any.

        :raises HandshakeError: the handshake has failed.
        """
        assert not self.done
        try:
            if self.peer is None:
                return self._on_hello(line)
            return self._on_proof(line)
        except msgspec.MsgspecError, UnicodeDecodeError, RecursionError:
            expected = "a hello" if self.peer is None else "a proof"
            raise HandshakeError(
                f"expected {expected}, but received {quote_value(line)}"
            ) from None

    def _make_hello(self, identity: Identity) -> bytes:
        hello = _Hello(identity, self._challenge, HANDSHAKE_VERSION)
        self._lines[self._side] = line = msgspec.json.encode(hello)
        return line

    def _on_hello(self, line: bytes) -> bytes:
        # Check the version first, because other versions may have another format.
        version = _decode_version(line).version
        if version != HANDSHAKE_VERSION:
            raise HandshakeError(
                "the other side uses handshake version "
                f"{quote_value(version)}, but this process uses "
                f"{HANDSHAKE_VERSION}"
            )
        hello = _decode_hello(line)
        prefix = _VERSION_PREFIX.match(hello.challenge)
        remote = hello.hello
        if prefix is not None:
            remote = replace(remote, speaks=int(prefix[1]))
        local = self._identity()
        if remote.cluster != local.cluster:
            raise HandshakeError(
                f"the other side is in cluster {quote_value(remote.cluster)}, "
                f"but this process is in {quote_value(local.cluster)}"
            )
        if self._side == "listener":
            self._accept(remote)
            self._lines["dialer"] = line
            return self._make_hello(local.brief_for(remote))
        # A brief hello has no members hash, so assume a match until the full hello
        # arrives.
        self._accept(replace(remote, members=local.members))
        self._lines["listener"] = line
        return msgspec.json.encode(_Proof(self._proof_of("dialer")))

    def _accept(self, remote: Identity) -> None:
        reason = self._check(remote)
        if reason is not None:
            raise HandshakeError(reason)
        self.peer = remote

    def _on_proof(self, line: bytes) -> bytes | None:
        assert self.peer is not None
        other: Side = "dialer" if self._side == "listener" else "listener"
        received = _decode_proof(line)
        full_hello = b"" if received.hello is msgspec.UNSET else bytes(received.hello)
        for secret in self._secrets:
            proof = self._proof_of(other, full_hello, secret)
            if hmac.compare_digest(received.proof.encode(), proof.encode()):
                # Reply with the same secret, which the remote side is known to accept.
                self._secrets = (secret,)
                break
        else:
            raise HandshakeError("the two sides have different cluster secrets")
        if self._side == "listener":
            self.done = True
            return self._reply_to_proof()
        self._accept(replace(_decode_identity(full_hello), speaks=self.peer.speaks))
        self.done = True
        return None

    def _reply_to_proof(self) -> bytes:
        full_hello = msgspec.json.encode(self._identity())
        proof = self._proof_of("listener", full_hello)
        return msgspec.json.encode(_Proof(proof, msgspec.Raw(full_hello)))

    def _proof_of(
        self, side: Side, full_hello: bytes = b"", secret: bytes | None = None
    ) -> str:
        """Compute the proof that ``side`` sends.

        :param full_hello: the hello that accompanies the proof, if any.
        :param secret: the key; by default this side's first secret.
        """
        parts = [side.encode(), *map(self._lines.__getitem__, _SIDES)]
        if full_hello:
            parts.append(full_hello)
        key = self._secrets[0] if secret is None else secret
        return hmac.new(key, b"\n".join(parts), hashlib.sha256).hexdigest()


_SIDES: Final[tuple[Side, ...]] = ("dialer", "listener")


def is_supervisor_hello(line: bytes) -> bool:
    """Return whether a line is a hello that claims to come from a supervisor."""
    try:
        return _decode_hello(line).hello.purpose == "supervisor"
    except msgspec.MsgspecError, UnicodeDecodeError, RecursionError:
        return False


def is_hello(line: bytes) -> bool:
    """Return whether a connection's first line starts a handshake."""
    return _HELLO.match(line) is not None


def unsupported_release_reason(name: str, speaks: int) -> str | None:
    """Return why a process is too old to run beside this release, or None.

    :param speaks: the newest format version that the process supports.
    """
    if speaks >= versions.OLDEST_SERVED:
        return None
    return (
        f"{one_line(name)} runs a release before "
        f"{versions.RELEASES[versions.OLDEST_SERVED]}, which cannot run beside "
        f"cartnet {__version__}: install {__version__} on its host"
    )


def peer_mismatch(local: Identity, remote: Identity, name: str | None) -> str | None:
    """Return why two replicas cannot be in the same group, or None if they can.

    :param name: the member that was dialled, or None for an inbound connection.
    """
    remote_name = one_line(remote.replica)
    if remote.group != local.group:
        return (
            f"the other side is in group {quote_value(remote.group)}, but this "
            f"replica is in {quote_value(local.group)}"
        )
    if name is not None and remote.replica != name:
        return f"expected replica {name} at this address, but found {remote_name}"
    if remote.replica == local.replica:
        return f"another replica named {local.replica} is already running"
    if remote.members != local.members:
        return (
            f"{remote_name} is configured with different members of group "
            f"{local.group}: the hash of its member list is "
            f"{quote_value(remote.members)}, but the local one is "
            f"{quote_value(local.members)}"
        )
    if local.group_id and remote.group_id and remote.group_id != local.group_id:
        return (
            f"the other side has the group id {quote_value(remote.group_id)}, but "
            f"this replica has {quote_value(local.group_id)}"
        )
    return None
