"""Creates a whole cluster's files with the real state machines and storage."""

from collections.abc import Iterator
from functools import partial
from itertools import cycle
from pathlib import Path
from typing import Any

import msgspec
from twisted.internet.defer import Deferred

from cartnet.replication.cluster.topology import Group, Topology, group_of_addresses
from cartnet.replication.objects.commands import Command, InitGroup, TimestampedCommand
from cartnet.replication.raft.messages import Entry, HardState
from cartnet.replication.storage.journal import NULL_COMMAND
from cartnet.replication.storage.storage import Owner, Storage, Write
from cartnet.shop.accounts.commands import AssignShard, CreateAccount, OpenSession
from cartnet.shop.assembly.machines import machine_for
from cartnet.shop.carts.commands import AddToCart
from cartnet.shop.catalogue.commands import (
    AddImportItems,
    BeginImport,
    CommitImport,
    ContinueImport,
    SetStock,
    StagedItem,
)
from cartnet.shop.checkout.commands import (
    Allocated,
    AllocateStock,
    BeginCheckout,
    FinishCheckout,
)
from cartnet.shop.checkout.results import CheckoutBegun
from cartnet.shop.shards.commands import AddShard, AdoptShards, UpdateShard
from tests.replication.storage.doubles import InlineDisk

HASH = "$argon2id$hash"

ADDED_SHARD = group_of_addresses(
    "s3", "shard", ("127.0.0.1:9005", "127.0.0.1:9006", "127.0.0.1:9007")
)


def topology(hosts: int = 1) -> Topology:
    """Return two shards and three replicas per group, spread round-robin over hosts."""
    host = cycle(range(1, hosts + 1))

    def group(name: str, kind: Any, port: int) -> Group:
        addresses = tuple(f"127.0.0.{next(host)}:{port + at}" for at in range(3))
        return group_of_addresses(name, kind, addresses)

    return Topology(
        "demo",
        (
            group("lb", "balancer", 8005),
            group("s1", "shard", 5005),
            group("s2", "shard", 6005),
            group("it", "inventory", 7105),
        ),
    )


def done(deferred: Deferred[Any]) -> Any:
    """Return the result of a Deferred that has already fired."""
    results: list[Any] = []
    deferred.addBoth(results.append)
    (result,) = results
    if hasattr(result, "raiseException"):
        result.raiseException()
    return result


def token_bytes(name: str, size: int) -> bytes:
    """Return fake random bytes that are unique to a replica."""
    return name.encode().ljust(size, b".")


class GroupFiles:
    """The storage of each replica in a group, with a log that is written to all."""

    def __init__(self, data: Path, group: Group) -> None:
        self.group = group
        self.index = 0
        self.storages: dict[str, Storage] = {}
        founders = {}
        for name in group.names:
            self.storages[name] = Storage(
                data / f"{name}.db",
                InlineDisk(),
                machine_for(group.kind),
                Owner.of("demo", group, name),
                partial(token_bytes, name),
            )
            founders[name] = done(self.storages[name].open()).file_id
        for storage in self.storages.values():
            done(storage.write(Write(HardState(1, group.names[0]), founders=founders)))
        self.append(NULL_COMMAND)
        self.propose(InitGroup(f"id-of-{group.name}"))

    def propose(self, command: Command, *, behind: tuple[str, ...] = ()) -> Any:
        """Append a command on all replicas; apply it except on those ``behind``."""
        stamped = TimestampedCommand(1_000 + self.index, command)
        return self.append(msgspec.json.encode(stamped), behind=behind)

    def append(self, command: bytes, *, behind: tuple[str, ...] = ()) -> Any:
        self.index += 1
        entry = Entry(self.index, 1, msgspec.Raw(command))
        answer = None
        for name, storage in self.storages.items():
            commit = 0 if name in behind else self.index
            written = done(storage.write(Write(None, (entry,), commit)))
            if written.answers:
                answer = written.answers[-1].answer
        return answer

    def compact(self, **through: int) -> None:
        """Compact each named replica's log up to the given index."""
        for name, index in through.items():
            done(self.storages[name].flush())
            done(self.storages[name].write(Write(compact_through=index, sync=False)))

    def close(self) -> None:
        for storage in self.storages.values():
            done(storage.close())


