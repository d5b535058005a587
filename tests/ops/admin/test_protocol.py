"""Tests for the admin line, with a real supervisor and fake replicas."""

import json
import socket
from typing import Any, cast, override

from twisted.internet import reactor
from twisted.internet.address import IPv4Address, UNIXAddress
from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IAddress
from twisted.internet.task import Clock, deferLater
from twisted.internet.testing import StringTransport
from twisted.logger import Logger, capturedLogs, formatEvent
from twisted.trial.unittest import SynchronousTestCase, TestCase

from cartnet import __version__
from cartnet.base.errors import ApiError
from cartnet.base.limits import (
    ADMIN_COMMAND_SECONDS_MAX,
    CLOSE_SECONDS_MAX,
    IDLE_SECONDS_MAX,
)
from cartnet.base.logs.rate_limit import UNAUTHENTICATED_LOG_LINES_PER_MINUTE_MAX
from cartnet.base.versions import NEWEST
from cartnet.ops.admin.protocol import (
    ADMIN_CONNECTIONS_MAX,
    ADMIN_LINE_BYTES_MAX,
    ADMIN_LINES_WAITING_MAX,
    ADMIN_UNFINISHED_SECONDS_MAX,
    AdminFactory,
    AdminProtocol,
)
from cartnet.ops.admin.session import ADMIN_FAILURE_SECONDS, ADMIN_FAILURES_BEFORE_DELAY
from cartnet.shop.api.admin_commands import ADMIN_COMMANDS
from tests.supervisor.replicas import Ports, Process, World, cluster_of

GREETING = (
    f"cartnet {__version__}, cluster demo: 6 replicas here; help lists the commands\n> "
)
LOOPBACK = IPv4Address("TCP", "127.0.0.1", 40_000)
REMOTE = IPv4Address("TCP", "192.0.2.7", 40_000)


class AdminTests(SynchronousTestCase):
    """Sets up one process that runs all replicas, and an admin connection to it."""

    password: str | None = None
    address: IAddress = LOOPBACK

    def setUp(self) -> None:
        self.world = World()
        self.clock = Clock()
        names = self.world.topology.names
        self.process = Process(self.world, self.clock, *names)
        self.successResultOf(self.process.start())
        self.ports = Ports(self.process)
        self.exit_count = 0
        self.factory = AdminFactory(
            self.clock,
            cluster_of(self.clock, self.process, self.ports),
            self.password,
            self.on_exit,
            Logger(),
        )
        self.connect()

    def on_exit(self) -> None:
        self.exit_count += 1

    def connect(self) -> None:
        protocol = self.factory.buildProtocol(self.address)
        assert protocol is not None
        self.protocol: AdminProtocol = protocol
        self.transport = StringTransport()
        self.protocol.makeConnection(self.transport)
        self.assertEqual(self.read(), GREETING)

    def read(self) -> str:
        output: str = self.transport.value().decode()
        self.transport.clear()
        return output

    def send(self, data: bytes) -> str:
        self.protocol.dataReceived(data)
        return self.read()

    def type(self, command: str) -> str:
        """Send a command and return its reply, without the prompt that follows."""
        output = self.send(command.encode() + b"\n")
        self.assertTrue(output.endswith("> "), output)
        return output.removesuffix("> ")

    def json(self, command: str) -> Any:
        return json.loads(self.type(f"json {command}"))

    @property
    def closed(self) -> bool:
        return bool(self.transport.disconnecting)


