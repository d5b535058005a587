"""One simulation run: inject faults under load, heal them, check the results.

After the healing, the goals for liveness are awaited one after another. Unless its
constant says otherwise, a deadline counts from when the previous goal was met. A goal
whose deadline has already passed still gets one second.

Starvation and clock drift never end, and a starved cluster gets three times as long. In
most runs, writes must succeed and pending orders must finish while the wall clocks are
still wrong, and while a minority of each group is still down, hung, on a slow disk or
cut off from other members. That minority is healed afterwards, and the time for
rejoining and for equal tables counts from then.
"""

import gc
from collections.abc import Callable
from dataclasses import dataclass, replace
from functools import partial
from typing import Final

from twisted.internet.defer import succeed
from twisted.python.failure import Failure
from twisted.python.monkey import MonkeyPatcher

from cartnet.base import versions
from cartnet.base.limits import (
    CLOCK_SKEW_SECONDS_MIN,
    LOGIN_DELAY_SECONDS_MAX,
    UNACKNOWLEDGED_SECONDS_MAX,
)
from cartnet.replication.replica.inbound_connection import ACTIVE_SECONDS
from cartnet.shop.api.leader_tasks import CLOCK_SKEW_CHECK_SECONDS
from cartnet.shop.payments.stripe.job import STRIPE_RETRY_SECONDS_MAX
from cartnet.shop.shards.probe import SILENT_SECONDS
from cartnet.verification.simulator.checks import (
    catalogue,
    convergence,
    offers,
    shipping_holds,
)
from cartnet.verification.simulator.checks.cluster_checks import ClusterChecks
from cartnet.verification.simulator.checks.resources import find_leak
from cartnet.verification.simulator.cluster import SimulatedCluster
from cartnet.verification.simulator.faults.nemesis import Nemesis
from cartnet.verification.simulator.faults.rollout import Rollout
from cartnet.verification.simulator.faults.shards import ShardChanges
from cartnet.verification.simulator.faults.starvation import (
    SLOWDOWN_MAX,
    starve_at_random,
)
from cartnet.verification.simulator.faults.upgrade_finisher import UpgradeFinisher
from cartnet.verification.simulator.offsite.backup import SimulatedBackup
from cartnet.verification.simulator.options import SimulationOptions
from cartnet.verification.simulator.product_reviews import SimulatedReviews
from cartnet.verification.simulator.rare_paths import count_rare_paths
from cartnet.verification.simulator.release import current_module, load
from cartnet.verification.simulator.release_adapter import Importer
from cartnet.verification.simulator.visits import HOSTS, SimulatedVisits
from cartnet.verification.simulator.withdrawals import SimulatedWithdrawals
from cartnet.verification.simulator.world import EPOCH
from cartnet.verification.workload.findings import (
    GuaranteeViolation,
    LivenessTimeout,
    Tally,
)
from cartnet.verification.workload.watcher import SILENCE_SECONDS_MAX
from cartnet.verification.workload.workload import Workload

BOOTSTRAP_SECONDS_MAX: Final = 10.0
BOOTSTRAP_FAULTS_SECONDS: Final = 2.0
BOOTSTRAP_PAUSE_SECONDS: Final = 0.05
"""The mean time between faults while the groups first form. It is short because that
phase is brief.
"""

SERVING_SECONDS_MAX: Final = 5.0
CONVERGENCE_SECONDS_MAX: Final = 30.0
"""Time allowed after healing for all replicas to rejoin and converge, and for all
pending orders to finish.
"""

SCHEDULED_WORK_SECONDS_MAX: Final = (
    CLOCK_SKEW_CHECK_SECONDS + CLOCK_SKEW_SECONDS_MIN + CONVERGENCE_SECONDS_MAX
)
"""Time allowed for work that is due by the replicated clock, such as discarding an
abandoned import or retrying a mail. That clock stands still for a while after the wall
clocks have been set back.
"""

OPENING_SECONDS_MAX: Final = 15.0
"""Time allowed after healing for added shards to form, be upgraded and open."""

