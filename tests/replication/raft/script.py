"""Runs scripted scenarios against a Raft group, like etcd's data-driven tests.

A script consists of directives. Each is followed by ``----`` and its expected output,
up to an empty line. Lines that start with ``#`` are comments.
"""

import shlex
from collections.abc import Callable

import msgspec

from cartnet.base.limits import APPEND_BYTES_MAX
from cartnet.replication.raft.candidate import Candidate, PreCandidate
from cartnet.replication.raft.leader import Leader
from cartnet.replication.raft.messages import (
    Entry,
    HardState,
    Heartbeat,
    HeartbeatReply,
    PeerMessage,
)
from tests.replication.raft.formats import describe, entries
from tests.replication.raft.replicas import Contents, NoJitter, Replica

ROUNDS_MAX = 1_000
"""The rounds of message delivery after which a group is assumed never to stabilise."""

SEPARATOR = "----"

OLD = msgspec.Raw(b'"old"')
LARGE = msgspec.Raw(b'"%s"' % (b"x" * APPEND_BYTES_MAX))


def run(script: str) -> str:
    """Run a script, and return it with each directive's actual output."""
    runner = ScriptRunner()
    output: list[str] = []
    for block in script.strip("\n").split("\n\n"):
        lines = block.split("\n")
        if SEPARATOR in lines:
            lines = lines[: lines.index(SEPARATOR)]
        output += lines
        if not lines[-1].startswith("#"):
            output += [SEPARATOR, *runner.do(lines[-1])]
        output.append("")
    return "\n".join(output)