class ReplicaCommands(AdminTests):
    """Commands that inspect, kill and start replicas."""

    def test_list(self) -> None:
        """``list`` prints one aligned line per replica, with no role for a dead one."""
        self.type("kill s1r1")

        log = f"term=3 commit=120 applied=118  version={NEWEST}\n"
        self.assertEqual(
            self.type("list"),
            f"lb0   127.0.0.1:8005  alive  leader    {log}"
            f"lb1   127.0.0.1:8006  alive  follower  {log}"
            f"s1r0  127.0.0.1:5005  alive  leader    {log}"
            "s1r1  127.0.0.1:5006  dead   -\n"
            f"s1r2  127.0.0.1:5007  alive  follower  {log}"
            f"it0   127.0.0.1:7105  alive  leader    {log}",
        )

    def test_kill_start_restart(self) -> None:
        """Each command confirms its action, or fails in the wrong replica state."""
        self.assertEqual(self.type("kill s1r0"), "killed s1r0\n")
        self.assertEqual(self.type("kill s1r0"), "error: s1r0 is dead already\n")
        self.assertEqual(self.type("start s1r0"), "started s1r0\n")
        self.assertEqual(self.type("start s1r0"), "error: s1r0 is already running\n")
        self.assertEqual(self.type("restart s1r0"), "restarted s1r0\n")
        self.assertEqual(self.type("kill s9r9"), "error: no replica is called s9r9\n")

    def test_status(self) -> None:
        """``status`` shows details of one replica, one group or all replicas."""
        self.assertEqual(
            self.type("status s1r0"),
            "s1r0  127.0.0.1:5005  alive\n"
            "  role=leader term=3 leader=s1r0\n"
            "  log first=1 last=121 commit=120 applied=118\n"
            "  digest=5e5e5e5e5e5e5e5e... after 64\n"
            f"  version={NEWEST}\n"
            "  up 90 s, writes=12 p50=2.25 ms p99=8 ms\n"
            "  peer s1r1 match=119 lag=2\n"
            "  peer s1r2 match=119 lag=2\n"
            "  database=40960 bytes connections=7 queue=0\n",
        )
        self.type("kill s1r1")
        self.assertEqual(self.type("status s1r1"), "s1r1  127.0.0.1:5006  dead\n")
        self.assertEqual(self.type("status s1").count("127.0.0.1:500"), 3)
        self.assertEqual(self.type("status").count("127.0.0.1:"), 6)
        self.assertEqual(
            self.type("status s9"), "error: no replica or group is called s9\n"
        )

    def test_leader(self) -> None:
        """``leader`` prints the leader's name, or an error if there is none."""
        self.assertEqual(self.type("leader s1"), "s1r0\n")
        self.type("kill s1r0")
        self.assertEqual(
            self.type("leader s1"), "error: s1 has no leader at the moment\n"
        )
        self.assertEqual(
            self.type("leader s9"),
            "error: no group is called s9; there are lb, s1, it\n",
        )

    def test_json(self) -> None:
        """The ``json`` prefix returns the same replies as one line of JSON."""
        self.assertEqual(self.json("kill s1r0"), {"ok": "killed s1r0"})
        self.assertEqual(
            self.json("kill s1r0"),
            {"error": {"code": "conflict", "message": "s1r0 is dead already"}},
        )
        rows = {row["name"]: row for row in self.json("list")["ok"]}
        self.assertEqual(rows["s1r0"]["state"], "dead")
        self.assertEqual(rows["lb0"]["role"], "leader")
        self.assertEqual(self.json("leader it"), {"ok": "it0"})
        self.assertEqual(self.json("stock"), {"ok": {"A": 96, "B": 100}})
        self.assertEqual(self.json("")["error"]["message"], "usage: json COMMAND")
        self.assertEqual(self.json("json list")["error"]["code"], "bad_request")


class FaultCommands(AdminTests):
    """Commands for fault injection and leadership transfer."""

    def test_faults(self) -> None:
        """Faults can be begun and ended, and show up as the replica's state."""
        for begun, state in (("paused", "paused"), ("isolated", "unreachable")):
            begin, end = {
                "paused": ("pause", "resume"),
                "isolated": ("isolate", "heal"),
            }[begun]
            self.assertEqual(self.type(f"{begin} s1r1"), f"{begun} s1r1\n")
            row = self.type("list").splitlines()[3]
            self.assertEqual(row.split(), ["s1r1", "127.0.0.1:5006", state, "-"])
            self.assertEqual(
                self.type("status s1r1"), f"s1r1  127.0.0.1:5006  {state}\n"
            )
            self.assertEqual(
                self.type(f"{begin} s1r1"), f"error: s1r1 is already {begun}\n"
            )
            self.assertEqual(self.type(f"{end} s1r1").split()[1], "s1r1")
            self.assertEqual(self.type(f"{end} s1r1"), f"error: s1r1 is not {begun}\n")

    def test_heal_all(self) -> None:
        """``heal`` without a name heals all isolated replicas."""
        self.type("isolate s1r1")
        self.type("isolate it0")
        self.assertEqual(self.type("heal"), "healed s1r1 it0\n")
        self.assertEqual(self.type("heal"), "nothing was isolated\n")

    def test_transfer(self) -> None:
        """``transfer`` confirms the new leader, or explains why it failed."""
        self.assertEqual(self.type("transfer s1 s1r1"), "transferred s1 to s1r1\n")
        self.assertEqual(self.type("leader s1"), "s1r1\n")
        self.assertEqual(
            self.type("transfer s1 it0"),
            "error: it0 is not a member of s1; its members are s1r0, s1r1, s1r2\n",
        )
        self.assertEqual(
            self.type("transfer s1"), "error: usage: transfer GROUP NAME\n"
        )


