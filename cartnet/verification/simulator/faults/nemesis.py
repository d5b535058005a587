"""Chooses the next fault to inject into a simulated cluster."""

from collections.abc import Callable, Sequence
from typing import Final

from cartnet.verification.simulator.cluster import SimulatedCluster
from cartnet.verification.simulator.faults.clocks import ClockFaults
from cartnet.verification.simulator.faults.disks import DiskFaults
from cartnet.verification.simulator.faults.failpoints import Failpoints
from cartnet.verification.simulator.faults.frames import FrameFaults
from cartnet.verification.simulator.faults.links import NetworkFaults
from cartnet.verification.simulator.faults.members import MemberChanges
from cartnet.verification.simulator.faults.processes import ProcessFaults
from cartnet.verification.simulator.faults.replays import ReplayFaults
from cartnet.verification.simulator.faults.victims import Victims
from cartnet.verification.simulator.options import SimulationOptions
from cartnet.verification.workload.findings import Tally

REPAIR_PROBABILITY: Final = 0.4
"""The probability of undoing a fault instead of injecting one. Without this, every
replica would soon be down.
"""


class Nemesis:
    """Injects random faults and repairs, like the nemesis in Jepsen.

    It acts only while the simulated clock is stopped, never during a replica's step.

    :param record: called with a description of each action.
    :ivar member_changes: adds and removes members, if the run enables that.
    """

    def __init__(
        self,
        cluster: SimulatedCluster,
        options: SimulationOptions,
        customers: Sequence[str],
        tally: Tally,
        record: Callable[[str], None],
    ) -> None:
        self._cluster = cluster
        self._tally = tally
        self._record = record
        self._random = cluster.world.random("faults")
        victims = self._victims = Victims(cluster, self._random, options.target)
        self.member_changes = (
            MemberChanges(victims, tally, record)
            if cluster.has_member_changes
            else None
        )
        processes = self._processes = ProcessFaults(victims, tally)
        failpoints = self._failpoints = Failpoints(victims, tally, processes.kill)
        links, disks = (
            NetworkFaults(victims, customers),
            DiskFaults(victims, options.disk, tally),
        )
        self._disks = disks
        frames = self._frames = FrameFaults(victims, tally)
        clocks = self._clocks = ClockFaults(victims)
        kinds: dict[str, Callable[[], bool]] = {
            "crash": processes.crash,
            "crash leader": processes.crash_leader,
            "crash all": processes.crash_all,
            "power cut": processes.power_cut,
            "crash at statement": processes.crash_at_statement,
            "crash after commit": processes.crash_after_commit,
            "crash at message": processes.crash_at_message,
            "crash at checkout": processes.crash_at_checkout,
            "failpoint": failpoints.inject,
            "pause": processes.pause,
            "pause all": processes.pause_all,
            "product pause": processes.admin_pause,
            "isolate": processes.isolate,
            "transfer": processes.transfer,
            "partition": links.partition,
            "one-way cut": links.one_way_cut,
            "partial cut": links.partial_cut,
            "bridge": links.bridge,
            "ring": links.ring,
            "lossy link": links.lossy_link,
            "client cut": links.client_cut,
            "group cut": links.group_cut,
            "reset": links.reset,
            "late connection": links.late_connection,
            "slow link": links.slow_link,
            "corrupt line": frames.corrupt,
            "cut line": frames.truncate,
            "long line": frames.too_long,
            "slow disk": disks.slow,
            "stalled disk": disks.stall,
            "full disk": disks.full,
            "write error": disks.write_error,
            "sync error": disks.sync_error,
            "torn write": disks.tear,
            "wiped disk": disks.wipe,
            "lost group": disks.lose_group,
            "old copy": disks.old_copy,
            "flipped byte": disks.flip,
            "clock jump": clocks.jump,
            "clock strobe": clocks.strobe,
        }
        self._replays: ReplayFaults | None = None
        if "replay" in options.faults:
            # Create it only when needed, because it inspects every message.
            self._replays = ReplayFaults(victims)
            kinds["replay"] = self._replays.replay
        self._kinds = {kind: kinds[kind] for kind in options.faults}

    def step(self) -> None:
        """Inject one fault or repair one."""
        if self.member_changes is not None:
            self.member_changes.inject()
        if self._random.random() < REPAIR_PROBABILITY or not self._kinds:
            self._repair()
            return
        kind = self._random.choice([*self._kinds])
        if self._kinds[kind]():
            self._tally.faults[kind] += 1
            self._record(f"fault: {kind}")

    def _repair(self) -> None:
        stopped = [
            name for name in self._victims.names if name not in self._cluster.replicas
        ]
        match self._random.randrange(6):
            case 0:
                self._record("the network is healed")
                self._cluster.world.network.heal()
                self._cluster.world.network.reset_links()
            case 1:
                self._record("the disks are repaired")
                self._disks.repair()
            case _ if stopped:
                name = self._random.choice(stopped)
                self._record(f"{name} starts")
                self._cluster.start(name)

    def heal(self) -> None:
        """End all faults and start every replica that is not running."""
        self._record("all faults are healed")
        self._heal(but=[])
        self._clocks.heal()

    def heal_majorities(self) -> None:
        """End only the faults that guarantee L1 does not allow.

        The wall clocks stay wrong. A minority of each group stays as it is: stopped,
        hung, on a slow disk, or cut off from other members in one direction or both.
        """
        groups, victims = self._cluster.topology.groups, self._victims
        minority = [name for group in groups for name in victims.faulty_minority(group)]
        self._record(f"faults are healed, except on {', '.join(minority) or 'no host'}")
        self._tally.reached["a minority was left unhealed"] += bool(minority)
        self._heal(but=minority)

    def _heal(self, but: Sequence[str]) -> None:
        cluster = self._cluster
        self._processes.disarm()
        self._failpoints.disarm()
        self._frames.disarm()
        if self._replays is not None:
            self._replays.disarm()
        healed = [name for name in cluster.topology.names if name not in but]
        # A process that resumed before its disk is repaired could stop, and stay down.
        self._disks.repair(still_slow=but)
        self._processes.resume(healed)
        cluster.world.network.heal(
            but={
                ends
                for name in but
                for other in cluster.topology.group_of(name).names
                for ends in ((name, other), (other, name))
            }
        )
        cluster.world.network.reset_links()
        for name in healed:
            if name not in cluster.replicas:
                cluster.start(name)
