"""The commands' retries and logins, against a scripted console."""

import json
import signal
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any, override

import pytest
from twisted.internet import reactor
from twisted.internet.threads import deferToThread
from twisted.trial.unittest import TestCase
from twisted.web.resource import Resource
from twisted.web.server import Site

from cartnet.base.limits import SMALL_CATALOGUE_ITEMS_MAX
from cartnet.base.timeouts import gather
from cartnet.ops.errors import ToolError
from cartnet.ops.operator_login import OperatorPassword
from cartnet.tools import ctl_http, operator_client, sample
from cartnet.tools.http_client import console_client, run_and_close
from tests.tools.balancers import error
from tests.tools.catalogue_files import table

PASSWORD = OperatorPassword("correct horse")
LOGIN, LOGOUT = "POST session", "DELETE session"


class _Console(Resource):
    """Accepts only the newest session, and otherwise responds as it is told to.

    :ivar requests: each request's method and the first segment of its API path.
    :ivar scripts: the next responses to such a request. None drops the connection.
    :ivar on_request: is called with each request, before the response.
    """

    isLeaf = True  # noqa: N815 (Twisted's name)

    def __init__(self) -> None:
        super().__init__()
        self.requests: list[str] = []
        self.scripts: dict[str, list[dict[str, Any] | None]] = {}
        self.on_request: Callable[[str], object] = lambda _: None
        self.session = 0

    @override
    def render(self, request: Any) -> bytes:
        name = f"{request.method.decode()} {request.path.decode().split('/')[3]}"
        self.requests.append(name)
        self.on_request(name)
        response: dict[str, Any] | None
        if self.scripts.get(name):
            response = self.scripts[name].pop(0)
        elif name == LOGIN:
            self.session += 1
            response = {"session": str(self.session)}
        elif request.getHeader("Authorization") != f"Bearer {self.session}":
            response = error("unauthenticated")
        else:
            response = {"items": [], "sales": [], "next": None, "revision": 1}
        if response is None:
            request.transport.abortConnection()
            return b""
        request.setResponseCode(503 if "error" in response else 200)
        request.setHeader("Connection", "close")
        request.channel.persistent = False
        return json.dumps(response).encode()


class OperatorClientTests(TestCase):
    timeout = 120

    @override
    def setUp(self) -> None:
        self.patch(operator_client, "RETRY_PAUSE_SECONDS", 0)
        self.console = _Console()
        network: Any = reactor
        site = Site(self.console, timeout=None)
        port = network.listenTCP(0, site, interface="127.0.0.1")
        self.addCleanup(port.stopListening)
        self.url = f"http://127.0.0.1:{port.getHost().port}"

    async def test_sample_is_not_retried(self) -> None:
        for name, response, message in (
            (LOGIN, error("unavailable"), "it is unavailable"),
            ("POST catalogue", error("timeout"), "it is timeout"),
            ("POST catalogue", None, "no answer from the console at"),
        ):
            self.console.requests.clear()
            self.console.scripts = {name: [response]}

            with self.assertRaisesRegex(ToolError, message):
                await sample.run(reactor, self.url, PASSWORD, remove=False, shop=False)

            self.assertEqual(self.console.requests.count(name), 1)

    async def test_admin_command_is_not_retried(self) -> None:
        """A retry could restart a replica twice."""
        self.console.scripts = {
            "GET cluster": [{"cluster": "shop", "groups": [], "replicas": []}],
            "POST cluster": [error("timeout")],
        }
        self.patch(ctl_http, "_topology", lambda _: None)

        reply = await ctl_http.run_command(
            reactor, self.url, PASSWORD, ["restart", "it0"], 30
        )

        self.assertEqual(reply, ("error: it is timeout\n", False))
        self.assertEqual(self.console.requests.count("POST cluster"), 1)

    async def test_retries_can_begin_after_the_login(self) -> None:
        self.console.scripts = {LOGIN: [None], "GET items": [None, error("timeout")]}
        client = console_client(reactor, self.url, PASSWORD, 30, "after_login")

        with self.assertRaisesRegex(ToolError, "is it running"):
            await run_and_close(client, client.call("list_items", {}))
        await run_and_close(client, client.call("list_items", {}))

        expected = [LOGIN, LOGIN, *["GET items"] * 3, LOGOUT]
        self.assertEqual(self.console.requests, expected)

    async def test_first_login_is_retried_if_the_console_answers(self) -> None:
        """An election or a rush does not mean that no server is running."""
        self.console.scripts = {LOGIN: [error("unavailable"), error("overloaded")]}
        client = console_client(reactor, self.url, PASSWORD, 30, "after_login")

        await run_and_close(client, client.call("list_items", {}))

        self.assertEqual(self.console.requests, [*[LOGIN] * 3, "GET items", LOGOUT])

    async def test_concurrent_calls_meet_an_expired_session(self) -> None:
        """One logs in again, and the other waits for it instead of logging out."""
        client = console_client(reactor, self.url, PASSWORD, 30, "always")
        await client.call("list_items", {})
        self.console.session += 1

        both = gather(client.call("list_items", {}) for _ in range(2))
        await run_and_close(client, both)

        self.assertEqual(self.console.requests.count(LOGIN), 2)
        self.assertEqual(self.console.requests[-3:], [*["GET items"] * 2, LOGOUT])

    async def test_late_refusal_does_not_discard_a_newer_session(self) -> None:
        client = console_client(reactor, self.url, PASSWORD, 30, "always")
        await client.call("list_items", {})
        self.console.session += 1

        async def send_and_be_overtaken(calls: Any) -> Any:
            patch.restore()
            refusal = await client.transport.send_all(calls)
            await client.call("list_items", {})
            return refusal

        patch = self.patch(client.transport, "send_all", send_and_be_overtaken)
        await run_and_close(client, client.call("list_items", {}))

        self.assertEqual(self.console.requests.count(LOGIN), 2)

    @pytest.mark.full
    async def test_interrupt_cancels_the_import_job(self) -> None:
        folder = Path(self.mktemp())
        folder.mkdir()
        (folder / "items.csv").write_text(table(2 * SMALL_CATALOGUE_ITEMS_MAX))
        (folder / "password").write_text(PASSWORD.text)
        options = ["--url", self.url, "--password-file", "password"]
        command = subprocess.Popen(
            [sys.executable, "-m", "cartnet", "import-catalog", *options, "items.csv"],
            cwd=folder,
            stderr=subprocess.PIPE,
            text=True,
        )
        self.addCleanup(command.kill)

        def interrupt_once(name: str) -> None:
            if name == "POST imports" and self.console.requests.count(name) == 1:
                command.send_signal(signal.SIGINT)

        self.console.on_request = interrupt_once
        _, errors = await deferToThread(command.communicate)

        self.assertEqual((command.returncode, errors), (130, "cartnet: interrupted\n"))
        self.assertEqual(self.console.requests[-2:], ["DELETE imports", LOGOUT])