class StockCommands(AdminTests):
    """Commands that read and change the inventory."""

    def test_stock(self) -> None:
        """``stock`` lists all items, shows one item, or sets an item's stock."""
        self.assertEqual(self.type("stock"), "A  96\nB  100\n")
        self.assertEqual(self.type("stock A"), "A  96\n")
        self.assertEqual(self.type("stock A 50"), "A  50\n")
        self.assertEqual(self.type("stock A"), "A  50\n")
        self.assertEqual(self.type("stock Z"), "error: no item is called Z\n")

    def test_invalid_stock_is_rejected(self) -> None:
        """A stock that is not an integer within the limits is rejected."""
        for quantity in ("-1", "1.5", "1000000001", "\u0663", "lots"):
            self.assertIn(
                "error: the stock must be a whole number from 0 to 1000000000, not ",
                self.type(f"stock A {quantity}"),
            )
        self.assertEqual(self.ports.stock["A"], 96)

    def test_reset(self) -> None:
        """``reset-inventory`` restores the initial items."""
        self.assertEqual(self.type("reset-inventory"), "A  100\nB  100\nC  100\n")

    def test_lost_password(self) -> None:
        """The operator's new password is printed, unless it is set in the
        configuration.
        """
        command = "reset-operator-password"
        self.assertEqual(
            self.type(command), "the operator's new password: new password\n"
        )
        self.ports.password = None
        self.assertIn("the configured one again", self.type(command))

    def test_refusal(self) -> None:
        """An error from the inventory is printed as an error line."""
        self.ports.refusal = ApiError("unavailable", "s1 has no leader at the moment")

        for command in ("stock", "stock A 5", "reset-inventory"):
            self.assertEqual(
                self.type(command), "error: s1 has no leader at the moment\n"
            )


class OtherCommands(AdminTests):
    """Help, usage errors, ``quit``, ``exit`` and logging."""

    def test_help(self) -> None:
        """``help`` prints one line per command, or only the named command's line."""
        lines = self.type("help").splitlines()

        self.assertEqual(len(lines), len(ADMIN_COMMANDS))
        self.assertEqual(
            self.type("help kill"),
            "kill NAME  stops a replica at once, as a crash would\n",
        )

    def test_mistakes(self) -> None:
        """An unknown command or wrong arguments give one helpful error line."""
        self.assertEqual(
            self.type("haunt s1r0"),
            "error: there is no command 'haunt'; help lists the commands\n",
        )
        self.assertEqual(self.type("kill"), "error: usage: kill NAME\n")
        self.assertEqual(self.type("list all"), "error: usage: list\n")
        self.assertEqual(self.type("help me out"), "error: usage: help [COMMAND]\n")
        self.assertIn("there is no command", self.type("help dance"))
        self.assertEqual(self.type("exit now"), "error: usage: exit\n")
        self.assertEqual(self.type(""), "")

    def test_quit(self) -> None:
        """``quit`` closes the connection without stopping the process."""
        self.assertEqual(self.send(b"quit\nlist\n"), "bye\n")

        self.assertTrue(self.closed)
        self.clock.advance(1)
        self.assertEqual(self.exit_count, 0)

    def test_exit(self) -> None:
        """``exit`` replies, closes the connection, and then stops the process."""
        self.assertEqual(self.send(b"exit\n"), "stopping\n")

        self.assertTrue(self.closed)
        self.assertEqual(self.exit_count, 0)
        self.clock.advance(0)
        self.assertEqual(self.exit_count, 1)

    def test_failure(self) -> None:
        """An unexpected exception is logged, and its details are not sent to the
        client.
        """
        self.ports.refusal = RuntimeError("secret")

        self.assertEqual(
            self.type("stock"),
            "error: the command failed with an internal error: see the log\n",
        )
        self.assertEqual(len(self.flushLoggedErrors(RuntimeError)), 1)

    def test_no_password_is_needed(self) -> None:
        """Any password is accepted if none is configured."""
        self.assertEqual(self.type("password x"), "ok\n")

    def test_audit(self) -> None:
        """Every command is logged with its client's address and its outcome."""
        with capturedLogs() as events:
            self.type("kill s1r0")
            self.type("kill \x1b[31ms1r0")
            self.type("password hunter2hunter2")

        lines = [formatEvent(event) for event in events]
        self.assertIn("admin 127.0.0.1:40000: kill s1r0: ok", lines)
        self.assertIn(
            "admin 127.0.0.1:40000: kill [31ms1r0:"
            " not_found: no replica is called [31ms1r0",
            lines,
        )
        self.assertNotIn("hunter2", "".join(lines))

    def test_junk_in_the_log(self) -> None:
        """Logging of junk input is rate-limited, but changes are always logged."""
        with capturedLogs() as events:
            for _ in range(20):
                self.send(b"x\n" * 10 + b"list\nkill s9\npassword x\n")
                self.connect()
                self.send(b"GET / HTTP/1.1\n")
                self.connect()
                self.send(b"\x16")
                self.connect()
            self.type("kill s1r0")

        lines = [formatEvent(event) for event in events]
        self.assertEqual(len(lines), UNAUTHENTICATED_LOG_LINES_PER_MINUTE_MAX + 3)
        self.assertIn("such lines are left out", lines[-3])
        self.assertEqual(lines[-1], "admin 127.0.0.1:40000: kill s1r0: ok")

        self.clock.advance(60)
        with capturedLogs() as events:
            self.type("list")
        self.assertEqual(len(events), 1)

    def test_audit_of_what_is_no_command(self) -> None:
        """An unknown command is not logged, because it may be a mistyped password."""
        with capturedLogs() as events:
            for typo in (
                "Password hunter2",
                "pasword hunter2",
                "hunter2",
                "json hunter2",
            ):
                self.type(typo)

        lines = [formatEvent(event) for event in events]
        self.assertEqual(
            lines,
            ["admin 127.0.0.1:40000: unknown command (not logged): bad_request"] * 4,
        )


