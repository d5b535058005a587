"""Elections on disks that are slow compared with the election timeout (L1)."""

from random import Random

import pytest

from cartnet.base.limits import TICK_SECONDS
from tests.replication.raft.replicas import NoJitter, Replica


def elect(
    voters: str, sync_seconds: dict[str, float], random: Random
) -> tuple[float, int]:
    """Return the seconds and the term in which a leader commits its first entry.

    Every message takes one tick. The result is infinite after one minute.

    :param sync_seconds: how long a sync takes on each voter that is running.
    """
    replicas = {name: Replica(name, tuple(voters), random) for name in sync_seconds}
    for name, replica in replicas.items():
        for other in sorted(replicas.keys() - {name}):
            replica.raft.peer_connected(other)
    synced_at = dict.fromkeys(replicas, 0.0)
    for tick in range(round(60 / TICK_SECONDS)):
        now = tick * TICK_SECONDS
        sent = []
        for name, replica in replicas.items():
            replica.raft.tick()
            if replica.writing is not None and now >= synced_at[name]:
                sent += [(name, *each) for each in replica.finish_write()]
            sent += [(name, *each) for each in replica.take_messages()]
            if ready := replica.begin_write():
                synced_at[name] = now + ready.must_sync * sync_seconds[name]
            if replica.raft.is_leader and replica.raft.commit_index:
                return now, replica.raft.term
        for sender, receiver, message in sent:
            if receiver in replicas:
                replicas[receiver].raft.step(sender, message)
    return float("inf"), max(replica.raft.term for replica in replicas.values())


@pytest.mark.parametrize("seconds", [0.3, 0.5, 1.9])
@pytest.mark.parametrize(
    ("voters", "running"),
    [("abc", "abc"), ("abc", "bc"), ("abcd", "abc"), ("abcde", "abcde")],
)
def test_equally_slow_disks(voters: str, running: str, seconds: float) -> None:
    """One term is enough. It takes three syncs: own vote, other votes, first entry.

    In a group of more than three, jitter can bring two timeouts so close that the votes
    split.
    """
    for random in map(Random, range(30)) if len(voters) == 3 else [NoJitter()]:
        took, term = elect(voters, dict.fromkeys(running, seconds), random)

        assert term == 1
        assert took < 3 * seconds + 1


@pytest.mark.parametrize("voters", ["abcd", "abcde"])
def test_votes_do_not_split_for_ever(voters: str) -> None:
    """With fixed delays, two candidates would collide again in every term."""
    disks = dict.fromkeys("abc", 0.3)

    outcomes = [elect(voters, disks, Random(seed)) for seed in range(100)]

    assert any(term > 1 for _, term in outcomes)
    assert max(took for took, _ in outcomes) < 30


@pytest.mark.parametrize("voters", ["abc", "abcd", "abcde"])
def test_unequal_disks(voters: str) -> None:
    """Fast voters do not keep restarting an election that needs a slow one."""
    for seed in range(60):
        random = Random(seed)
        running = random.sample(voters, len(voters) // 2 + 1)
        disks = {name: random.choice([0.005, 0.4, 0.9, 1.9]) for name in running}

        took, _ = elect(voters, disks, Random(seed))

        # Votes can still split, and each further term costs two syncs.
        assert took < 10 * max(disks.values()) + 1, disks
