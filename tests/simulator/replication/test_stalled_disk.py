"""Replicas whose disks stall, in simulated time (L3)."""

from functools import partial
from typing import Any

import msgspec
from twisted.internet.defer import Deferred
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.base.limits import SESSION_SECONDS_MAX
from cartnet.replication.raft.timing import DISK_STALL_SECONDS
from cartnet.replication.replica.leadership import SHUTDOWN_TRANSFER_SECONDS_MAX
from cartnet.replication.storage import digest
from cartnet.shop.carts import rules as carts
from cartnet.shop.sessions.tokens import hash_token
from cartnet.verification.simulator.cluster import SMALL_CONFIGURATION, SimulatedCluster
from tests.simulator.assertions import assert_reached
from tests.simulator.shopper import Shopper

FIVE = SMALL_CONFIGURATION.replace(
    "10.0.1.3:5005", "10.0.1.3:5005 10.0.1.4:5005 10.0.1.5:5005"
)

STALL_SECONDS = 10.0
NOTICED_SECONDS_MAX = 0.5
"""The slack allowed for a transfer to start and the new leader to serve."""


class StalledDiskTests(SynchronousTestCase):
    """A disk of the shard, usually that of its leader s1r0, stalls for ten seconds."""

    def setUp(self) -> None:
        self.cluster = SimulatedCluster(seed=4)
        self.cluster.start()
        self.cluster.run_until_serving()
        environment = self.cluster.world.host("client").environment
        self.shopper = Shopper("ada", self.cluster.client(), environment)
        account = {"username": "ada", "password": "password1"}
        self.cluster.run_until_complete(
            self.shopper.call_with_retry("create_account", account)
        )
        self.cluster.run_until_complete(self.shopper.log_in())
        self.shard = self.cluster.client("s1", name="client of s1")
        self.cluster.run_for(5)
        self.assertEqual(self.cluster.leader("s1"), "s1r0")

    def stall(self, *names: str) -> None:
        for name in names:
            self.cluster.world.hosts[name].disk.stall(STALL_SECONDS)

    def terms(self) -> list[int]:
        names = self.cluster.topology.group("s1").names
        return [self.cluster.replicas[name].term for name in names]

    async def add(self, key: str) -> Any:
        """Add one unit of A at the shard's leader, without retrying."""
        args = {"item": "A", "quantity": 1}
        session = self.shopper.session
        answer = await self.shard.call(
            "add_to_cart", args, session=session, key=key, resend=False
        )
        return msgspec.json.decode(answer)

    def start_add(self, key: str) -> list[Any]:
        """Start :meth:`add`, and return a list that will receive its result."""
        outcome: list[Any] = []
        Deferred.fromCoroutine(self.add(key)).addBoth(outcome.append)
        return outcome

    def quantity(self) -> int:
        cart = self.cluster.run_until_complete(
            self.shopper.call_with_retry("get_cart", {})
        )
        return sum(line["quantity"] for line in cart["items"])

    def test_hand_over(self) -> None:
        """After a stall of two seconds the leader hands over, in one election."""
        terms = self.terms()
        self.stall("s1r0")
        self.start_add("first")
        self.cluster.run_for(DISK_STALL_SECONDS - 0.1)
        self.assertEqual(self.cluster.leader("s1"), "s1r0")
        self.assertEqual(self.terms(), terms)

        self.cluster.run_until(
            lambda: self.cluster.leader("s1") == "s1r1",
            seconds_max=0.1 + NOTICED_SECONDS_MAX,
        )

        self.assertEqual(self.terms()[1:], [term + 1 for term in terms[1:]])
        self.cluster.run_until_complete(
            self.shopper.call_with_retry("add_to_cart", {"item": "A", "quantity": 1})
        )
        self.assertEqual(self.quantity(), 2)

    def test_followers_are_enough(self) -> None:
        """Writes to cached objects commit on the followers, and survive a power cut."""
        self.cluster.run_until_complete(self.add("before"))
        self.stall("s1r0")
        began = self.cluster.world.clock.seconds()

        for n in range(5):
            self.cluster.run_until_complete(self.add(f"during {n}"))

        self.assertLess(self.cluster.world.clock.seconds() - began, 0.2)
        self.cluster.kill("s1r0", power_lost=True)
        self.assertEqual(self.quantity(), 6)

    def test_watched_cart(self) -> None:
        """A watched cart is read from memory, without waiting for a flush."""
        self.cluster.run_until_complete(self.add("before"))
        self.stall("s1r0")
        self.cluster.run_until_complete(self.add("during"))
        replica, session = (
            self.cluster.replicas["s1r0"],
            hash_token(self.shopper.session),
        )

        def states(now: int) -> Any:
            query = partial(carts.states, sessions=[session], now=now)
            return self.successResultOf(replica.read(query, stale=True))

        self.assertEqual(states(replica.now()), {session: ("ada", 2, None)})
        self.assertEqual(states(replica.now() + SESSION_SECONDS_MAX), {})

    def test_failed_stale_read(self) -> None:
        """A query that aborts its transaction fails only that read."""

        def query(tables: Any) -> None:
            tables.cursor.execute("ROLLBACK")
            raise MemoryError

        reading = self.cluster.replicas["s1r0"].read(query, stale=True)
        self.cluster.run_for(0.1)

        self.failureResultOf(reading, MemoryError)
        self.assertEqual(self.cluster.leader("s1"), "s1r0")

    def test_flushes_are_staggered(self) -> None:
        """Members flush for a digest in turn, and all within the dispute timeout."""
        self.patch(digest, "DIGEST_ENTRIES_BATCHED", 128)
        world, names = self.cluster.world, ("s1r0", "s1r1", "s1r2")
        recorded = {}

        def notice(name: str, sql: str) -> None:
            if sql.startswith("INSERT INTO digests"):
                recorded.setdefault(name, world.clock.seconds())

        for name in names:
            world.hosts[name].disk.before[partial(notice, name)] = None
        for n in range(128):
            self.cluster.run_until_complete(self.add(f"key {n}"))
        self.cluster.run_until(lambda: len(recorded) == 3, seconds_max=1)

        first, second, third = (recorded[name] for name in names)
        self.assertTrue(first + 0.2 < second + 0.1 < third < first + 0.4, recorded)

    def test_pending_calls(self) -> None:
        """Calls pending in a stall time out, take effect once, and nothing is lost."""
        self.cluster.run_until_complete(self.add("before"))
        self.cluster.run_for(1)
        self.stall("s1r0")
        self.start_add("before")  # Reading this key from disk blocks the later calls.
        pending = [self.start_add(f"in hand {n}") for n in range(5)]

        self.cluster.run_until(lambda: all(pending), seconds_max=4)
        for (failure,) in pending:
            self.assertEqual(failure.trap(ApiError), ApiError)
            self.assertEqual(failure.value.code, "timeout")
        self.assertEqual(self.cluster.leader("s1"), "s1r1")
        self.assertEqual(self.quantity(), 6)
        for n in range(5):
            self.cluster.run_until_complete(self.add(f"in hand {n}"))
        self.cluster.run_until_complete(self.add("after"))
        self.assertEqual(self.quantity(), 7)

        # After the stall it catches up and leads again.
        self.cluster.run_until(
            lambda: self.cluster.leader("s1") == "s1r0", seconds_max=40
        )
        self.assertEqual(self.quantity(), 7)

    def test_followers_disk(self) -> None:
        """A follower's stalled disk delays nothing and causes no election."""
        terms = self.terms()
        self.stall("s1r2")
        for n in range(20):
            self.cluster.run_until_complete(self.add(str(n)))
            self.cluster.run_for(1)

        self.assertEqual(self.terms(), terms)
        self.assertEqual(self.quantity(), 20)

    def test_every_disk(self) -> None:
        """If all disks stall, there is no election and no early reply."""
        terms = self.terms()
        self.stall("s1r0", "s1r1", "s1r2")
        pending = self.start_add("first")
        self.cluster.run_for(STALL_SECONDS)

        self.assertEqual(pending[0].value.code, "timeout")
        self.assertEqual(self.terms(), terms)
        self.cluster.run_until_complete(self.add("first"))
        self.assertEqual(self.quantity(), 1)