class Connections(AdminTests):
    """Framing, ordering, limits and timeouts."""

    def test_line_endings_and_split_lines(self) -> None:
        """Lines may end with LF or CRLF, and may be split across packets."""
        self.assertEqual(self.send(b"leader s1\r\n"), "s1r0\n> ")
        self.assertEqual(self.send(b"lead"), "")
        self.assertEqual(self.send(b"er s1\nleader it\n"), "s1r0\n> it0\n> ")

    def test_telnet(self) -> None:
        """The negotiation of telnet options is skipped and never answered."""
        negotiation = b"\xff\xfd\x03\xff\xfb\x18\xff\xfa\x18\x00VT100\n\xff\xf0"

        self.assertEqual(self.send(negotiation + b"leader s1\r\n"), "s1r0\n> ")

    def test_timing_mark(self) -> None:
        """Ctrl-C's timing mark is answered, even if it is split across packets."""
        self.assertEqual(self.send(b"\xff\xf4\xff\xfd"), "")
        self.protocol.dataReceived(b"\x06")

        self.assertEqual(
            self.transport.value(), b"\xff\xfb\x06\nquit closes this connection\n> "
        )

    def test_timing_mark_during_a_command(self) -> None:
        """The mark precedes the reply, which the client would otherwise discard."""
        ending = self.world.ending["s1r0"] = Deferred()
        self.send(b"kill s1r0\n")
        self.protocol.dataReceived(b"\xff\xf4\xff\xfd\x06")
        ending.callback(None)

        self.assertEqual(self.transport.value(), b"\xff\xfb\x06killed s1r0\n> ")

    def test_timing_marks_do_not_pile_up(self) -> None:
        """A client that does not read gets one mark, once it reads again."""
        self.protocol.pauseProducing()
        for _ in range(100):
            self.assertEqual(self.send(b"\xff\xfd\x06"), "")
        self.protocol.resumeProducing()

        self.assertEqual(self.transport.value().count(b"\xff\xfb\x06"), 1)

    def test_http_request(self) -> None:
        """A web page cannot post commands: an HTTP request closes the connection."""
        output = self.send(b"POST / HTTP/1.1\r\nHost: x\r\n\r\nkill s1r0\r\n")

        self.assertEqual(output, "")
        self.assertTrue(self.closed)
        self.assertEqual(self.send(b"kill s1r0\r\n"), "")
        self.assertEqual(self.world.events[-1], "it0 started")

    def test_pipelined_in_order(self) -> None:
        """A command waits for the one before it."""
        ending = self.world.ending["s1r0"] = Deferred()
        self.assertEqual(self.send(b"kill s1r0\nleader it\n"), "")

        ending.callback(None)

        self.assertEqual(self.read(), "killed s1r0\n> it0\n> ")

    def test_too_many_at_once(self) -> None:
        """Reading pauses while too many commands are queued."""
        ending = self.world.ending["s1r0"] = Deferred()
        self.send(b"kill s1r0\n" + b"leader it\n" * ADMIN_LINES_WAITING_MAX)
        self.assertEqual(self.transport.producerState, "paused")

        ending.callback(None)

        self.assertEqual(self.transport.producerState, "producing")
        self.assertEqual(self.read().count("it0"), ADMIN_LINES_WAITING_MAX)

    def test_slow_reader(self) -> None:
        """No commands run while the client is not reading its replies."""
        self.protocol.pauseProducing()
        self.assertEqual(self.send(b"leader it\n"), "")

        self.protocol.resumeProducing()

        self.assertEqual(self.read(), "it0\n> ")

    def test_long_line(self) -> None:
        """An overlong line closes the connection, after earlier lines are answered."""
        output = self.send(b"leader it\n" + b"x" * (ADMIN_LINE_BYTES_MAX + 10))

        self.assertEqual(output, "it0\n> error: a line may have at most 4096 bytes\n")
        self.assertTrue(self.closed)

    def test_binary(self) -> None:
        """Binary input gives an error, and the connection stays usable."""
        self.assertEqual(self.type("leader it"), "it0\n")
        self.assertIn(
            "error: there is no command", self.send(b"\x16\x03\x01\xfe\x80\n")
        )
        self.assertEqual(self.send(b"\0\x08\x7f\n"), "> ")
        self.assertEqual(self.type("leader it"), "it0\n")

    def test_other_protocols(self) -> None:
        """Commands embedded in a browser's TLS or TURN handshake are not run."""
        session_id = b"\nexit\n".ljust(32, b"\0")
        hello = b"\x16\x03\x01\x00\xf8\x01\x00\x00\xf4\x03\x03" + bytes(32)
        for sent in (hello + b"\x20" + session_id, b"\0\x03\0\x10!\x12\xa4B\nexit\n"):
            self.connect()
            self.assertEqual(self.send(sent), "")
            self.assertTrue(self.closed)
            self.assertEqual(self.send(b"exit\n"), "")

        self.clock.advance(1)
        self.assertEqual(self.exit_count, 0)

    def test_half_close(self) -> None:
        """After a half-close, queued commands are answered before the connection
        closes.
        """
        ending = self.world.ending["s1r0"] = Deferred()
        self.send(b"kill s1r0\nleader it\n")
        self.protocol.readConnectionLost()
        self.assertFalse(self.closed)

        ending.callback(None)

        self.assertEqual(self.read(), "killed s1r0\n> it0\n> ")
        self.assertTrue(self.closed)

    def test_lost_while_busy(self) -> None:
        """If the connection is lost, the current command finishes and the rest are
        dropped.
        """
        ending = self.world.ending["s1r0"] = Deferred()
        self.send(b"kill s1r0\nkill s1r1\n")
        self.protocol.connectionLost()

        ending.callback(None)

        self.assertEqual(self.read(), "")
        self.assertNotIn("s1r1 crashed", self.world.events)

    def test_idle(self) -> None:
        """An idle connection is closed, and activity resets the timeout."""
        self.clock.advance(IDLE_SECONDS_MAX - 1)
        self.type("leader it")
        self.clock.advance(IDLE_SECONDS_MAX - 1)
        self.assertFalse(self.closed)

        self.clock.advance(2)

        self.assertTrue(self.closed)

    def test_unfinished_line(self) -> None:
        """An unfinished line times out, even while bytes keep trickling in."""
        for _ in range(int(ADMIN_UNFINISHED_SECONDS_MAX) + 1):
            self.send(b"x")
            self.clock.advance(1)

        self.assertTrue(self.closed)

    def test_finished_line_disarms(self) -> None:
        """Finishing a line cancels its timeout."""
        self.send(b"leader")
        self.send(b" it\n")
        self.clock.advance(ADMIN_UNFINISHED_SECONDS_MAX + 1)

        self.assertFalse(self.closed)

    def test_command_timeout(self) -> None:
        """A command that takes too long times out, and the connection stays usable."""
        self.world.ending["s1r0"] = Deferred()
        self.send(b"kill s1r0\n")

        self.clock.advance(ADMIN_COMMAND_SECONDS_MAX)

        self.assertEqual(
            self.read(),
            "error: the command timed out: it may or may not have taken effect\n> ",
        )
        self.assertEqual(self.type("leader it"), "it0\n")

    def test_connections_are_bounded(self) -> None:
        """Connections over the limit are rejected until another one closes."""
        for _ in range(ADMIN_CONNECTIONS_MAX - 1):
            self.connect()
        self.assertIsNone(self.factory.buildProtocol(LOOPBACK))

        self.protocol.connectionLost()

        self.connect()

    def test_no_timers_left(self) -> None:
        """A closed connection leaves no timers behind."""
        self.send(b"unfinished")
        self.protocol.connectionLost()

        self.assertEqual(self.clock.getDelayedCalls(), [])

        self.connect()
        self.send(b"quit\n")
        self.assertTrue(self.closed)
        self.protocol.connectionLost()

        self.assertEqual(self.clock.getDelayedCalls(), [])


