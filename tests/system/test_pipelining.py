"""HTTP responses keep their order on a real socket, however they are written."""

import json
import socket
from http.client import parse_headers

from tests.system.clusters import temporary_cluster
from tests.system.conditions import CONDITION_SECONDS_MAX

ROUNDS = 20


def test_pipelined_responses_reach_a_slow_reader_in_order(tmp_path):
    """The routes answer at once or later, directly or through Klein."""
    fields = {
        "openapi.json": "openapi",
        "inventory": "items",
        "countries/DE": "regions",
        "session": "user",
    }
    requests = "".join(
        f"GET /api/v1/{path} HTTP/1.1\r\nHost: localhost\r\n\r\n" for path in fields
    )
    with (
        temporary_cluster(tmp_path / "shop", console=True) as cluster,
        socket.socket() as client,
    ):
        cluster.start_all()
        client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        client.settimeout(CONDITION_SECONDS_MAX)
        client.connect(("127.0.0.1", cluster.console_port))
        client.sendall(requests.encode() * ROUNDS)

        with client.makefile("rb") as responses:
            for field in [*fields.values()] * ROUNDS:
                assert responses.readline() == b"HTTP/1.1 200 OK\r\n"
                length = int(parse_headers(responses)["Content-Length"])
                assert field in json.loads(responses.read(length))
