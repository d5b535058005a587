"""The liveness, readiness and metrics endpoints."""

import re
from pathlib import Path

import pytest
from twisted.trial.unittest import SynchronousTestCase

from cartnet.web.report import Event
from tests.web.http_harness import PASSWORD, ConsoleHarness, asset_folder

pytestmark = pytest.mark.standard


class MonitorTests(SynchronousTestCase):
    """``/healthz``, ``/readyz`` and ``/metrics``."""

    def setUp(self) -> None:
        self.console = ConsoleHarness(asset_folder(Path(self.mktemp())), "let-me-see")
        self.addCleanup(self.console.stop)
        self.request = self.console.request

    def values(self) -> dict[str, float]:
        """Return all samples, by name and labels."""
        text = self.request("GET", "/metrics", Host="127.0.0.1").body.decode()
        samples = re.findall(r"(?m)^([a-z_]+(?:{.*})?) (\S+)$", text)
        return {name: float(value) for name, value in samples}

    def test_health(self) -> None:
        """/healthz succeeds even if a group has no leader."""
        self.console.observer.leaders = {"s1": None}

        self.assertEqual(self.request("GET", "/healthz").status, 200)

    def test_ready(self) -> None:
        """/readyz fails with the groups that cannot serve, and the causes."""
        ready = self.request("GET", "/readyz")
        self.console.observer.leaders = {"lb": None, "s1": "s1r0", "it": None}
        without = self.request("GET", "/readyz")

        self.assertEqual((ready.status, ready.json), (200, {"status": "ready"}))
        self.assertEqual(without.status_and_code, (503, "unavailable"))
        causes = {"lb": "no leader", "it": "no leader"}
        details = {"groups": ["lb", "it"], "causes": causes}
        self.assertEqual(without.json["error"]["details"], details)
        self.assertIn("without a leader: lb, it", without.json["error"]["message"])

    def test_not_ready_with_leaders(self) -> None:
        """An unreachable or stopped leader fails /readyz and sets a metric."""
        self.console.observer.silences = {"s1": "out of reach", "it": "stopped"}

        response = self.request("GET", "/readyz")

        self.assertEqual(response.status_and_code, (503, "unavailable"))
        details = response.json["error"]["details"]
        self.assertEqual(details["causes"], self.console.observer.silences)
        values = self.values()
        found = {name: value for name, value in values.items() if "_silent" in name}
        self.assertEqual(
            found,
            {
                f'cartnet_group_silent{{cause="{cause}",group="{group}"}}': float(
                    self.console.observer.silences[group] == cause
                )
                for group in ("s1", "it")
                for cause in ("no leader", "out of reach", "stopped")
            },
        )

    def test_metrics_access(self) -> None:
        """/metrics is open to loopback clients and to holders of the metrics token."""
        for address, authorization, status in (
            ("127.0.0.1", "", 200),
            ("::1", "", 200),
            ("127.0.0.1", "Bearer let-me", 200),
            ("192.0.2.1", "Bearer let-me-see", 200),
            ("192.0.2.1", "", 401),
            ("192.0.2.1", "Bearer let-me", 401),
            ("192.0.2.1", "Bearer l\xe9t", 401),
            ("192.0.2.1", f"Bearer {self.console.operator()}", 401),
        ):
            response = self.request(
                "GET",
                "/metrics",
                address=address,
                Host="localhost:8080",
                Authorization=authorization,
            )
            self.assertEqual(response.status, status, (address, authorization))

    def test_indirect_loopback_is_rejected(self) -> None:
        """DNS rebinding and local proxies do not count as loopback access."""
        for headers in (
            {"Host": "evil.example:8080"},
            {"Host": "127.0.0.1.evil.example"},
            {"X_Forwarded_For": "192.0.2.1"},
            {"X-Forwarded-Host": "shop.example"},
            {"Forwarded": "for=192.0.2.1"},
        ):
            given = {"Host": "127.0.0.1:8080", **headers}
            response = self.request("GET", "/metrics", **given)
            self.assertEqual(
                response.status_and_code, (401, "unauthenticated"), headers
            )

    def test_token(self) -> None:
        """Remote access needs the token, and is impossible if none is configured."""
        with_token = ConsoleHarness(asset_folder(Path(self.mktemp())), "s3cret")
        without = ConsoleHarness(asset_folder(Path(self.mktemp())))
        self.addCleanup(with_token.stop)
        self.addCleanup(without.stop)
        remote = {"address": "192.0.2.1"}

        right = with_token.request(
            "GET", "/metrics", Authorization="Bearer s3cret", **remote
        )
        nothing = without.request("GET", "/metrics", Authorization="Bearer ", **remote)
        none = without.request("GET", "/metrics", Authorization="Bearer None", **remote)

        self.assertEqual(right.status, 200)
        self.assertEqual((nothing.status, none.status), (401, 401))

    def test_requests(self) -> None:
        """Requests are counted by route pattern, and unknown ones as ``other``."""
        self.request("GET", "/healthz")
        self.request("GET", "/healthz")
        self.request("GET", "/api/v1/orders/one")
        self.request("GET", "/made/up")
        self.request("BREW", "/coffee")
        self.console.connect().send_raw(b"nonsense\r\n\r\n")

        values = self.values()

        count = "cartnet_http_requests_total"
        for labels, value in (
            ('method="GET",route="/healthz",status="200"', 2),
            ('method="GET",route="/api/v1/orders/{id}",status="401"', 1),
            ('method="GET",route="other",status="404"', 1),
            ('method="other",route="other",status="404"', 1),
            ('method="other",route="other",status="400"', 1),
        ):
            self.assertEqual(values[f"{count}{{{labels}}}"], value, labels)
        seconds = "cartnet_http_request_seconds_count"
        self.assertEqual(values[f'{seconds}{{method="GET",route="/healthz"}}'], 2)

    def test_calls(self) -> None:
        """Calls are counted by their result code."""
        self.console.token()
        bad = {"username": "ann", "password": f"not {PASSWORD}"}
        self.console.api("POST", "/session", bad)

        values = self.values()

        count = "cartnet_calls_total"
        self.assertEqual(values[f'{count}{{call="login",code="ok"}}'], 1)
        self.assertEqual(values[f'{count}{{call="login",code="unauthenticated"}}'], 1)
        self.assertEqual(values['cartnet_call_seconds_count{call="login"}'], 2)

    def test_cluster(self) -> None:
        """The cluster report's values are exported as gauges."""
        self.console.observer.leaders["it"] = None

        values = self.values()

        one = 'group="s1",replica="s1r0"'
        for name, value in (
            ('cartnet_group_commit_index{group="s1"}', 120),
            ('cartnet_group_term{group="s1"}', 3),
            ('cartnet_group_has_leader{group="s1"}', 1),
            ('cartnet_group_has_leader{group="it"}', 0),
            ('cartnet_group_writes_per_second{group="s1"}', 1.5),
            ('cartnet_group_version{group="s1"}', 3),
            (f"cartnet_replica_leads{{{one}}}", 1),
            (f"cartnet_replica_applied_index{{{one}}}", 119),
            (f"cartnet_replica_lag_entries{{{one}}}", 1),
            (f"cartnet_replica_queue_depth{{{one}}}", 4),
            ("cartnet_websockets", 3),
            ("cartnet_event_loop_delay_seconds", 0.0005),
            ("cartnet_stock_conserved", 1),
        ):
            self.assertEqual(values[name], value, name)
        self.assertNotIn('cartnet_group_version{group="it"}', values)

    def test_elections(self) -> None:
        """Each election is counted once, however often the metrics are scraped."""
        timeline = self.console.observer.timeline
        timeline += [event(1, "leader", "s1"), event(2, "transferred", "it")]
        first = self.values()
        # A requested transfer becomes an election once its new leader is observed.
        timeline[1] = event(2, "leader", "it")
        timeline += [event(3, "leader", "s1"), event(4, "died", "it")]
        self.values()

        values = self.values()

        elections = "cartnet_elections_total"
        self.assertEqual(first[f'{elections}{{group="s1"}}'], 1)
        self.assertEqual(values[f'{elections}{{group="s1"}}'], 2)
        self.assertEqual(values[f'{elections}{{group="it"}}'], 1)


def event(number: int, kind: str, group: str) -> Event:
    return Event(number, 0.0, kind, group, None, 1, "")  # type: ignore[arg-type]
