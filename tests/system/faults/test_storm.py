"""Short storms, and unit tests of the storm's availability rules."""

import secrets
from functools import partial
from pathlib import Path
from random import Random
from typing import Any

from twisted.trial.unittest import SynchronousTestCase

from tests.system.clusters import temporary_cluster
from tests.system.line_clients import TOKENS, tokens_in
from tests.system.storm.__main__ import parser
from tests.system.storm.attempts import ANSWERED, LOST, Attempt, AttemptLog
from tests.system.storm.cpu_meter import SLOWNESS_USUAL, WORK_SECONDS, CpuMeter
from tests.system.storm.faults import VOTERS
from tests.system.storm.injectors import MultiProcessInjector
from tests.system.storm.outages import (
    ELECTION_SECONDS_MAX,
    RETURN_SECONDS_MAX,
    SERVING_SECONDS_MAX,
    OutageLog,
    Window,
)
from tests.system.storm.proxy import FaultProxy
from tests.system.storm.report import AVAILABILITY, call_summary
from tests.system.storm.storm import EXTRA, Options, run_storm
from tests.system.storm.verdict import ANSWERED_SECONDS_MAX, AvailabilityChecker

GROUPS = {"lb": ["lb0", "lb1", "lb2"], "s1": ["s1r0", "s1r1", "s1r2"], "it": ["it0"]}
SECONDS = 5
SECONDS_OF_EACH = 40


class StormTests(SynchronousTestCase):
    """Faults in every group while clients shop and restock (S1 to S9, L1, L2)."""

    def test_one_process(self) -> None:
        """In a single process, no acknowledged write is lost or repeated."""
        self._run_storm(SECONDS, each=False)

    def test_process_each(self) -> None:
        """With a process per replica, no acknowledged write is lost or repeated.

        The faults include signals, partitions, damaged messages, full disks and corrupt
        files.
        """
        self._run_storm(SECONDS_OF_EACH, each=True)

    def test_card_payments(self) -> None:
        """No order is charged twice, and no payment goes unnoticed (P2 to P5)."""
        self._run_storm(SECONDS_OF_EACH, each=False, cards=True)

    def test_large_catalogue(self) -> None:
        """Imports count whole, and both checks pass on a large catalogue."""
        self._run_storm(3 * SECONDS, each=False, items=5_000)

    def test_status_beside_a_dead_peer(self) -> None:
        """The storm sees who votes, although the proxy makes a dead peer look slow."""
        sizes = {group: len(members) for group, members in GROUPS.items()}
        with temporary_cluster(Path(self.mktemp()), sizes, extra=EXTRA) as cluster:
            network = FaultProxy(cluster.addresses, cluster.folder, Random(1))
            outages = OutageLog(GROUPS)
            injector = MultiProcessInjector(cluster, outages, network, Random(1))
            injector.start()
            try:
                outages.begin("kill", "s1r2")
                cluster.kill("s1r2")
                reply = injector.admin_command("status s1")
            finally:
                injector.stop()

        self.assertIn("ok", reply)
        roles = {each["name"]: each.get("role") for each in reply["ok"]}
        self.assertIn(roles["s1r0"], VOTERS)

    def test_help(self) -> None:
        """The help text describes every option and gives its default."""
        options = parser().format_help().split("options:")[1]
        for option in ("seconds", "shoppers", "shards", "seed", "each", "namespaces"):
            self.assertRegex(options, rf"--{option}\b[^\[]* \w+ [^\[]*\[default: ")

    def _run_storm(self, seconds: float, **more: Any) -> None:
        options = Options(seconds, seed=1, shoppers=4, shards=1, **more)
        lines, findings = run_storm(Path(self.mktemp()), options)
        broken = findings.broken
        if findings.machine is not None and not findings.machine.was_fast_enough:
            # An overloaded machine can be slow without any outage.
            broken = [each for each in broken if not each.startswith(AVAILABILITY)]
        self.assertEqual(broken, [], "\n".join(lines))