RESPONSE_SECONDS_MAX: Final = LOGIN_DELAY_SECONDS_MAX + SERVING_SECONDS_MAX
"""Time allowed for all customers to learn the outcome of their requests. It includes
the delay imposed on a customer after too many failed logins.
"""

FINISH_SECONDS_MAX: Final = ACTIVE_SECONDS + 10
"""Time allowed for ``finish-upgrade``. An older process whose host has vanished counts
as connected until it has been silent for ``ACTIVE_SECONDS``.
"""

UPGRADE_SECONDS_MAX: Final = 3.0
"""Time allowed for groups to upgrade their format version, once all members have
rejoined and run the new release.
"""

EXPIRY_SECONDS_MAX: Final = 3.0
"""The time for which an order may stay unpaid after its payment deadline: 2 s, plus up
to 1 s because the replicated clock counts whole seconds.
"""

STRIPE_SECONDS_MAX: Final = STRIPE_RETRY_SECONDS_MAX + SERVING_SECONDS_MAX
"""Time allowed, after the last payment deadline, to finish all work with Stripe."""

LAST_WRITE_SECONDS_MAX: Final = 1.0
"""Time allowed for the customers' last writes to reach every replica."""

SALE_SECONDS_MAX: Final = 60.0
"""Time allowed for customers to buy the remaining stock of a flash sale."""

BACKUP_SECONDS_MAX: Final = 20.0
"""Time allowed for the off-site backup to catch up, once its bucket is healed."""

PREFERRED_SECONDS_MAX: Final = 90.0
"""Time allowed for each group's preferred replica to become leader again. It is long
because repeated leadership transfers back off for up to a minute.
"""


@dataclass
class RunResult:
    """The result of running one seed.

    :ivar status: 0 for success, 127 for a crash, 128 for a missed liveness deadline,
        129 for a violated guarantee.
    :ivar error: a description of the failure; empty on success.
    :ivar virtual_seconds: the simulated duration of the run.
    """

    seed: int
    status: int
    error: str
    digest: str
    virtual_seconds: float
    tally: Tally


