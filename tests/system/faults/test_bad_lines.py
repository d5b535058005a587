"""Invalid requests of the line protocol, sent over a real socket."""

import json
from pathlib import Path
from typing import Any

from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.limits import LINE_BYTES_MAX
from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.customers import RetryingClient
from tests.system.line_clients import ErrorResponse, LineClient, NoResponse

SMALL = {"lb": 1, "s1": 3, "it": 1}


def request_line(call: str, args: Any, **fields: Any) -> bytes:
    return json.dumps({"id": 7, "call": call, "args": args, **fields}).encode()


BAD_QUANTITIES: list[Any] = [-1, 1.5, True, "2", 10**12, 10**30, None, [1], {}]

BAD_LINES: list[tuple[bytes, int | None]] = [
    (b'{"id": 7, "call": "get_inventory', None),
    (b"", None),
    (b"\x00\xff\xfe nonsense", None),
    (b"[1, 2]", None),
    (b"7", None),
    (b"null", None),
    (b'{"call": "ping"}', None),
    (b'{"id": null, "call": "ping"}', None),
    (b'{"id": 1.5, "call": "ping"}', None),
    (b'{"id": true, "call": "ping"}', None),
    (b'{"id": 99999999999999999999999, "call": "ping"}', None),
    (b'{"id": "", "call": "ping"}', None),
    (b'{"id": {"a": 1}, "call": "ping"}', None),
    (b'{"id": 7, "id": 8, "call": "ping"}', None),
    (b'{"id": 7}', 7),
    (b'{"id": 7, "call": 5}', 7),
    (b'{"id": 7, "call": "ping", "call": "ping"}', 7),
    (b'{"id": 7, "call": "ping", "args": []}', 7),
    (b'{"id": 7, "call": "ping", "args": {"a": NaN}}', None),
    (b'{"id": 7, "call": "ping"} {"id": 8, "call": "ping"}', None),
    (b'{"id": 7, "call": "ping", "args": ' + b"[" * 40 + b"]" * 40 + b"}", 7),
    (b'{"id": 7, "call": "ping", "args": ' + b"[" * 50_000, None),
    (request_line("steal", {}), 7),
    (request_line("__init__", {}), 7),
    (request_line("ping", {}, extra=1), 7),
    (request_line("ping", {"a": 1}), 7),
    (request_line("ping", {}, session=5), 7),
    (request_line("ping", {}, key=""), 7),
    (request_line("add_to_cart", {"item": "A", "quantity": 1}, key="\n"), 7),
    (request_line("add_to_cart", {"item": "A", "quantity": 1}, stale=True), 7),
    (request_line("get_cart", {}, stale="yes"), 7),
    *(
        (request_line(call, {"item": "A", "quantity": quantity}), 7)
        for call in ("add_to_cart", "set_quantity")
        for quantity in BAD_QUANTITIES
    ),
    (request_line("add_to_cart", {"item": "A", "quantity": 0}), 7),
    (request_line("add_to_cart", {"item": "A"}), 7),
    (request_line("add_to_cart", {"item": "A", "quantity": 1, "price": 1}), 7),
    (request_line("add_to_cart", {"item": "", "quantity": 1}), 7),
    (
        request_line(
            "add_to_cart", {"item": "A\n'; DROP TABLE carts; --", "quantity": 1}
        ),
        7,
    ),
    (request_line("add_to_cart", {"item": "A" * 65, "quantity": 1}), 7),
    (request_line("add_to_cart", {"item": 5, "quantity": 1}), 7),
    (request_line("checkout", {"expected_total": -1}), 7),
    (request_line("checkout", {"expected_total": "850"}), 7),
    (request_line("list_orders", {"limit": 0}), 7),
    (request_line("list_orders", {"limit": 1001}), 7),
]
"""Invalid lines, each with the id that its error response must carry."""

BAD_ACCOUNTS: list[tuple[bytes, int | None]] = [
    (request_line("create_account", {"username": "", "password": "long enough"}), 7),
    (request_line("create_account", {"username": "a b", "password": "long enough"}), 7),
    (
        request_line(
            "create_account", {"username": "operator", "password": "long enough"}
        ),
        7,
    ),
    (
        request_line(
            "create_account", {"username": "x" * 65, "password": "long enough"}
        ),
        7,
    ),
    (request_line("create_account", {"username": "eve", "password": "short"}), 7),
    (request_line("create_account", {"username": "eve", "password": "x" * 129}), 7),
    (request_line("create_account", {"username": "eve"}), 7),
]
"""Invalid ``create_account`` lines. Shards accept this call only from balancers."""

NOT_ALLOWED: list[tuple[bytes, str]] = [
    (request_line("add_to_cart", {"item": "nothing", "quantity": 1}), "not_found"),
    (request_line("get_order", {"order": "nothing"}), "not_found"),
    (
        request_line("set_quantity", {"item": "A", "quantity": 6}, key="used"),
        "conflict",
    ),
    (request_line("add_to_cart", {"item": "A", "quantity": 6}, key="used"), "conflict"),
    (
        request_line("update_inventory", {"item": "A", "quantity_change": 9}),
        "forbidden",
    ),
    (
        request_line("put_item", {"item": "A", "name": "A", "price": 1, "stock": 9}),
        "forbidden",
    ),
    (request_line("remove_item", {"item": "A"}), "forbidden"),
    (request_line("reset_inventory", {}), "forbidden"),
    (request_line("get_cart", {}, session="s1.stolen"), "unauthenticated"),
    (request_line("get_cart", {}, session="zz.stolen"), "unauthenticated"),
    (request_line("get_cart", {}, session="../etc/passwd"), "unauthenticated"),
    (
        request_line("login", {"username": "eve", "password": "is not here"}),
        "unauthenticated",
    ),
    (
        request_line("login", {"username": "ada", "password": "is not hers"}),
        "unauthenticated",
    ),
]
"""Well-formed requests that must be rejected, each with the error code."""