class GracefulStopTests(SynchronousTestCase):
    """A leader that is stopped transfers leadership first."""

    def test_transfer_skips_stalled_replica(self) -> None:
        """The transfer skips the next preferred replica if its disk is stalled."""
        cluster = SimulatedCluster(1, FIVE)
        cluster.start()
        cluster.run_until_serving()
        cluster.run_for(5)
        self.assertEqual(cluster.leader("s1"), "s1r0")
        cluster.world.hosts["s1r1"].disk.stall(STALL_SECONDS)
        client = cluster.client()
        account = {"username": "ada", "password": "password1"}
        cluster.run_until_complete(
            client.call("create_account", account, key="first", resend=True)
        )

        stopping = cluster.replicas["s1r0"].stop()
        seconds = SHUTDOWN_TRANSFER_SECONDS_MAX / 2
        eligible = ("s1r2", "s1r3", "s1r4")
        cluster.run_until(lambda: cluster.leader("s1") in eligible, seconds_max=seconds)

        cluster.run_until(lambda: bool(stopping.called), seconds_max=1)


class RandomStallTests(SynchronousTestCase):
    """Shopping while disks stall at random."""

    def test_seeds(self) -> None:
        """No order is lost or doubled, stock is conserved, and all replicas agree."""
        faults = ("stalled disk", "slow disk", "crash leader")
        assert_reached(*faults, seeds_min=2, faults=faults, pause_seconds=0.5)