class Simulation:
    """A simulation of one seed with the given options."""

    def __init__(
        self,
        seed: int,
        options: SimulationOptions,
        trace: Callable[[str], None] | None = None,
    ) -> None:
        self.tally = Tally()
        old_release = None if options.former is None else load(options.former)
        self.cluster = SimulatedCluster(
            seed, options.configuration, options.link, old_release, options.terms
        )
        # Let replicas serve before they have verified their files, as they do with
        # large files. Skip this in runs that flip bytes: a replica could then return
        # damaged rows, and the checks would report that known limit as a failure.
        if options.large_files and "flipped byte" not in options.faults:
            self.cluster.checked_first_bytes = 0
        self.cluster.has_member_changes = options.changes and old_release is None
        # The customers' clients count as processes, because they know the cluster's
        # secret. Old ones would block ``finish-upgrade``, and know no added shard.
        self.cluster.has_old_clients = not (
            options.finishes_upgrade or options.shard_changes
        )
        world = self.cluster.world
        self._seed = seed
        self._options = options
        self._trace = trace
        if options.user_timeout:
            world.network.user_timeout = UNACKNOWLEDGED_SECONDS_MAX
        for name in self.cluster.topology.names:
            world.hosts[name].disk.speed = options.disk
        self._apply_clock_drift()
        self.cluster.logs.trace = trace
        self.checks = ClusterChecks(self.cluster, self.tally, options.catalogue)
        profile = options.load_profile
        if options.settings:
            stripe = self.cluster.add_stripe(self.tally)
            profile = replace(profile, visit_stripe=stripe.visit)
        self.withdrawals = None
        if options.settings and old_release is None:
            self.withdrawals = SimulatedWithdrawals(self.cluster, self.tally)
            profile = replace(profile, withdrawal=True)
        self.workload = Workload(self.cluster, profile, self.tally)
        self.checks.track_history(self.workload.history)
        self.reviews = None
        if profile.reviews:
            history = self.workload.history
            self.reviews = SimulatedReviews(self.cluster, history, self.tally)
        self.visits, clients = None, self.workload.hosts
        if options.visits:
            self.visits = SimulatedVisits(self.cluster, self.tally)
            clients.extend(HOSTS)  # Not a copy: a new shard adds a shopper later.
        self.nemesis = Nemesis(self.cluster, options, clients, self.tally, self._record)
        self.shard_changes = None
        if options.shard_changes:
            self.shard_changes = ShardChanges(
                self.cluster, self.workload, self.tally, self._record
            )
        self.rollout = None
        if old_release is not None:
            self.rollout = Rollout(self.cluster, self.tally, self._record)
        self.finisher = None
        if old_release is not None and options.finishes_upgrade:
            self.finisher = UpgradeFinisher(self.cluster, self.tally, self._record)
        self.backup = None
        if options.offsite is not None:
            logs = self.checks.committed_logs
            self.backup = SimulatedBackup(
                self.cluster, options.offsite, logs, self.tally, self._record
            )
        self._random = world.random("pauses")

    def _apply_clock_drift(self) -> None:
        drift = self._options.drift
        if drift:
            random = self.cluster.world.random("drift")
            for name in self.cluster.topology.names:
                rate = random.uniform(1 - drift, 1 + drift)
                self.cluster.world.hosts[name].set_clock_rate(rate)
            self.tally.faults["clock drift (for a whole run)"] += 1

    def run(self, minutes: float) -> RunResult:
        """Inject faults for ``minutes``, then heal them and run the final checks.

        Failures are returned in the result, never raised.
        """
        message, status = "", 0
        gc.collect()  # Do not blame this run for an earlier run's unhandled errors.
        patches = MonkeyPatcher()
        self._patch_release(patches, current_module)
        if self.withdrawals is not None:
            self.withdrawals.add_to(patches)
        if self.reviews is not None:
            self.reviews.add_to(patches)
        if self.backup is not None:
            self.backup.add_to(patches)
        if self.cluster.old_release is not None:
            self._patch_release(patches, self.cluster.old_release.module)
        try:
            with patches, self.cluster.logs.collect_unhandled_errors():
                self._run_phases(minutes)
                if self.backup is not None:
                    self.backup.check()
                inventory = self.checks.check_all(self.workload)
                if self.visits is not None:
                    self.visits.check(inventory.visits)
                if self.withdrawals is not None:
                    self.withdrawals.check()
                if self.reviews is not None:
                    self.reviews.check()
                gc.collect()
            self.cluster.check()
        except GuaranteeViolation as error:
            message, status = str(error), 129
        except LivenessTimeout as error:
            message, status = str(error), 128
        except Exception as error:
            message, status = Failure(error).getTraceback(), 127
        self._count_rare_events()
        world = self.cluster.world
        result = RunResult(
            self._seed, status, message, world.digest, world.clock.seconds(), self.tally
        )
        if self.backup is not None:
            self.backup.stop()
        return result

    def _patch_release(self, patches: MonkeyPatcher, module: Importer) -> None:
        """Add the patches that adapt one release to this run."""
        # Let staff resend confirmations, although no simulated shop has mail.
        routes = module("shop.notifications.confirmation_handlers").ConfirmationRoutes
        patches.addPatch(routes, "_require_mail", lambda *_: succeed(None))
        options, tables = self._options, module("replication.objects.tables")
        patches.addPatch(tables, "OBJECTS_CACHED_MAX", options.objects_kept)
        if options.many_digests:
            digest = module("replication.storage.digest")
            patches.addPatch(digest, "DIGEST_ENTRIES_BATCHED", 32)
            schedule = module("replication.replica.flush_schedule")
            patches.addPatch(schedule, "FLUSH_TURN_ENTRIES_PER_TICK", 1)
        if options.catalogue is not None:
            options.catalogue.add_to(patches, module)
        if self.visits is not None:
            self.visits.add_to(patches, module)

    def _count_rare_events(self) -> None:
        count_rare_paths(self.cluster.logs.lines, self.tally)
        reached = self.tally.reached
        for host in self.cluster.world.hosts.values():
            reached["a power cut lost unsynced writes"] += host.disk.lost
            reached["a power cut kept part of the unsynced writes"] += host.disk.torn

    def _run_phases(self, minutes: float) -> None:
        try:
            self.run_safety_phase(60 * minutes)
            self.run_liveness_phase()
        except LivenessTimeout:
            # A violated guarantee is worse than a timeout, so report that if there is
            # one.
            self.checks.check_logs(self.workload)
            raise

    def run_safety_phase(self, seconds: float) -> None:
        """Run the workload under faults, checking invariants after every step."""
        cluster = self.cluster
        if self.rollout is not None:
            self.rollout.begin(seconds)
        if self._options.starved:
            self._schedule_starvation(seconds)
        cluster.start()
        if self._options.faults_while_forming:
            self._inject_faults(BOOTSTRAP_FAULTS_SECONDS, BOOTSTRAP_PAUSE_SECONDS)
            if self.rollout is not None:
                self.rollout.disarm()
            self.nemesis.heal()
        self._wait_until(
            "the groups bootstrap", BOOTSTRAP_SECONDS_MAX, self._leaderless_groups
        )
        if self.rollout is not None:
            # The previous release serves a new group even before it has raised the
            # group's format, and the reference models know no such format.
            self._wait_until(
                "the groups reach a served format",
                BOOTSTRAP_SECONDS_MAX,
                partial(self._outdated_replicas, versions.OLDEST_SERVED),
            )
            if self._options.requires_former:
                self.rollout.require_old_release()
        self.workload.start()
        if self.finisher is not None:
            self.finisher.start()
        if self.withdrawals is not None:
            self.withdrawals.start()
        if self.visits is not None:
            self.visits.start()
        if self.backup is not None:
            # A picture increases an item's size, so use none if the catalogue is
            # limited by bytes.
            limits = self._options.catalogue
            has_pictures = not (limits and limits.by_length)
            self.backup.start(self.workload.operator if has_pictures else None)
        self._inject_faults(seconds, self._options.pause_seconds)

    def _schedule_starvation(self, seconds: float) -> None:
        """Starve processes from the start, or from a random time within ``seconds``."""
        cluster = self.cluster
        random = cluster.world.random("onset of starvation")

        def begin() -> None:
            self._record("fault: starvation")
            self.tally.faults["starvation (until a run ends)"] += 1
            starve_at_random(cluster)

        delay = random.choice((0, random.uniform(0, seconds)))
        cluster.world.clock.callLater(delay, begin)

    def _inject_faults(self, seconds: float, pause_seconds: float) -> None:
        clock = self.cluster.world.clock
        end = clock.seconds() + seconds
        while clock.seconds() < end:
            pause = self._random.expovariate(1 / pause_seconds)
            self.cluster.run_for(min(pause, end - clock.seconds()))
            self.workload.check()
            if self.shard_changes is not None:
                self.shard_changes.inject()
            self.nemesis.step()
            if self.rollout is not None:
                self.rollout.run_due_actions()

    def run_liveness_phase(self) -> None:
        """Heal the faults, then check that each liveness property holds in time.

        Starvation and clock drift are never healed.
        """
        if self.rollout is not None:
            self.rollout.end()
        if self._options.faulty_minority:
            self.nemesis.heal_majorities()
        else:
            self.nemesis.heal()
        if self.cluster.stripe is not None:
            self.cluster.stripe.heal()
        if self.withdrawals is not None:
            self.withdrawals.heal()
        if self.visits is not None:
            self.visits.heal()
        if self.backup is not None:
            self.backup.heal()
        healed = self.cluster.world.clock.seconds()
        self.workload.stop()
        if self.shard_changes is not None:
            self._wait_until(
                "L6 all shards open", OPENING_SECONDS_MAX, self.shard_changes.unfinished
            )
        self.workload.probe([group.name for group in self.cluster.topology.shards])
        self._wait_for_writes()
        if self.nemesis.member_changes is not None:
            self._wait_until(
                "R9 L1 learners are promoted and removals are known everywhere",
                CONVERGENCE_SECONDS_MAX,
                self.nemesis.member_changes.unfinished,
            )
        self._wait_until(
            "S10 all customers get responses",
            RESPONSE_SECONDS_MAX,
            self.workload.still_running,
            healed,
        )
        if self.backup is not None:
            self._wait_until(
                "S10 the photographer gets a response",
                RESPONSE_SECONDS_MAX,
                self.backup.still_photographing,
            )
        self._wait_until(
            "S8 O4 pending orders finish without a retry",
            CONVERGENCE_SECONDS_MAX,
            partial(convergence.pending_orders, self.cluster),
            healed,
        )
        self._wait_until(
            "O12 pending swaps finish without a retry",
            CONVERGENCE_SECONDS_MAX,
            partial(convergence.pending_swaps, self.cluster),
            healed,
        )
        self.workload.resolve_unknown()
        self._wait_until(
            "S6 customers resolve unknown outcomes",
            RESPONSE_SECONDS_MAX,
            self.workload.still_running,
            healed,
        )
        if self._options.faulty_minority:
            self.nemesis.heal()
            healed = self.cluster.world.clock.seconds()
        self._wait_until(
            "S1 L1 all members rejoin",
            CONVERGENCE_SECONDS_MAX,
            self._incomplete_groups,
            healed,
        )
        if self.rollout is not None:
            upgraded = "S4 all groups reach the newest format version"
            self._wait_until(upgraded, UPGRADE_SECONDS_MAX, self._outdated_replicas)
        if self.finisher is not None:
            finished = "S4 every replica learns that the upgrade is finished"
            self._wait_until(finished, FINISH_SECONDS_MAX, self.finisher.unfinished)
            self.finisher.check_refusal()
        if self.visits is not None:
            self.visits.visit_again()
            self._wait_until(
                "V2 web servers send their visits",
                CONVERGENCE_SECONDS_MAX,
                self.visits.unsent,
            )
        if self.reviews is not None:
            # Dense faults may have kept reviews turned off until now.
            self.workload.review_again()
            self._wait_until(
                "S10 the reviewer gets responses",
                RESPONSE_SECONDS_MAX,
                self.workload.still_running,
            )
            healed = self.cluster.world.clock.seconds()
        equal = "S4 S8 O4 replicas converge and no order is pending"
        # The last checkouts' holds are in the tables only after convergence.
        self._wait_until(
            equal, CONVERGENCE_SECONDS_MAX, self.checks.unconverged, healed
        )
        self._wait_until(
            "P9 promised payments move",
            CONVERGENCE_SECONDS_MAX,
            partial(convergence.promised_payments, self.cluster),
        )
        self._wait_until(
            "O12 linked orders follow without a retry",
            CONVERGENCE_SECONDS_MAX,
            partial(convergence.pending_steps, self.cluster),
        )
        self._wait_until(
            "L1 import jobs are merged or discarded",
            SCHEDULED_WORK_SECONDS_MAX,
            partial(catalogue.unfinished_import, self.cluster),
        )
        if self.workload.marketer is not None:
            self._wait_until(
                "C2 reads show the start and end of every sale",
                CONVERGENCE_SECONDS_MAX,
                partial(offers.unshown_boundary, self.cluster),
            )
        if self.cluster.stripe is not None:
            self._wait_until(
                "P5 Stripe's sessions are closed and its refunds are settled",
                STRIPE_SECONDS_MAX,
                partial(convergence.stripe_tasks, self.cluster),
                self._last_deadline(),
            )
        if self.withdrawals is not None:
            may_stall = any(fault.startswith("clock") for fault in self._options.faults)
            self._wait_until(
                "W1 withdrawals are mailed and matched",
                SCHEDULED_WORK_SECONDS_MAX if may_stall else CONVERGENCE_SECONDS_MAX,
                self.withdrawals.unfinished,
            )
        if self.reviews is not None:
            self._wait_until(
                "O10 anonymised orders lose their reviews",
                CONVERGENCE_SECONDS_MAX,
                self.reviews.unerased,
            )
            self._wait_until(
                "O13 unsubscribed addresses lose their consents",
                CONVERGENCE_SECONDS_MAX,
                self.reviews.unswept,
            )
        self._wait_until(
            "I3 I7 unpaid orders release their stock 2 s after the deadline",
            EXPIRY_SECONDS_MAX,
            partial(convergence.stock_holds, self.cluster),
            self._last_deadline(),
        )
        self._wait_until(
            "P12 O8 flags match withdrawals, and events match holds",
            CONVERGENCE_SECONDS_MAX,
            partial(shipping_holds.outdated_flag_or_event, self.cluster),
        )
        self._wait_until(equal, CONVERGENCE_SECONDS_MAX, self.checks.unconverged)
        self._wait_until(
            "B4 every document is numbered", CONVERGENCE_SECONDS_MAX, self._unsettled
        )
        if self.workload.sale_item is not None:
            self.workload.sell_out()
            self._wait_until(
                "W4 the flash sale sells out",
                SALE_SECONDS_MAX,
                self.workload.still_running,
            )
            self._wait_until(equal, CONVERGENCE_SECONDS_MAX, self._unsettled)
        if self.backup is not None:
            self.backup.bucket.heal()
            self._wait_until(
                "U5 the off-site backup catches up",
                BACKUP_SECONDS_MAX,
                partial(self.backup.lag, EPOCH + self.cluster.world.clock.seconds()),
            )
            self._wait_until(equal, CONVERGENCE_SECONDS_MAX, self._unsettled)
        self._wait_until(
            "F2 inventory feeds deliver events",
            SILENCE_SECONDS_MAX,
            self._silent_watcher,
        )
        self._wait_until(
            "F2 F3 inventory feeds show the final items",
            SILENCE_SECONDS_MAX,
            partial(catalogue.outdated_watcher, self.cluster, self.workload),
        )
        searcher = self.cluster.clients("searcher")["it"]
        self._wait_until(
            "L1 every search index catches up",
            CONVERGENCE_SECONDS_MAX,
            partial(catalogue.outdated_search, self.cluster, searcher),
        )
        if self.workload.marketer is not None:
            self._wait_until(
                "C8 a product counts once in each of its categories",
                SERVING_SECONDS_MAX,
                partial(offers.miscounted_category, self.cluster, searcher),
            )
        self._wait_until(
            "F1 F2 the order feed is read to its end",
            SILENCE_SECONDS_MAX,
            self._order_feed_lag,
        )
        self._wait_until(
            "F2 cart subscriptions are up to date",
            SILENCE_SECONDS_MAX,
            self._outdated_cart_page,
        )
        self._wait_until(
            "no timer or connection piles up", SILENCE_SECONDS_MAX, self._resource_leak
        )
        if self._options.lexical:
            self._wait_until(
                "R11 the preferred replicas lead",
                PREFERRED_SECONDS_MAX,
                self._unpreferred_leader,
            )
        self.workload.list_preorders()
        self._wait_until(
            "L1 pre-orders are listed",
            RESPONSE_SECONDS_MAX,
            self.workload.still_running,
        )
        # A new leader or a background job may have appended entries meanwhile.
        self._wait_until(equal, CONVERGENCE_SECONDS_MAX, self._unsettled)

    def _wait_for_writes(self) -> None:
        """Wait until every group has accepted a write from the prober.

        It reaches a shard through sign-ups, which avoid one that was recently silent.
        So it gets that much more time, if sign-ups work and the groups have leaders.
        """
        goal, cluster = "L1 all groups accept writes", self.cluster
        try:
            self._wait_until(goal, SERVING_SECONDS_MAX, self.workload.unproven)
        except LivenessTimeout:
            unproven = self.workload.prober.unproven
            if "lb" in unproven or not all(map(cluster.leader, unproven)):
                raise
            self._wait_until(f"{goal} later", SILENT_SECONDS, self.workload.unproven)

    def _wait_until(
        self,
        goal: str,
        seconds_max: float,
        missing: Callable[[], str | None],
        since: float | None = None,
    ) -> None:
        """Advance the simulation until ``missing`` returns None.

        :param missing: returns a description of what is still unmet, or None.
        :param since: the time from which ``seconds_max`` counts; by default, now.
        :raises LivenessTimeout: the deadline passed.
        """
        if self._options.starved:
            seconds_max *= SLOWDOWN_MAX
        clock = self.cluster.world.clock
        began = clock.seconds() if since is None else since
        end = max(began + seconds_max, clock.seconds() + LAST_WRITE_SECONDS_MAX)
        self.tally.checks[f"{goal}, in {seconds_max:g} s"] += 1
        while (missed := missing()) is not None:
            if clock.seconds() >= end:
                raise LivenessTimeout(f"{goal}, within {seconds_max:g} s: {missed}")
            self.cluster.run_for(0.05)
        self._record(f"{goal}: {clock.seconds() - began:.2f} s")

    def _last_deadline(self) -> float:
        """Return the simulated time at which the last unpaid order is due to lapse."""
        now = self.cluster.world.clock.seconds()
        return now + convergence.hold_seconds(self.cluster)

    def _unsettled(self) -> str | None:
        """Describe any unconverged state or unfinished bookkeeping, or return None."""
        return self.checks.unconverged() or convergence.unfinished_books(self.cluster)

    def _resource_leak(self) -> str | None:
        return find_leak(self.cluster)

    def _incomplete_groups(self) -> str | None:
        """Name the groups in which some member does not count towards the quorum."""
        groups = [group.name for group in self.cluster.topology.groups]
        without = [name for name in groups if not self.cluster.is_fully_joined(name)]
        return ", ".join(without) or None

    def _outdated_replicas(self, version: int = versions.NEWEST) -> str | None:
        """Name the replicas that are not yet at a format version, but can reach it."""
        replicas = self.cluster.replicas.values()
        behind = [each.name for each in replicas if each.version < version]
        if self.rollout is not None:
            behind = [name for name in behind if not self.rollout.is_shut_out(name)]
        return ", ".join(behind) or None

    def _leaderless_groups(self) -> str | None:
        groups = [group.name for group in self.cluster.topology.groups]
        without = [name for name in groups if self.cluster.leader(name) is None]
        return f"no leader of {', '.join(without)}" if without else None

    def _unpreferred_leader(self) -> str | None:
        for group in self.cluster.topology.groups:
            preferred = min(group.members, key=lambda member: member.address).name
            leader = self.cluster.leader(group.name)
            if leader != preferred:
                return f"the leader is {leader}, not the preferred replica {preferred}"
        return None

    def _silent_watcher(self) -> str | None:
        is_small = catalogue.is_small(self.cluster)
        for watcher in self.workload.live_watchers(is_small=is_small):
            if watcher.silent_seconds > SILENCE_SECONDS_MAX / 2:
                return (
                    f"{watcher.name} has received nothing for "
                    f"{watcher.silent_seconds} s"
                )
        return None

    def _order_feed_lag(self) -> str | None:
        reader = self.workload.order_reader
        length = convergence.feed_length(self.cluster)
        if reader is None or reader.offset == length:
            return None
        return f"the reader is at offset {reader.offset}, but the feed ends at {length}"

    def _outdated_cart_page(self) -> str | None:
        """Describe the first cart subscription that shows an outdated cart, if any."""
        for device in self.workload.devices:
            if device.page is None:
                continue
            shard = self.cluster.topology.group(device.shard)
            cursor = self.cluster.plain_cursor(shard.names[0])
            user = (device.user,)
            sql = "SELECT version FROM carts WHERE username = ?"
            row = cursor.execute(sql, user).fetchone() or (0,)
            sql = (
                "SELECT item, quantity FROM cart_lines WHERE username = ?"
                " ORDER BY added_index"
            )
            cart = row[0], cursor.execute(sql, user).fetchall()
            if device.page.seen != cart:
                return f"{device.name} sees {device.page.seen}, not {cart}"
        return None

    def _record(self, text: str) -> None:
        self.cluster.world.record(text)
        if self._trace is not None:
            self._trace(f"{self.cluster.world.clock.seconds():.3f} - {text}")