class BadLineTests(SynchronousTestCase):
    """Each invalid request gets one error and changes nothing."""

    def test_malformed_line_gets_one_error(self) -> None:
        """A malformed line gets one error and leaves the connection usable."""
        with temporary_cluster(Path(self.mktemp()), SMALL) as cluster:
            cluster.start_all()
            with RetryingClient("ada", cluster.balancers) as ada:
                ada.sign_up()
                ada.call("add_to_cart", {"item": "A", "quantity": 3}, key="used")
                before = self._state(ada)
                lead = cluster.wait_for_leader("s1")
                self._send(cluster.balancers[0], ada.session, BAD_LINES + BAD_ACCOUNTS)
                self._send(cluster.addresses[lead], ada.session, BAD_LINES)
                with LineClient(cluster.balancers[0]) as line:
                    for sent, code in NOT_ALLOWED:
                        request = {"session": ada.session, **json.loads(sent)}
                        line.send(json.dumps(request).encode() + b"\n")
                        received = line.receive()
                        self.assertEqual(received["error"]["code"], code, sent)
                self.assertEqual(self._state(ada), before)
            cluster.stop()

    def _state(self, customer: RetryingClient) -> list[Any]:
        return [
            customer.call("get_cart"),
            customer.orders(),
            customer.call("get_inventory"),
        ]

    def _send(
        self, address: str, session: str, lines: list[tuple[bytes, int | None]]
    ) -> None:
        with LineClient(address) as line:
            for number, (sent, request_id) in enumerate(lines):
                line.send(sent + b"\n")
                received = line.receive()
                self.assertEqual(received["id"], request_id, sent[:200])
                error = received["error"]
                self.assertEqual(error["code"], "bad_request", sent[:200])
                self.assertLess(len(error["message"]), 500)
                # A second response to the bad line would arrive before the ping's.
                ping = json.dumps({"id": f"ping{number}", "call": "ping"})
                line.send(ping.encode() + b"\n")
                self.assertEqual(line.receive(), {"id": f"ping{number}", "ok": {}})
            self.assertEqual(line.call("whoami", session=session)["user"], "ada")

    def test_broken_framing_closes_connection(self) -> None:
        """Non-JSON input gets one error and a close; the next connection works."""
        greeting = b"GET / HTTP/1.1\r\nHost: shop\r\nContent-Length: 9\r\n\r\n"
        post = b'POST /x HTTP/1.1\r\n\r\n{"id": 1, "call": "ping"}\n'
        with temporary_cluster(Path(self.mktemp()), SMALL) as cluster:
            cluster.start_all()
            for name in ("lb0", cluster.wait_for_leader("s1"), "it0"):
                for sent in (greeting, post, b"\x16\x03\x01\x02\x00\x01"):
                    with LineClient(cluster.addresses[name]) as line:
                        line.send(sent)
                        self._ends_with_one_error(line)
                with LineClient(cluster.addresses[name]) as line:
                    self._send_too_much(line)
                with LineClient(cluster.addresses[name]) as line:
                    line.send(b'{"id": 1, "call": "pi')
                with LineClient(cluster.addresses[name]) as line:
                    self.assertEqual(line.call("ping"), {})
            cluster.stop()

    def _ends_with_one_error(self, line: LineClient) -> None:
        received = line.receive()
        self.assertIsNone(received["id"])
        self.assertEqual(received["error"]["code"], "bad_request")
        self.assertRaises(NoResponse, line.receive)

    def _send_too_much(self, line: LineClient) -> None:
        """Send a valid line, a 2 MiB line, and a line that must be ignored."""
        line.send(b'{"id": 0, "call": "ping"}\n')
        self.assertEqual(line.receive(), {"id": 0, "ok": {}})
        piece = b"x" * 65_536
        try:
            for _ in range(2 * LINE_BYTES_MAX // len(piece)):
                line.send(piece)
            line.send(b'\n{"id": 1, "call": "ping"}\n')
            self._ends_with_one_error(line)
        except NoResponse:
            # Closing with unread data sends a TCP reset, which may discard the error.
            return

    def test_untrusted_client_cannot_act_as_member(self) -> None:
        """Without the secret, a client cannot join or make internal calls."""
        hello = {
            "version": 1,
            "cluster": "test",
            "group": "s1",
            "replica": "s1r1",
            "purpose": "peer",
        }
        inside = [
            request_line("supervise", {"command": "kill"}),
            request_line("locate", {"username": "ada"}),
            request_line("set_stock", {"item": "A", "stock": 5}),
        ]
        with temporary_cluster(Path(self.mktemp()), SMALL) as cluster:
            cluster.start_all()
            self._assert_unauthenticated_hello_fails(
                cluster, json.dumps({"hello": hello}).encode()
            )
            for name in ("lb0", "it0"):
                with LineClient(cluster.addresses[name]) as line:
                    for sent in inside:
                        line.send(sent + b"\n")
                        self.assertIn("error", line.receive())
                    with self.assertRaises(ErrorResponse):
                        line.call("reset_inventory")
            cluster.stop()

    def _assert_unauthenticated_hello_fails(
        self, cluster: ProcessCluster, hello: bytes
    ) -> None:
        with LineClient(cluster.addresses["s1r0"]) as line:
            line.send(hello + b"\n")
            line.send(b'{"append": 1}\n')
            while True:
                try:
                    self.assertNotIn("ok", line.receive())
                except NoResponse:
                    break
