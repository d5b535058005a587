"""Only trusted proxies can set the client's address and scheme."""

from pathlib import Path
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st
from twisted.internet.address import IPv4Address
from twisted.trial.unittest import SynchronousTestCase
from twisted.web.http_headers import Headers

from cartnet.shop.accounts.routes import REGISTRATIONS_PER_MINUTE_MAX
from cartnet.web.http.proxies import TrustedProxies
from tests.web.http_harness import PASSWORD, ConsoleHarness, asset_folder

pytestmark = pytest.mark.standard

PROXY, OTHER = "10.1.2.3", "192.0.2.7"
LOGIN = {"username": "ann", "password": PASSWORD}


class ProxiesTests(SynchronousTestCase):
    def setUp(self) -> None:
        proxies = TrustedProxies(("10.0.0.0/8", "2001:db8::1"))
        self.console = ConsoleHarness(
            asset_folder(Path(self.mktemp())), proxies=proxies
        )
        self.addCleanup(self.console.stop)
        self.proxies = proxies

    def post(self, peer: str, path: str, body: Any = None, **headers: str) -> Any:
        path = f"/api/v1{path}"
        return self.console.request("POST", path, body, address=peer, **headers)

    def test_forwarded_https(self) -> None:
        """A trusted proxy's X-Forwarded-Proto selects the HTTPS cookie and origin."""
        self.console.token()
        seen = {"X_Forwarded_Proto": "https", "Origin": "https://shop.example:8080"}

        login = self.post(PROXY, "/session", LOGIN, **seen)
        self.assertIn("__Host-cartnet_session", login.headers["set-cookie"])
        self.assertIn("Secure", login.headers["set-cookie"])
        rejected = self.post(OTHER, "/session", LOGIN, **seen)
        self.assertEqual(rejected.status_and_code, (403, "forbidden"))

    def test_limits(self) -> None:
        """Customers behind one proxy have separate rate limits."""
        for number in range(REGISTRATIONS_PER_MINUTE_MAX + 1):
            account = {"username": f"u{number}", "password": PASSWORD}
            one_each = {"X_Forwarded_For": f"203.0.113.{number}"}
            self.assertEqual(
                self.post(PROXY, "/accounts", account, **one_each).status, 201
            )
        for number in range(REGISTRATIONS_PER_MINUTE_MAX + 1):
            account = {"username": f"v{number}", "password": PASSWORD}
            response = self.post(
                PROXY, "/accounts", account, X_Forwarded_For="203.0.113.1"
            )
        self.assertEqual(response.status_and_code, (429, "rate_limited"))

    def test_chain_of_proxies(self) -> None:
        """The client is the last address in the chain that is not a trusted proxy."""
        for forwarded_for, client in (
            ("203.0.113.5", "203.0.113.5"),
            ("1.1.1.1, 203.0.113.5, 10.9.9.9", "203.0.113.5"),
            ("2001:db8::5, 2001:db8::1", "2001:db8::5"),
            ("unknown", PROXY),
            ("", PROXY),
        ):
            self.assertEqual(
                self.client_address(PROXY, forwarded_for), client, forwarded_for
            )
        self.assertEqual(self.client_address(OTHER, "203.0.113.5"), OTHER)

    def client_address(self, peer: str, forwarded_for: str) -> str:
        headers = Headers({"X-Forwarded-For": [forwarded_for]})
        client: Any = self.proxies.client_address(IPv4Address("TCP", peer, 1), headers)
        return str(client.host)

    @given(st.text(st.characters(codec="latin-1", exclude_categories=["Cc"])))
    def test_arbitrary_header(self, forwarded_for: str) -> None:
        """Any header value yields some client address."""
        self.assertTrue(self.client_address(PROXY, forwarded_for))