class _RecordingFactory(AdminFactory):
    """An admin factory that keeps its most recent protocol in ``built``."""

    built: Any = None

    @override
    def buildProtocol(self, addr: object) -> AdminProtocol | None:
        self.built = super().buildProtocol(addr)
        return cast("AdminProtocol | None", self.built)


class UnreadTests(TestCase):
    """Tests over a real TCP connection."""

    timeout = 30

    async def test_cut_off(self) -> None:
        """A client that never reads its replies is aborted after the idle timeout."""
        clock = Clock()
        process = Process(World(), clock, "s1r0")
        factory = _RecordingFactory(
            clock, cluster_of(clock, process, Ports()), None, lambda: None, Logger()
        )
        network: Any = reactor
        port = network.listenTCP(0, factory, interface="127.0.0.1")
        self.addCleanup(port.stopListening)
        # Use small socket buffers, so that they fill up quickly.
        port.socket.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 4_096)
        peer = socket.socket()
        self.addCleanup(peer.close)
        peer.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4_096)
        peer.connect(("127.0.0.1", port.getHost().port))

        peer.sendall(b"help\n" * 200)
        while not (factory.built and factory.built.transport.producerPaused):
            await deferLater(network, 0.001)
        clock.advance(IDLE_SECONDS_MAX)
        clock.advance(CLOSE_SECONDS_MAX)

        while factory.connections_count:
            await deferLater(network, 0.001)


