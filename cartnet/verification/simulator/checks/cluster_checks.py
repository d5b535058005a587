"""Runs all checks on a simulated cluster, after each step and at the end.

For the manual:

:invariant O4: Stock is allocated for all lines of a placed order, and no order stays in
    the status ``pending`` for ever.
:invariant W4: A rush sells all the stock, and no more.
"""

from typing import Any

import msgspec

from cartnet.base import versions
from cartnet.replication.cluster.topology import Group
from cartnet.replication.objects.tables import Tables
from cartnet.replication.raft.raft import Raft
from cartnet.replication.replica.replica import Replica
from cartnet.replication.storage import digest
from cartnet.replication.storage.apply import migrate
from cartnet.verification import ledger_checks, table_checks
from cartnet.verification.report import CheckReport
from cartnet.verification.shop_checks import ReplayedGroup
from cartnet.verification.simulator.catalogue_limits import CatalogueLimits
from cartnet.verification.simulator.checks import (
    books,
    catalogue,
    convergence,
    copies,
    money,
    offers,
    operations,
    order_history,
    preorders,
    shipping_holds,
    tables,
)
from cartnet.verification.simulator.checks.committed_log import CommittedLog
from cartnet.verification.simulator.checks.consensus import ConsensusChecker
from cartnet.verification.simulator.checks.directory_model import DirectoryModel
from cartnet.verification.simulator.checks.effect_times import EffectTimes
from cartnet.verification.simulator.checks.files import FileChecker
from cartnet.verification.simulator.checks.inventory_model import InventoryModel
from cartnet.verification.simulator.checks.log_model import Outcome
from cartnet.verification.simulator.checks.old_formats import OldFormatChecker
from cartnet.verification.simulator.checks.order_changes import checks as order_changes
from cartnet.verification.simulator.checks.replay import replay
from cartnet.verification.simulator.checks.requests import RequestChecker
from cartnet.verification.simulator.checks.shard_model import ShardModel
from cartnet.verification.simulator.checks.votes import VoteChecker
from cartnet.verification.simulator.cluster import SimulatedCluster
from cartnet.verification.simulator.disk import SimulatedFile
from cartnet.verification.workload import models, orders, stale_reads
from cartnet.verification.workload.findings import Tally
from cartnet.verification.workload.history import OperationHistory
from cartnet.verification.workload.workload import Workload


