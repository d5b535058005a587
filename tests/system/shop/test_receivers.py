"""Webhooks that fail, hang or go down while the cluster's processes are killed."""

from __future__ import annotations

import json
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any, Final

from twisted.trial.unittest import SynchronousTestCase
from typing_extensions import override

from tests.system.clusters import ProcessCluster, free_ports, temporary_cluster
from tests.system.conditions import eventually
from tests.system.test_examples import events

SECRET: Final = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"
HANGS: Final = 0


class ScriptedWebhook(ThreadingHTTPServer):
    """A webhook with scripted responses, which records the events it accepts.

    :ivar statuses: the statuses of the next responses, or ``HANGS`` for no response.
        When the list is empty, every event is accepted.
    """

    daemon_threads = True

    def __init__(self, port: int) -> None:
        super().__init__(("127.0.0.1", port), _Request)
        self.statuses: list[int] = []
        self.taken: list[dict[str, Any]] = []
        self.over = threading.Event()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def end(self) -> None:
        self.over.set()
        self.shutdown()
        self.server_close()


class _Request(BaseHTTPRequestHandler):
    server: ScriptedWebhook

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        status = self.server.statuses.pop(0) if self.server.statuses else 204
        if status == HANGS:
            self.server.over.wait()
            return
        if status == 204:
            self.server.taken.append(json.loads(body))
        self.send_response(status)
        self.end_headers()

    @override
    def log_message(self, format: str, *args: Any) -> None:
        """Log nothing."""


class WebhookDeliveryTests(SynchronousTestCase):
    """Webhook delivery loses no event, keeps their order and blocks no checkout."""

    def test_events_survive_failures_at_both_ends(self) -> None:
        """A failing webhook gets every event in order, despite crashes."""
        [port] = free_ports(1)
        url = f"http://127.0.0.1:{port}/"
        extra = f"[webhook:books]\nurl = {url}\nsecret = {SECRET}\n"
        with temporary_cluster(Path(self.mktemp()), extra=extra) as cluster:
            cluster.start_all()
            operator = cluster.operator()
            eventually(
                lambda: operator.call("list_receivers")["receivers"], "it is known"
            )
            receiver = ScriptedWebhook(port)
            try:
                with cluster.crowd(3) as crowd:
                    for statuses in ([500, 404, 302], [HANGS], []):
                        receiver.statuses[:] = statuses
                        crowd.wait_for_progress()
                        self.replace_leader(cluster)
                        crowd.wait_for_progress()
                    receiver.end()
                    crowd.wait_for_progress()
                    cluster.kill("all")
                    cluster.start_all()
                    crowd.wait_for_progress()
                    taken = receiver.taken
                    receiver = ScriptedWebhook(port)
                    receiver.taken = taken
                    crowd.wait_for_progress()
                    crowd.verify()
                    ordered = sum(len(shopper.orders) for shopper in crowd.shoppers)
                eventually(
                    lambda: len(events(operator)) >= ordered, "the feed has all orders"
                )
                expected = [cursor for cursor, *_ in events(operator)]

                def has_all() -> bool:
                    got = dict.fromkeys(event["cursor"] for event in receiver.taken)
                    return [*got] == expected

                eventually(has_all, "the receiver has every event, in order")
            finally:
                receiver.end()
                operator.close()
            cluster.stop()

    def replace_leader(self, cluster: ProcessCluster) -> None:
        """Kill and restart the inventory's leader, which delivers the events."""
        leader = cluster.wait_for_leader("it")
        cluster.admin_command(f"kill {leader}")
        cluster.wait_for_leader("it", other_than=leader)
        cluster.admin_command(f"start {leader}")