class Password(AdminTests):
    """An admin port that requires a password."""

    password = "correct horse"
    address = REMOTE

    def test_required(self) -> None:
        """Before the password is given, only help, password and quit are allowed."""
        refusal = "error: password required\n"
        for command in ("list", "kill s1r0", "stock A 0", "exit demo", "nonsense"):
            self.assertEqual(self.type(command), refusal)
        self.assertEqual(
            self.json("list"),
            {"error": {"code": "unauthenticated", "message": "password required"}},
        )
        self.assertIn("kill NAME", self.type("help"))
        self.assertEqual(self.send(b"quit\n"), "bye\n")
        self.assertNotIn("s1r0 crashed", self.world.events)

    def test_password_authenticates_connection(self) -> None:
        """The password authenticates only the connection that sent it."""
        self.assertEqual(self.type("password wrong"), "error: wrong password\n")
        self.assertEqual(self.type("leader s1"), "error: password required\n")
        self.assertEqual(self.type("password correct"), "error: wrong password\n")
        self.assertEqual(self.type("password correct horse"), "ok\n")
        self.assertEqual(self.type("leader s1"), "s1r0\n")

        self.connect()
        self.assertEqual(self.type("leader s1"), "error: password required\n")

    def test_guessing(self) -> None:
        """After too many wrong passwords a host must wait, even with the right one."""
        for _ in range(ADMIN_FAILURES_BEFORE_DELAY):
            self.type("password wrong")
        self.connect()
        self.assertEqual(
            self.type("password correct horse"),
            "error: too many wrong passwords: try again in 10 s\n",
        )

        self.clock.advance(ADMIN_FAILURE_SECONDS)

        self.assertEqual(self.type("password correct horse"), "ok\n")

    def test_remote_exit_needs_confirmation(self) -> None:
        """``exit`` from another machine requires the cluster's name as confirmation."""
        self.type("password correct horse")
        self.assertEqual(
            self.type("exit"),
            "error: this stops all replicas of this process; to confirm, type:"
            " exit demo\n",
        )

        self.assertEqual(self.send(b"exit demo\n"), "stopping\n")


class LocalSocket(AdminTests):
    """A connection over a UNIX socket."""

    address = UNIXAddress(None)

    def test_exit(self) -> None:
        """A UNIX socket is local, so ``exit`` needs no confirmation."""
        self.assertEqual(self.send(b"exit\n"), "stopping\n")