class ScriptRunner:
    """The group, its messages in flight, and the output of the current directive.

    :ivar flight: the undelivered messages, as ``(sender, receiver, message)``.
    """

    def __init__(self) -> None:
        self.replicas: dict[str, Replica] = {}
        self.flight: list[tuple[str, str, PeerMessage]] = []
        self.stopped: set[str] = set()
        self.held: set[str] = set()
        self.quiet = False
        self._cut: set[tuple[str, str]] = set()
        self._lines: list[str] = []
        self._shown: dict[str, str] = {}

    def do(self, line: str) -> list[str]:
        """Run one directive, and return its output lines."""
        verb, *words = shlex.split(line)
        options = dict(word.split("=", 1) for word in words if "=" in word)
        arguments = [word for word in words if "=" not in word]
        directive: Callable[..., None] = getattr(self, "do_" + verb.replace("-", "_"))
        directive(*arguments, **options)
        lines, self._lines = self._lines, []
        return lines or ["ok"]

    # --- the group ------------------------------------------------------------------

    def do_group(self, *names: str, lexical: str = "yes", leader: str = "") -> None:
        """``group a b c``: create connected replicas. ``leader=a`` also elects a."""
        self.flight.clear()
        for name in names:
            replica = Replica(name, names, NoJitter())
            replica.lexical = lexical == "yes"
            self.replicas[name] = replica
            self._start(name)
        if leader:
            self.do_elect(leader)
            self.do_stabilize()
            self._lines.clear()
            self.do_state()

    def do_file(
        self,
        *names: str,
        terms: str,
        term: str = "",
        commit: str = "0",
        large: str = "",
    ) -> None:
        """``file a b terms=1,1,2 large=2``: restart with a log of these terms.

        The entry at index ``large`` fills a whole append.
        """
        log_terms = [int(text) for text in terms.split(",")]
        log = tuple(
            Entry(index, log_term, LARGE if str(index) == large else OLD)
            for index, log_term in enumerate(log_terms, 1)
        )
        contents = Contents(
            HardState(int(term or log_terms[-1])), log, int(commit), int(commit)
        )
        for name in names:
            self.replicas[name].written = self.replicas[name].synced = contents
            self._start(name)

    def do_state(self, *names: str) -> None:
        """``state [a]``: print the terms, logs and indexes."""
        for name in names or self.replicas:
            if name in self.stopped:
                self._print(f"{name} stopped")
                continue
            raft = self.replicas[name].raft
            log = " ".join(
                str(raft.log.term(index)) for index in range(1, raft.log.last_index + 1)
            )
            self._print(
                f"{self._describe_role(name)} vote={raft.vote or '-'} log=[{log}]"
                f" commit={raft.commit_index} applied={raft.applied_index}"
            )

    def do_file_state(self, *names: str) -> None:
        """``file-state a``: print the contents of a's file."""
        for name in names:
            contents = self.replicas[name].written
            terms = " ".join(str(entry.term) for entry in contents.log)
            self._print(
                f"{name} file term={contents.hard_state.term}"
                f" vote={contents.hard_state.vote or '-'} log=[{terms}]"
                f" applied={contents.applied_index}"
            )

    def do_progress(self, name: str) -> None:
        """``progress a``: print the leader's progress for each peer."""
        role = self.replicas[name].raft.role
        assert isinstance(role, Leader)
        for voter in self.replicas[name].raft.others:
            progress = role.progress[voter]
            self._print(
                f"{voter} {progress.mode} match={progress.match_index}"
                f" next={progress.next_index}"
            )

    def do_flight(self) -> None:
        """``flight``: print the messages in flight."""
        for sender, receiver, message in self.flight:
            self._print(f"{sender} -> {receiver}  {describe(message)}")
        if not self.flight:
            self._print("nothing is under way")

    # --- time and requests ----------------------------------------------------------

    def do_tick(self, *names: str, ticks: str = "1") -> None:
        """``tick a b ticks=5``: tick these replicas without delivering messages."""
        for _ in range(int(ticks)):
            for name in names or self.replicas:
                if name not in self.stopped:
                    self.replicas[name].raft.tick()
                    self._settle(name)

    def do_run(self, ticks: str) -> None:
        """``run 24``: tick all replicas, delivering all messages after each tick."""
        for _ in range(int(ticks)):
            self.do_tick()
            self._stabilize(tuple(self.replicas))

    def do_run_until_leader(self, name: str = "", ticks: str = "200") -> None:
        """``run-until-leader [a]``: run until a, or any replica, leads."""
        for passed in range(int(ticks)):
            if any(
                replica.raft.is_leader and name in ("", replica.name)
                for replica in self._running()
            ):
                self._print(f"after {passed} ticks")
                return
            self.do_run("1")
        self._print(f"no leader within {ticks} ticks")

    def do_campaign(self, name: str) -> None:
        """``campaign a``: ask for pre-votes now."""
        self.replicas[name].raft.become_pre_candidate()
        self._settle(name)

    def do_elect(self, name: str) -> None:
        """``elect a``: start an election now, without a pre-vote."""
        self.replicas[name].raft.become_candidate(handed_over=False)
        self._settle(name)

    def do_propose(self, name: str, *commands: str) -> None:
        """``propose a x y``: propose these commands to the leader a in one batch."""
        raw = [msgspec.Raw(msgspec.json.encode(command)) for command in commands]
        self.replicas[name].raft.propose(raw)
        self._settle(name)

    def do_read(self, name: str, ticket: str) -> None:
        """``read a 1``: start a read with ticket 1 on the leader a."""
        self.replicas[name].raft.read(int(ticket))
        self._settle(name)

    def do_hand_over(self, name: str, voter: str) -> None:
        """``hand-over b a``: transfer leadership from b to a."""
        self.replicas[name].raft.transfer_leadership(voter)
        self._settle(name)

    def do_hint(self, *names: str, crashed: str) -> None:
        """``hint b crashed=a``: tell b that a's process has crashed."""
        for name in names:
            self.replicas[name].raft.on_leader_crash(crashed)
            self._settle(name)

    # --- the network ----------------------------------------------------------------

    def do_deliver(self, **filters: str) -> None:
        """``deliver from=a to=b type=Heartbeat``: deliver the matching messages."""
        for sender, receiver, message in self._take(**filters):
            self._deliver(sender, receiver, message)

    def do_duplicate(self, **filters: str) -> None:
        """``duplicate to=b``: deliver the matching messages and keep them in flight."""
        for sender, receiver, message in [
            m for m in self.flight if matches(m, filters)
        ]:
            self._deliver(sender, receiver, message)

    def do_drop(self, **filters: str) -> None:
        """``drop to=b``: drop the matching messages."""
        for sender, receiver, message in self._take(**filters):
            self._print(f"lost {sender} -> {receiver}  {describe(message)}")

    def do_stabilize(self, *names: str) -> None:
        """``stabilize [a b]``: write and deliver among these replicas until idle."""
        self._stabilize(names or tuple(self.replicas))

    def do_partition(self, *words: str) -> None:
        """``partition a : b c``: messages between the sides are lost."""
        sides = [side.split() for side in " ".join(words).split(":")]
        for one in sides:
            for other in sides:
                if one is not other:
                    self._cut |= {(a, b) for a in one for b in other}

    def do_cut(self, sender: str, receiver: str) -> None:
        """``cut a b``: drop messages from a to b, but not from b to a."""
        self._cut.add((sender, receiver))

    def do_heal(self) -> None:
        """``heal``: end all partitions and cuts."""
        self._cut.clear()

    def do_reconnect(self, name: str, voter: str) -> None:
        """``reconnect a b``: break and restore their connection."""
        for one, other in ((name, voter), (voter, name)):
            self.replicas[one].raft.peer_disconnected(other)
            self.replicas[one].raft.peer_connected(other)
        self._settle(name)
        self._settle(voter)

    def do_messages(self, filters: str) -> None:
        """``messages quiet``: omit heartbeats from the output. ``all`` shows them."""
        self.quiet = filters == "quiet"

    # --- disks and processes --------------------------------------------------------

    def do_hold(self, *names: str) -> None:
        """``hold a``: stall a's disk."""
        self.held |= set(names)

    def do_release(self, *names: str) -> None:
        """``release a``: let a's disk finish its pending write and resume."""
        self.held -= set(names)
        for name in names:
            self._settle(name)

    def do_stop(self, *names: str, transaction: str = "lost", power: str = "") -> None:
        """``stop a``: kill a. Options: ``transaction=kept`` and ``power=cut``."""
        for name in names:
            self.stopped.add(name)
            self.held.discard(name)
            self.replicas[name].crash(
                power_lost=power == "cut", transaction_kept=transaction == "kept"
            )
            for replica in self._running():
                replica.raft.peer_disconnected(name)

    def do_restart(self, *names: str, **options: str) -> None:
        """``restart a``: stop a if it is running, and start it again."""
        for name in names:
            if name not in self.stopped:
                self.do_stop(name, **options)
            self.stopped.discard(name)
            self._start(name)

    def do_require(self, *names: str, index: str) -> None:
        """``require a b index=3``: tell them that this index is known as committed."""
        for name in names:
            self.replicas[name].raft.required_index = int(index)

    # --- helpers --------------------------------------------------------------------

    def _start(self, name: str) -> None:
        replica = self.replicas[name]
        replica.start()
        for other in self._running():
            if other is not replica:
                other.raft.peer_connected(name)
                replica.raft.peer_connected(other.name)
        self._shown[name] = ""
        self._settle(name)

    def _running(self) -> list[Replica]:
        return [r for name, r in self.replicas.items() if name not in self.stopped]

    def _settle(self, name: str) -> None:
        """Send messages, write unless the disk is stalled, and record the changes."""
        replica = self.replicas[name]
        while True:
            self._show(name)
            self._send(name, replica.take_messages())
            for read in replica.raft.output.confirmed_reads:
                self._print(f"{name} read {read.ticket} may run at {read.read_index}")
            replica.raft.output.confirmed_reads.clear()
            if replica.writing is None and replica.begin_write() is not None:
                self._show_write(replica)
            if replica.writing is None or name in self.held:
                return
            applied = replica.raft.applied_index
            messages = replica.finish_write()
            if replica.raft.applied_index > applied:
                self._print(f"{name} applied {replica.raft.applied_index}")
            self._send(name, messages)

    def _send(self, sender: str, messages: list[tuple[str, PeerMessage]]) -> None:
        for receiver, message in messages:
            line = f"{sender} -> {receiver}  {describe(message)}"
            gone = receiver in self.stopped or (sender, receiver) in self._cut
            if not gone:
                self.flight.append((sender, receiver, message))
            if not (self.quiet and isinstance(message, Heartbeat | HeartbeatReply)):
                self._print(f"lost {line}" if gone else line)

    def _deliver(self, sender: str, receiver: str, message: PeerMessage) -> None:
        if receiver not in self.stopped:
            self.replicas[receiver].raft.step(sender, message)
            self._settle(receiver)

    def _take(self, **filters: str) -> list[tuple[str, str, PeerMessage]]:
        taken = [each for each in self.flight if matches(each, filters)]
        self.flight = [each for each in self.flight if not matches(each, filters)]
        return taken

    def _stabilize(self, names: tuple[str, ...]) -> None:
        for _ in range(ROUNDS_MAX):
            taken = [m for m in self.flight if m[0] in names and m[1] in names]
            if not taken:
                return
            self.flight = [m for m in self.flight if m not in taken]
            for sender, receiver, message in taken:
                self._deliver(sender, receiver, message)
        raise AssertionError("the group does not become quiet")

    def _describe_role(self, name: str) -> str:
        raft = self.replicas[name].raft
        match raft.role:
            case Leader(transferee=str(target)):
                role_text = f"leader, handing over to {target},"
            case Leader():
                role_text = "leader"
            case Candidate():
                role_text = "candidate"
            case PreCandidate():
                role_text = "pre-candidate"
            case _:
                role_text = f"follower of {raft.leader}" if raft.leader else "follower"
        return f"{name} {role_text} term={raft.term}"

    def _show(self, name: str) -> None:
        role_text = self._describe_role(name)
        if role_text != self._shown[name]:
            self._shown[name] = role_text
            self._print(role_text)

    def _show_write(self, replica: Replica) -> None:
        ready = replica.writing
        assert ready is not None
        parts = []
        if ready.hard_state is not None:
            vote = ready.hard_state.vote or "-"
            parts.append(f"term={ready.hard_state.term} vote={vote}")
        if ready.entries:
            parts.append(entries(ready.entries))
        if parts:
            self._print(f"{replica.name} writes {' '.join(parts)}")

    def _print(self, line: str) -> None:
        self._lines.append(line)


def matches(sent: tuple[str, str, PeerMessage], filters: dict[str, str]) -> bool:
    sender, receiver, message = sent
    facts = {"from": sender, "to": receiver, "type": type(message).__name__}
    return all(facts[key] in value.split(",") for key, value in filters.items())
