"""Webhook receivers that record what a real shop sends."""

import json
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer, ThreadingHTTPServer
from typing import Any, Final, override

from tests.system.bookkeeping import OPERATOR
from tests.system.conditions import eventually

SECRET: Final = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"
HANGS: Final = 0

PRIVATE = OPERATOR + "[console]\nprivate_webhooks = yes\n"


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


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        self.server.received.setdefault(self.path, []).append((self.headers, body))
        self.send_response(410 if self.path == "/gone" else 200)
        self.end_headers()


class Endpoint(HTTPServer):
    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.url, self.received = f"http://127.0.0.1:{self.server_port}", {}

    def wait(self, path, count):
        eventually(lambda: len(self.received.get(path, ())) >= count, f"{path} is told")
        return self.received[path]
