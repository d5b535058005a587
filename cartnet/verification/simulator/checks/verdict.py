"""Runs all checks on a simulated cluster, after each step and at the end."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from cartnet.replication.storage import digest
from cartnet.verification.simulator.checks import (
    convergence,
    operations,
    order_history,
    tables,
)
from cartnet.verification.simulator.checks.consensus import Consensus
from cartnet.verification.simulator.checks.directory_model import DirectoryBook
from cartnet.verification.simulator.checks.files import Files
from cartnet.verification.simulator.checks.inventory_model import InventoryBook
from cartnet.verification.simulator.checks.moments import Moments
from cartnet.verification.simulator.checks.replay import replay
from cartnet.verification.simulator.checks.requests import Requests
from cartnet.verification.simulator.checks.shard_model import ShardBook
from cartnet.verification.simulator.checks.truth import Truth
from cartnet.verification.simulator.checks.votes import Votes
from cartnet.verification.workload import models, orders, stale

if TYPE_CHECKING:
    from collections.abc import Collection

    from cartnet.replication.cluster.topology import Group
    from cartnet.replication.raft.raft import Raft
    from cartnet.replication.replica.replica import Replica
    from cartnet.verification.simulator.cluster import SimulatedCluster
    from cartnet.verification.simulator.disk import File
    from cartnet.verification.workload.findings import Tally
    from cartnet.verification.workload.history import History
    from cartnet.verification.workload.workload import Crowd


class Checks:
    """Creates the checkers for each group and connects them to a cluster."""

    def __init__(self, cluster: SimulatedCluster, tally: Tally) -> None:
        self._cluster = cluster
        self._tally = tally
        self._truths = {g.name: Truth(g, tally) for g in cluster.topology.groups}
        self._files = {
            name: Files(truth, tally, cluster.world.clock.seconds)
            for name, truth in self._truths.items()
        }
        self._consensus = {
            name: Consensus(truth, self._files[name], tally)
            for name, truth in self._truths.items()
        }
        self._moments: Moments | None = None
        self._requests = {
            name: Requests(truth, tally) for name, truth in self._truths.items()
        }
        cluster.stepped = self.stepped
        cluster.started = self.started
        cluster.stopped = self.stopped
        cluster.provided = self._watch_disk
        for group in cluster.topology.groups:
            votes = Votes(group, self._files[group.name], tally)
            cluster.world.heard.append(votes.hear)
            for name in group.names:
                self._watch_disk(group, name)

    def follow(self, history: History) -> None:
        """Record when inventory entries take effect relative to ``history``."""
        self._moments = Moments(self._truths["it"], history)

    def started(self, replica: Replica) -> None:
        """Instrument a replica that is about to start."""
        self._requests[replica.group.name].watch(replica)

    def stopped(self, replica: Replica) -> None:
        """Check a replica that has stopped itself because of its disk."""
        self._files[replica.group.name].stopped(
            replica.name,
            self._cluster.world.hosts[replica.name].disk,
            begins_anew=replica.begins_anew,
        )

    def stepped(self, replica: Replica) -> None:
        """Check a replica after one of its steps."""
        raft = replica.raft
        if raft is not None and not replica.failed.called:
            self._consensus[replica.group.name].stepped(replica.name, raft)
            if roster := self._truths[replica.group.name].roster:
                self._cluster.rosters[replica.group.name] = roster
            self._requests[replica.group.name].stepped(replica)
            if self._moments is not None and replica.group.name == "it":
                self._moments.look()
            if replica.name in self._cluster.behind:
                self._check_behind(replica.name, raft)

    def _check_behind(self, name: str, raft: Raft) -> None:
        """Check that an old release never commits an unsupported upgrade."""
        truth = self._truths[self._cluster.topology.group_of(name).name]
        assert self._cluster.former is not None
        newest = self._cluster.former.newest_version
        upgraded = min(
            (index for index, version in truth.upgrades.items() if version > newest),
            default=None,
        )
        self._tally.require(
            "S4 a former release has no entry that raises the version to apply",
            upgraded is None or raft.commit_index < upgraded,
            name,
            " commits ",
            raft.commit_index,
            ", and a version above ",
            newest,
            " begins at ",
            upgraded,
        )

    def _watch_disk(self, group: Group, name: str) -> None:
        disk = self._cluster.world.hosts[name].disk

        def written(file: File) -> None:
            self._files[group.name].written(name, disk.generation, file)

        disk.written = written

    # --- After all faults are healed -------------------------------------------------

    def unsettled(self) -> str | None:
        """Describe what has not converged yet, or return None if everything has."""
        for group in self._cluster.topology.groups:
            states = {}
            for name in group.names:
                cursor = self._cluster.plain_cursor(name)
                row = cursor.execute(
                    "SELECT (SELECT applied_index FROM hard_state),"
                    " (SELECT digest FROM digest)"
                ).fetchone()
                states[name] = row
            if len(set(states.values())) > 1:
                return f"{group.name} differs: {states}"
            applied = self._truths[group.name].applied_index
            if any(row[0] < applied for row in states.values()):
                return f"{group.name} has applied {applied}, its tables: {states}"
        for missing in (convergence.pending, convergence.returning, convergence.untold):
            if (missed := missing(self._cluster)) is not None:
                return missed
        return None

    def check_all(self, crowd: Crowd) -> None:
        """Check the logs, the customers' responses and the tables of all replicas.

        :raises GuaranteeViolation: a check failed.
        """
        replayed, inventory, shards = self.check_logs(crowd)
        order_history.check_places(shards, inventory, self._tally)
        for book in shards:
            order_history.check_returned(book, inventory, self._tally)
        for group in self._cluster.topology.groups:
            self._check_tables(group, replayed[group.name])
        if crowd.wanted is not None:
            price_and_stock = "SELECT price, stock FROM items WHERE item = ?"
            row = replayed["it"].execute(price_and_stock, (crowd.wanted,)).fetchone()
            self._tally.require(
                "W4 a flash sale ends with nothing left", row[1] == 0, row
            )

    def check_logs(
        self, crowd: Crowd
    ) -> tuple[dict[str, Any], InventoryBook, Collection[ShardBook]]:
        """Check the logs and the customers' responses. The cluster need not be idle.

        :return: a cursor on each group's replayed tables, the inventory's model and the
            shards' models.
        :raises GuaranteeViolation: a check failed.
        """
        directory, inventory = DirectoryBook(), InventoryBook()
        shards = {group.name: ShardBook() for group in self._cluster.topology.shards}
        books: dict[str, tables.Book] = {"lb": directory, "it": inventory, **shards}
        replayed = {}
        for name, truth in self._truths.items():
            replayed[name] = self._replay(truth, books[name])
            self._requests[name].check_refused()
        tables.check_takings(inventory, replayed["it"], self._tally)
        tables.check_places(inventory, replayed["it"], self._tally)
        self._check_reads(inventory, crowd)
        for name, book in shards.items():
            tables.check_orders(book, replayed[name], self._tally)
            tables.check_events(book, replayed[name], self._tally)
            order_history.check_ends(book, self._tally)
            self._check_placed(book, inventory)
        self._check_homes(shards, directory)
        unheard = operations.check(crowd.history, self._tally, shards, inventory)
        assert self._moments is not None, "customers come before the verdict"
        order_history.check_answers(
            crowd.history, inventory, self._moments, self._tally
        )
        back = order_history.steps_back(inventory, self._moments)
        models.check(crowd.history, self._tally, [*unheard, *back])
        if crowd.bookkeeper is not None:
            order_history.check_feed(crowd.bookkeeper, inventory, shards, self._tally)
        orders.check(crowd.history, self._tally)
        stale.check(crowd.history, self._tally)
        return replayed, inventory, shards.values()

    def _replay(self, truth: Truth, book: tables.Book) -> Any:
        """Replay a log through the state machine and the model, comparing each step."""

        def applied(cursor: Any, index: int, command: bytes) -> None:
            book.version = truth.version(index)
            book.apply(index, command)
            tables.check_entry(book, cursor, index, self._tally)

        return replay(truth, self._tally, applied)

    def _check_tables(self, group: Group, replayed: Any) -> None:
        """Compare rows with the replay, since digests could all be wrong in the same
        way.
        """
        names = [
            row[0]
            for row in replayed.execute(
                "SELECT name FROM sqlite_master WHERE type = 'table' ORDER BY name"
            )
        ]
        for member in group.names:
            difference = digest.compare(self._cluster.plain_cursor(member)).difference
            self._tally.require(
                "S4 R13 a recount finds what the digest says",
                difference is None,
                member,
                ": ",
                difference,
            )
            found = self._cluster.tables(member)
            for table, rows in found.items():
                sql = f"SELECT * FROM {table}"  # noqa: S608 (a name from the schema)
                expected = sorted(replayed.execute(sql).fetchall(), key=repr)
                self._tally.require(
                    "S4 R5 rows are those of a full replay",
                    table in names and rows == expected,
                    member,
                    ": ",
                    table,
                    " ",
                    rows,
                    " != ",
                    expected,
                )

    def _check_reads(self, book: InventoryBook, crowd: Crowd) -> None:
        for watcher in crowd.watchers:
            for revision, table in watcher.states:
                self._tally.require(
                    "F3 a feed replayed is the table at its revision",
                    table == book.at(revision),
                    watcher.name,
                    " at ",
                    revision,
                    ": ",
                    table,
                    ", not ",
                    book.at(revision),
                )
        for operation in crowd.history.operations:
            # The response to an import has a revision but no items.
            if operation.ending == "ok" and {"revision", "items"} <= {
                *operation.answer
            }:
                revision = operation.answer["revision"]
                items = operation.answer["items"]
                table = {each["id"]: (each["price"], each["stock"]) for each in items}
                self._tally.require(
                    "S5 a read's table is that of its revision",
                    table == book.at(revision),
                    operation,
                    ": not ",
                    book.at(revision),
                )

    def _check_placed(self, book: ShardBook, inventory: InventoryBook) -> None:
        """Check that a shard's placed orders match the inventory's allocations."""
        require = self._tally.require
        for number, order in book.orders.known.items():
            group_id, _, digits = number.rpartition("-")
            taking = inventory.takings.get((group_id, int(digits)))
            require(
                "S8 O4 I5 what is placed was taken, all its lines",
                order.bought is None or taking == order.bought,
                "order ",
                number,
                ": ",
                order,
                ", taken ",
                taking,
            )
        for (group_id, index), taking in inventory.takings.items():
            if group_id == book.group_id:
                require(
                    "S8 O4 I5 what was taken is placed",
                    f"{group_id}-{index}" in book.orders.known,
                    taking,
                    " for ",
                    group_id,
                    "-",
                    index,
                    ", which is no order",
                )

    def _check_homes(
        self, shards: dict[str, ShardBook], directory: DirectoryBook
    ) -> None:
        lives: dict[str, str] = {}
        for name, book in shards.items():
            for user in book.accounts:
                self._tally.require(
                    "S9 D1 D3 a username lives where its home is, and nowhere else",
                    user not in lives and directory.homes.get(user) == name,
                    user,
                    " on ",
                    name,
                    " and ",
                    lives.get(user),
                    "; home ",
                    directory.homes,
                )
                lives[user] = name
