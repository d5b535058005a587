"""Builds the statuses that the replicas of three hosts report."""

from msgspec.structs import replace

from cartnet.replication.replica.status import Status


def cluster(**changes):
    """Return the statuses of three hosts, with some replicas' fields changed."""
    return [
        replace(
            Status(name, f"10.0.0.{name[-1]}:5000", name[:2], "alive", leader="any"),
            **changes.get(name, {}),
        )
        for name in ("it0", "it1", "it2", "s1r0", "s1r1", "s1r2")
    ]