class OutagesTests(SynchronousTestCase):
    """The rules that decide which slow or failed calls an outage excuses."""

    def setUp(self) -> None:
        self.now = 0.0
        self.outages = OutageLog(GROUPS, lambda: self.now)

    def at(self, now: float) -> OutageLog:
        self.now = now
        return self.outages

    def judge(
        self,
        sent: float,
        ended: float,
        outcome: str = ANSWERED,
        groups: str = "s1",
        connected: float = 0.0,
        verdict: AvailabilityChecker | None = None,
        call: str = "call",
    ) -> str:
        attempt = Attempt(
            call,
            "ada",
            frozenset(groups.split()),
            "lb0",
            connected,
            sent,
            ended,
            outcome,
        )
        return (verdict or AvailabilityChecker(self.outages)).judge(attempt)

    def test_majority(self) -> None:
        """A group has no majority while two of three, or one of one, are faulty."""
        self.at(1).begin("kill", "s1r0")
        self.at(2).begin("pause", "s1r2")
        self.at(3).end("s1r0")
        self.at(4).end("s1r2")
        self.at(5).begin("kill", "it0")
        self.at(6)
        self.assertEqual(self.outages.without_majority("s1"), [Window(2, 3)])
        self.assertEqual(self.outages.without_majority("it"), [Window(5, 6)])
        self.assertEqual(self.outages.without_majority("lb"), [])

    def test_healed_replica_counts_as_back(self) -> None:
        """A healed replica counts as back soon, a wiped one only once it votes."""
        self.at(1).begin("kill", "s1r0")
        self.at(1).begin("pause", "s1r2")
        self.at(3).heal("s1r0")
        self.at(60).end("s1r0")
        self.at(70).end("s1r2")
        back = 3 + RETURN_SECONDS_MAX
        self.assertEqual(self.outages.without_majority("s1"), [Window(1, back)])
        serving = 3 + SERVING_SECONDS_MAX
        self.assertEqual(self.judge(serving - 3, serving, "timeout"), "")
        self.assertIn("had a leader", self.judge(serving, serving + 3, "timeout"))
        self.assertEqual(self.outages.recovery_seconds(), [57])

        self.at(80).begin("wipe", "it0")
        self.at(99).end("it0")
        self.assertEqual(self.outages.without_majority("it"), [Window(80, 99)])
        self.at(110).begin("kill", "it0")
        self.at(111).heal("it0")
        self.at(112).end("it0")
        self.assertIn(Window(110, 112), self.outages.without_majority("it"))
        slowly = self.outages.without_majority("s1", lambda at: at / 10)
        self.assertEqual(slowly, [Window(0.1, 0.3 + RETURN_SECONDS_MAX)])

    def test_lost_majority_excuses_calls(self) -> None:
        """A lost majority excuses calls until one election after it has returned."""
        self.at(1).begin("kill", "it0")
        self.at(9).end("it0")
        elected = 9 + ELECTION_SECONDS_MAX
        self.assertEqual(self.judge(2, 5, "unavailable", "s1 it"), "")
        self.assertEqual(self.judge(8, elected, "timeout", "it"), "")
        soon = elected + ANSWERED_SECONDS_MAX
        self.assertEqual(self.judge(8, soon - 0.1, groups="it"), "")
        self.assertIn("without an outage", self.judge(8, soon + 0.1, groups="it"))
        late = self.judge(elected - 1, elected + 2, "timeout", "it")
        self.assertIn("2.00 s of that without an outage", late)
        never = self.judge(elected, elected + 3, "timeout", "it")
        self.assertIn("had a leader", never)

    def test_outage_does_not_excuse_other_groups(self) -> None:
        """One group's outage does not excuse calls to another group."""
        self.at(1).begin("kill", "it0")
        self.at(9).end("it0")
        self.assertIn("had a leader", self.judge(2, 5, "unavailable"))
        self.assertIn("3.00 s of that without", self.judge(2, 5))

    def test_follower_fault_excuses_nothing(self) -> None:
        """A follower's fault excuses nothing, and a leader's only a delay."""
        self.at(1).begin("kill", "s1r0")
        self.assertEqual(self.judge(1, 4), "")
        self.assertIn("without an outage", self.judge(1, 4, "timeout"))
        self.at(5).end("s1r0")
        change = self.at(20).begin("kill", "s1r1")
        change.electing = False
        self.at(29).end("s1r1")
        self.assertIn("without an outage", self.judge(20, 23))
        self.assertIn("had a leader", self.judge(20, 20.5, "unavailable"))

    def test_fault_during_election(self) -> None:
        """A fault during an election extends the outage by another election."""
        self.at(10).begin("pause", "s1r0")
        self.at(11).end("s1r0")
        self.at(12.5).begin("kill", "s1r2").electing = False
        self.at(16).end("s1r2")
        (window,) = self.outages.unavailable("s1")
        self.assertEqual(window, Window(10, 12.5 + ELECTION_SECONDS_MAX))

    def test_faulty_balancer_is_inconclusive(self) -> None:
        """A lost connection is a violation only if the balancer had no fault."""
        self.at(5).begin("isolate", "lb0")
        self.at(6).end("lb0")
        self.assertEqual(self.judge(4, 9, LOST), "")
        self.assertEqual(self.judge(5.5, 9), "")
        self.assertEqual(self.judge(7, 7.1, LOST, connected=1), "")
        self.assertEqual(self.judge(7, 7.1, LOST, connected=6.5), "lb0 had no fault")
        self.assertIn("without an outage", self.judge(6.5, 9))

    def test_balancer_without_catalogue(self) -> None:
        """A balancer restarted during an inventory outage may fail ``add_to_cart``."""
        self.at(5).begin("kill", "it0")
        judge_unavailable = partial(self.judge, 7, 10, "unavailable")
        self.assertIn("had a leader", judge_unavailable(call="add_to_cart"))
        self.at(4.5).begin("wipe", "lb0")
        self.at(6).end("lb0")
        self.at(12).end("it0")
        self.assertEqual(judge_unavailable(call="add_to_cart"), "")
        self.assertIn("had a leader", judge_unavailable(call="get_cart"))

    def test_busy_machine(self) -> None:
        """Deadlines are stretched while the machine is short of CPU time."""
        path = Path(self.mktemp())
        fast, slow = SLOWNESS_USUAL * WORK_SECONDS, 10 * SLOWNESS_USUAL * WORK_SECONDS
        pieces = [(at, at + (slow if 20 <= at < 40 else fast)) for at in range(60)]
        path.write_text("".join(f"{a} {b} 0\n" for a, b in pieces) + "60 6")
        cpu_clock = CpuMeter(path).cpu_clock()
        self.assertEqual(cpu_clock(0), 0)
        self.assertAlmostEqual(cpu_clock(19.5), 19.5)
        self.assertAlmostEqual(cpu_clock(36) - cpu_clock(26), 1)
        self.assertAlmostEqual(cpu_clock(60) - cpu_clock(50), 10)
        self.assertAlmostEqual(cpu_clock(70) - cpu_clock(60), 10)
        self.assertIn("without an outage", self.judge(26, 36))
        self.assertEqual(
            self.judge(26, 36, verdict=AvailabilityChecker(self.outages, cpu_clock)), ""
        )

        self.assertIn("had a leader", self.judge(16, 17, "timeout"))
        self.assertEqual(
            self.judge(
                26, 27, "timeout", verdict=AvailabilityChecker(self.outages, cpu_clock)
            ),
            "",
        )
        self.at(26).begin("kill", "s1r0")
        verdict = AvailabilityChecker(self.outages, cpu_clock)
        self.assertEqual(self.judge(32, 35, "timeout", verdict=verdict), "")

    def test_machine_capacity(self) -> None:
        """A machine is fast enough if it had nearly all CPU time and no slow fsync."""
        path = Path(self.mktemp())
        fast, slow = SLOWNESS_USUAL * WORK_SECONDS, 10 * SLOWNESS_USUAL * WORK_SECONDS
        for busy, sync, enough in (
            (0, 0.1, True),
            (8, 0.1, True),
            (20, 0.1, False),
            (0, 1.1, False),
        ):
            pieces = [(at, at + (slow if at < busy else fast)) for at in range(60)]
            path.write_text("".join(f"{a} {b} {sync}\n" for a, b in pieces))
            machine = CpuMeter(path).machine(0, 60)
            self.assertEqual(machine.was_fast_enough, enough, machine)

    def test_partition_between_groups(self) -> None:
        """A partition between two groups excuses only the calls that need both."""
        self.now = 1
        with self.outages.partition_from_group("s1r0", "it"):
            self.now = 9
        self.assertEqual(self.judge(2, 5, "unavailable", "s1 it"), "")
        self.assertEqual(self.judge(9, 11, groups="s1 it"), "")
        self.assertIn("had a leader", self.judge(2, 5, "unavailable", "s1"))
        self.assertIn("had a leader", self.judge(12, 15, "unavailable", "s1 it"))
        self.now = 20
        with self.outages.partition_from_group("lb0", "it"):
            self.now = 29
        self.assertEqual(self.judge(22, 25, "unavailable", "it"), "")
        self.assertIn("had a leader", self.judge(22, 25, "unavailable", "s1"))

    def test_call_summary(self) -> None:
        """The summary counts the calls with and without an outage."""
        self.at(1).begin("kill", "it0")
        self.at(9).end("it0")
        self.at(20).begin("kill", "lb1")
        record = AttemptLog()
        for groups, balancer, sent, ended in (
            ("it", "lb0", 1, 1.1),
            ("it", "lb0", 1, 4),
            ("s1", "lb0", 1, 2),
            ("s1", "lb1", 20, 24),
        ):
            needed = frozenset({groups})
            record.add(
                Attempt("call", "ada", needed, balancer, 0, sent, ended, ANSWERED)
            )
        self.assertEqual(
            call_summary(AvailabilityChecker(self.outages), record),
            "4 calls: 1 answered in 0.2 s; of the others, 1 outside outages,"
            " 1 during an outage, 1 to a faulty balancer (not checked)",
        )

    def test_cut_off_logout(self) -> None:
        """Only a logout may time out at once, and only while its group has a fault."""
        self.at(1).begin("lossy", "s1r1").electing = False
        self.assertEqual(self.judge(2, 2.1, "timeout", call="logout"), "")
        self.assertIn("had a leader", self.judge(2, 2.1, "timeout", call="login"))
        reason = self.judge(2, 2.1, "unavailable", call="logout")
        self.assertIn("had a leader", reason)
        self.at(3).end("s1r1")
        later = self.judge(9, 9.1, "timeout", call="logout")
        self.assertIn("had a leader", later)

    def test_other_errors_are_never_excused(self) -> None:
        """No outage excuses the other transient errors."""
        self.at(1).begin("kill", "s1r0")
        for code in ("internal", "overloaded", "not_leader", "rate_limited"):
            self.assertEqual(self.judge(1, 1.1, code), "no outage excuses this error")


class TokensTests(SynchronousTestCase):
    """The search for leaked session tokens."""

    def test_found_anywhere(self) -> None:
        """The secret part of a token is found between any other bytes."""
        token = f"s1.{secrets.token_urlsafe(32)}"
        TOKENS.add(token)
        self.addCleanup(TOKENS.discard, token)
        secret = token.removeprefix("s1.").encode()
        self.assertEqual(tokens_in(b"\0ab" + secret + b"cd\xff"), {token})
        self.assertEqual(tokens_in(secret[:-1]), set())
