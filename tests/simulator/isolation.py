"""Prints the digest of a run in which a healed balancer closes several connections.

The digest would differ between processes if the order of closing came from a set.
"""

from tests.simulator.profiles import ScriptedRun, scripted


def heal_balancer(run: ScriptedRun) -> None:
    run.open_shop()
    name = str(run.cluster.leader("lb"))
    gate = run.cluster.replicas[name].gate
    gate.inject("isolate")
    run.cluster.run_for(0.4)
    ends = [
        e for e in run.cluster.world.network.transports(name) if not e.disconnecting
    ]
    gate.inject("heal")
    closed = [end for end in ends if end.disconnecting]
    assert len(closed) >= 3, f"the heal closed only {len(closed)} connections"


if __name__ == "__main__":
    outcome = scripted(heal_balancer, sizes={"lb": 5, "s1": 1, "it": 1}).run(1)
    assert outcome.status == 0, outcome.error
    print(outcome.digest)
