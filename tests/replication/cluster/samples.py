"""Configurations and membership reports of one shard."""

from cartnet.config.configuration import Configuration, parse
from cartnet.replication.cluster.membership_view import MembershipReport
from cartnet.replication.cluster.topology import group_of_addresses


def configured(line: str, cluster: str = "secret = a long secret") -> Configuration:
    """Return a configuration in which shard s1 has ``replicas = line``."""
    return parse(
        f"[cluster]\n{cluster}\n[balancer]\nreplicas = 127.0.0.1:8\n"
        f"[inventory]\nreplicas = 127.0.0.1:7\n[shard:s1]\nreplicas = {line}\n",
        "test.ini",
    )


def report(line: str, index: int = 1, epoch: int = 0) -> MembershipReport:
    """Return a membership report for shard s1 with the addresses in ``line``."""
    group = group_of_addresses("s1", "shard", tuple(line.split()))
    members = {member.name: member.address for member in group.members}
    return MembershipReport(members, (), group.slot_count, index, epoch)