class ClusterChecks:
    """Creates the checkers for each group and connects them to a cluster.

    :ivar committed_logs: everything that each group has committed, by name.
    """

    def __init__(
        self,
        cluster: SimulatedCluster,
        tally: Tally,
        limits: CatalogueLimits | None = None,
    ) -> None:
        self._limits = limits
        self._cluster = cluster
        self._tally = tally
        self.committed_logs: dict[str, CommittedLog] = {}
        self._files: dict[str, FileChecker] = {}
        self._consensus: dict[str, ConsensusChecker] = {}
        self._old_formats: dict[str, OldFormatChecker] = {}
        self._requests: dict[str, RequestChecker] = {}
        self._effect_times: EffectTimes | None = None
        cluster.on_step = self.on_step
        cluster.on_start = self.on_start
        cluster.on_disk_failure = self.on_disk_failure
        cluster.on_host_added = self._watch_disk
        cluster.on_shard_added = self._watch_group
        for group in cluster.topology.groups:
            self._watch_group(group)

    def _watch_group(self, group: Group) -> None:
        world, tally = self._cluster.world, self._tally
        log = self.committed_logs[group.name] = CommittedLog(group, tally)
        files = self._files[group.name] = FileChecker(log, tally, world.clock.seconds)
        self._consensus[group.name] = ConsensusChecker(log, files, tally)
        self._old_formats[group.name] = OldFormatChecker(log, tally)
        self._requests[group.name] = RequestChecker(log, tally)
        world.delivery_observers.append(VoteChecker(group, files, tally).on_delivery)
        for name in group.names:
            self._watch_disk(group, name)

    def track_history(self, history: OperationHistory) -> None:
        """Start recording when the inventory group's log entries take effect, on the
        logical clock of ``history``.
        """
        self._effect_times = EffectTimes(self.committed_logs["it"], history)

    def on_start(self, replica: Replica) -> None:
        """Instrument a replica that is about to start."""
        self._requests[replica.group.name].instrument(replica)

    def on_disk_failure(self, replica: Replica) -> None:
        """Check that a replica that reported a disk error really had a disk fault."""
        self._files[replica.group.name].on_disk_failure(
            replica.name,
            self._cluster.world.hosts[replica.name].disk,
            is_rebuilding=replica.restart_at_once,
        )

    def on_step(self, replica: Replica) -> None:
        """Check the invariants after a replica has handled an event."""
        raft = replica.raft
        if raft is not None and not replica.failed.called:
            self._consensus[replica.group.name].on_step(replica.name, raft)
            if configuration := self.committed_logs[replica.group.name].configuration:
                self._cluster.committed_configurations[replica.group.name] = (
                    configuration
                )
            self._requests[replica.group.name].on_step(replica)
            if self._effect_times is not None and replica.group.name == "it":
                self._effect_times.update()
            is_old = replica.name in self._cluster.old_hosts
            self._old_formats[replica.group.name].on_step(
                replica, raft, is_old_release=is_old
            )
            if is_old:
                self._check_old_release(replica.name, raft)

    def _check_old_release(self, name: str, raft: Raft) -> None:
        """Check that an old release never commits an upgrade that it cannot read."""
        committed_log = self.committed_logs[self._cluster.topology.group_of(name).name]
        newest = versions.OLDEST_SERVED
        upgraded = min(
            (
                index
                for index, version in committed_log.upgrades.items()
                if version > newest
            ),
            default=None,
        )
        self._tally.require(
            "S4 an old release never commits an upgrade that it does not support",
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

        def on_written(file: SimulatedFile) -> None:
            self._files[group.name].on_written(name, disk.generation, file)

        disk.on_written = on_written

    # --- After all faults are healed -------------------------------------------------

    def unconverged(self) -> str | None:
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
            last = self._commit_index(group)
            if any(row[0] < last for row in states.values()):
                return f"{group.name} committed {last}, but its files are at {states}"
        for missing in (
            convergence.pending_orders,
            convergence.pending_swaps,
            convergence.pending_restocks,
            convergence.unpublished_events,
        ):
            if (missed := missing(self._cluster)) is not None:
                return missed
        return None

    def _commit_index(self, group: Group) -> int:
        """Return the highest index that any replica of a group has committed."""
        running = [
            replica.raft.commit_index
            for replica in self._cluster.replicas.values()
            if replica.group.name == group.name and replica.raft is not None
        ]
        return max([*self.committed_logs[group.name].committed, *running], default=0)

    def check_all(self, workload: Workload) -> InventoryModel:
        """Check the logs, the customers' responses and the tables of all replicas.

        :return: the model of the inventory after its whole log.
        :raises GuaranteeViolation: a check failed.
        """
        replayed, inventory, shards = self.check_logs(workload)
        order_history.check_feed_complete(shards.values(), inventory, self._tally)
        for model in shards.values():
            order_history.check_restocks(model, inventory, self._tally)
        if self._cluster.stripe is not None:
            money.check_stripe(self._cluster.stripe, shards, replayed, self._tally)
        money.check_confirmations(workload.history, shards, replayed["it"], self._tally)
        self._check_ledger_complete(replayed)
        if workload.maker and (listed := workload.maker.final_preorders):
            preorders.check_list(listed, shards.values(), inventory, self._tally)
        for group in self._cluster.topology.groups:
            self._check_tables(group, replayed[group.name])
        if workload.sale_item is not None:
            price_and_stock = "SELECT price, stock FROM items WHERE item = ?"
            row = (
                replayed["it"]
                .execute(price_and_stock, (workload.sale_item,))
                .fetchone()
            )
            self._tally.require(
                "W4 a flash sale ends with nothing left", row[1] == 0, row
            )
        return inventory

    def check_logs(
        self, workload: Workload
    ) -> tuple[dict[str, Any], InventoryModel, dict[str, ShardModel]]:
        """Check the logs and the customers' responses. The cluster need not be idle.

        :return: a cursor on each group's replayed tables, the inventory's model and the
            shards' models.
        :raises GuaranteeViolation: a check failed.
        """
        inventory = InventoryModel(self._limits)
        shards = {group.name: ShardModel() for group in self._cluster.topology.shards}
        logs = self.committed_logs
        inventory.contacts = offers.read_contacts(logs[name] for name in shards)
        offers.check_privacy(logs["it"], inventory.contacts, self._tally)
        offers.check_texts(logs["it"], (logs[name] for name in shards), self._tally)
        group_models: dict[str, tables.GroupModel] = {
            "lb": DirectoryModel(),
            "it": inventory,
            **shards,
        }
        documents = {name: books.DocumentChecker(self._tally) for name in shards}
        books_checkers: dict[str, books.BooksChecker] = {
            "it": books.LedgerChecker(self._tally),
            **documents,
        }
        replayed = {}
        for name, log in self.committed_logs.items():
            checker = books_checkers.get(name)
            replayed[name] = self._replay(log, group_models[name], checker)
            self._requests[name].check_rejected()
        books.check_reads(workload.history, documents.values(), self._tally)
        tables.check_allocations(inventory, replayed["it"], self._tally)
        tables.check_feed_offsets(inventory, replayed["it"], self._tally)
        catalogue.check_reads(inventory, workload, self._tally)
        for name, model in shards.items():
            tables.check_orders(model, replayed[name], self._tally)
            tables.check_events(model, replayed[name], self._tally)
            order_history.check_transitions(model, self._tally)
            shipping_holds.check_shipments(model, self._tally)
            shipping_holds.check_events(model, self._tally)
            self._check_allocations(model, inventory)
            preorders.check_lines(model, inventory, replayed[name], self._tally)
            preorders.check_choices(model, inventory, self._tally)
        order_changes.check_stock(shards.values(), inventory, self._tally)
        money.check_totals(workload.history, self._tally)
        self._check_end_state(replayed)
        unacknowledged = operations.check(
            workload.history, self._tally, shards, inventory
        )
        copies.check_totals(workload.history, inventory, self._tally)
        assert self._effect_times is not None, (
            "call track_history() before the final checks"
        )
        order_history.check_cancellations(
            workload.history, inventory, self._effect_times, self._tally
        )
        order_changes.check_calls(
            workload.history,
            shards.values(),
            inventory,
            self._effect_times,
            self._tally,
        )
        changes = order_history.stock_change_steps(inventory, self._effect_times)
        has_sales = any(e.call == "put_sale" for e in workload.history.operations)
        models.check(
            workload.history,
            self._tally,
            [*unacknowledged, *changes],
            small_items=None if self._limits is None else self._limits.small_items,
            has_sales=has_sales,
        )
        if has_sales:
            offers.check_freshness(
                workload.history, inventory, self._effect_times, self._tally
            )
        if workload.order_reader is not None:
            order_history.check_feed(
                workload.order_reader, inventory, shards, self._tally
            )
        orders.check(workload.history, self._tally)
        stale_reads.check(workload.history, self._tally)
        return replayed, inventory, shards

    def _replay(
        self,
        committed_log: CommittedLog,
        model: tables.GroupModel,
        books_checker: books.BooksChecker | None,
    ) -> Any:
        """Replay a log through the state machine and the model, comparing each step."""
        items = None
        if isinstance(model, InventoryModel):
            items = offers.ItemChecker(model, self._tally)

        def applied(cursor: Any, index: int, command: bytes, result: object) -> None:
            model.outcome = Outcome(cursor, result)
            model.apply(index, command)
            if committed_log.version(index) < versions.OLDEST_SERVED:
                return  # The previous release has founded the group before raising it.
            if items is not None:
                items.check_entry(cursor, index, msgspec.json.decode(command)[1])
            tables.check_entry(model, cursor, index, self._tally)
            if books_checker is not None:
                books_checker.check_entry(cursor, msgspec.json.decode(command)[1])

        cursor = replay(committed_log, self._tally, applied)
        # In a stuck run, a group may never have got the columns that the checks read.
        replayed = Tables(cursor)
        migrate(replayed, versions.OLDEST_SERVED)
        replayed.flush()
        return cursor

    def _check_tables(self, group: Group, replayed: Any) -> None:
        """Compare each replica's rows with those from a full replay of the log.

        Comparing digests is not enough, since they could all be wrong in the same way.
        """
        names = [
            row[0]
            for row in replayed.execute(
                "SELECT name FROM sqlite_master WHERE type = 'table' ORDER BY name"
            )
        ]
        for member in group.names:
            difference = digest.scrub(self._cluster.plain_cursor(member)).difference
            self._tally.require(
                "S4 R13 a scrub confirms the stored digest",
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
                    "S4 R5 rows match a full replay",
                    table in names and rows == expected,
                    member,
                    ": ",
                    table,
                    " ",
                    rows,
                    " != ",
                    expected,
                )

    def _check_allocations(self, model: ShardModel, inventory: InventoryModel) -> None:
        """Check that a shard's placed orders match the inventory's allocations."""
        require = self._tally.require
        for number, order in model.orders.known.items():
            group_id, _, digits = number.rpartition("-")
            allocation = inventory.allocations.get((group_id, int(digits)))
            require(
                "S8 O4 I5 every placed order matches its allocation",
                order.purchase is None or allocation == order.purchase_after(0),
                "order ",
                number,
                ": ",
                order,
                ", taken ",
                allocation,
            )
        for (group_id, index), allocation in inventory.allocations.items():
            if group_id == model.group_id:
                require(
                    "S8 O4 I5 every allocation has an order",
                    f"{group_id}-{index}" in model.orders.known,
                    allocation,
                    " for ",
                    group_id,
                    "-",
                    index,
                    ", which is not an order",
                )

    def _check_ledger_complete(self, replayed: dict[str, Any]) -> None:
        """Check that the ledger lacks no invoice, credit note or document number.

        ``cartnet check`` reports such gaps only as notes, but here they are failures.
        """
        inventory, *shards = [
            ReplayedGroup(group.name, replayed[group.name], 0, complete=True)
            for group in (
                self._cluster.topology.inventory,
                *self._cluster.topology.shards,
            )
        ]
        report = CheckReport()
        ledger_checks.check(shards, inventory, report)
        notes = [*report["B1"].notes, *report["B4"].notes]
        self._tally.require(
            "B1 B4 the ledger has every number and every document", not notes, notes
        )

    def _check_end_state(self, replayed: dict[str, Any]) -> None:
        """Run the table checks of ``cartnet check`` on the replayed tables."""
        groups = {}
        for name, log in self.committed_logs.items():
            index = max(log.committed, default=0)
            if log.version(index + 1) < versions.NEWEST:
                return  # The run timed out before this group was upgraded.
            groups[name] = ReplayedGroup(name, replayed[name], index, complete=True)
        report = CheckReport()
        table_checks.check(self._cluster.topology, groups, report)
        for guarantee in table_checks.GUARANTEES:
            problems = report[guarantee].problems
            check = f"{guarantee} the tables pass the end-state checks of cartnet check"
            self._tally.require(check, not problems, "; ".join(problems))