class ClusterFiles:
    """A cluster with some orders. Close it before reading its files.

    Ann and Cat are on s1, and Bob is on s2. Ann and Bob have placed orders, and Cat's
    order is pending.
    """

    def __init__(self, data: Path) -> None:
        self._data = data
        self.groups = {
            group.name: GroupFiles(data, group) for group in topology().groups
        }
        for user, shard in (("ann", "s1"), ("bob", "s2"), ("cat", "s1")):
            self.groups["lb"].propose(AssignShard(user, shard))
            self.register(user, shard)
        self.groups["it"].propose(SetStock("B", 70))
        for number in range(3):
            self.checkout("ann", "s1", f"first-{number}")
            self.checkout("bob", "s2", None)
        self.begin("cat", "s1", "cut-off")
        self.groups["s1"].append(NULL_COMMAND)
        # Some replicas have not learnt of the last commits.
        self.add("bob", "s2", "C", None, behind=("s2r1", "s2r2"))
        self.add("bob", "s2", "C", None, behind=("s2r2",))

    def register(self, user: str, shard: str) -> None:
        log = self.groups[shard]
        log.propose(CreateAccount(user, HASH, None))
        log.propose(OpenSession(user, HASH, f"session-of-{user}"))

    def add(
        self,
        user: str,
        shard: str,
        item: str,
        key: str | None,
        *,
        behind: tuple[str, ...] = (),
    ) -> None:
        self.groups[shard].propose(
            AddToCart(f"session-of-{user}", key, item, 2), behind=behind
        )

    def begin(self, user: str, shard: str, key: str | None) -> CheckoutBegun:
        self.add(user, shard, "B", None)
        self.add(user, shard, "A", key and f"{key}-add")
        begun = self.groups[shard].propose(
            BeginCheckout(f"session-of-{user}", key, None)
        )
        assert isinstance(begun, CheckoutBegun)
        return begun

    def take(self, shard: str, begun: CheckoutBegun) -> Any:
        return self.groups["it"].propose(
            AllocateStock(f"id-of-{shard}", begun.index, begun.lines, None, 0)
        )

    def checkout(self, user: str, shard: str, key: str | None) -> str:
        begun = self.begin(user, shard, key)
        decision = self.take(shard, begun)
        assert isinstance(decision, Allocated)
        self.groups[shard].propose(FinishCheckout(begun.order, decision))
        return begun.order

    def shut_out_older_releases(self) -> None:
        for group in self.groups.values():
            group.append(b'{"upgrade":7,"required":true}')

    def add_shard(self) -> None:
        """Add s3 to the map only. Dan is on it, and has placed an order."""
        self.groups["s3"] = GroupFiles(self._data, ADDED_SHARD)
        self.shut_out_older_releases()
        directory, addresses = self.groups["lb"], ADDED_SHARD.replicas_setting
        first = {shard.name: shard.replicas_setting for shard in topology().shards}
        directory.propose(AdoptShards(first))
        directory.propose(AddShard("s3", addresses))
        directory.propose(UpdateShard("s3", "joining", addresses, "id-of-s3"))
        directory.propose(AssignShard("dan", "s3"))
        self.register("dan", "s3")
        self.checkout("dan", "s3", None)

    def begin_import(self, *, replace: bool) -> int:
        """Stage a job that takes two steps to merge, and return its number of items.

        It keeps A, sets the stock of B to 10, and adds 300 items. The stock of the last
        one, ``z``, is not tracked.
        """
        items = (
            StagedItem("A"),
            StagedItem("B", stock=10),
            *(StagedItem(f"{number:03}", "Cup", 5, 9) for number in range(298)),
            StagedItem("y", "Pot", 5, 9),
            StagedItem("z", "Course", 5, track_stock=False),
        )
        self.groups["it"].propose(BeginImport(None, None, "job", replace))
        self.groups["it"].propose(AddImportItems(None, None, "job", 0, items))
        return len(items)

    def begin_merge(self, *, replace: bool) -> None:
        """Commit that job, and merge only items whose ids are numbers."""
        count = self.begin_import(replace=replace)
        self.groups["it"].propose(CommitImport(None, None, "job", count))
        self.groups["it"].propose(ContinueImport())

    def close(self) -> None:
        for group in self.groups.values():
            group.close()


def names() -> Iterator[str]:
    """Yield the name of every replica."""
    for group in topology().groups:
        yield from group.names
