"""Opens mutually authenticated connections from a client to a group's members."""

from collections.abc import Callable

from twisted.internet.defer import Deferred

from cartnet.base.environment import Environment
from cartnet.base.limits import CHALLENGE_BYTES
from cartnet.replication.cluster.topology import Group, Member
from cartnet.replication.rpc.dialer import OutboundConnection, dial
from cartnet.replication.rpc.handshake import (
    Handshake,
    Identity,
    Purpose,
    unsupported_release_reason,
)

Dial = Callable[
    ["Member", Callable[[bytes], None], Callable[[], None]],
    "Deferred[OutboundConnection]",
]
"""A function ``(member, on_line, on_lost)`` that connects to a member. ``on_line``
receives each line after the handshake, and ``on_lost`` is called when the authenticated
connection ends. Cancel the Deferred to abandon the attempt.
"""


def make_dialer(
    environment: Environment,
    cluster: str,
    secrets: tuple[bytes, ...],
    name: str,
    group: Group,
    purpose: Purpose = "client",
) -> Dial:
    """Return a function that connects to members of ``group`` as ``name``."""
    local = Identity(cluster=cluster, replica=name, purpose=purpose)

    def dial_member(
        member: Member, on_line: Callable[[bytes], None], on_lost: Callable[[], None]
    ) -> Deferred[OutboundConnection]:
        def check(remote: Identity) -> str | None:
            if (remote.group, remote.replica) == (group.name, member.name):
                return unsupported_release_reason(member.name, remote.speaks)
            return (
                f"expected replica {member.name} at this address, but found "
                f"{remote.replica}"
            )

        challenge = environment.token_bytes(CHALLENGE_BYTES).hex()
        handshake = Handshake("dialer", lambda: local, challenge, secrets, check)
        endpoint = environment.network.client(member.address)
        return dial(endpoint, handshake, environment.clock, on_line, on_lost)

    return dial_member
