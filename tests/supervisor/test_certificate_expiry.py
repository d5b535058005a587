"""Certificate expiry dates, and the warnings before them."""

import time
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from twisted.internet import reactor
from twisted.internet.task import Clock
from twisted.logger import formatEvent
from twisted.trial.unittest import SynchronousTestCase

from cartnet.config.configuration import load
from cartnet.config.placement import ProcessPlan
from cartnet.replication.cluster.tls_settings import TlsSettings
from cartnet.server.system_environment import system_environment
from cartnet.supervisor.certificate_expiry import (
    DAY_SECONDS,
    certificate_expiries,
    expiry_warnings,
)
from tests.replication.replica.listener_harness import logger
from tests.replication.rpc.tls.authorities import root, trust

pytestmark = pytest.mark.standard


class ExpiryTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.folder = folder = Path(self.mktemp())
        self.root = root(folder / "ca", days=400)
        trust(folder / "authority.pem", self.root)
        self.root.issue("s1r0", days=200).install(folder, "s1r0")
        names = ("{replica}.pem", "{replica}-key.pem", "authority.pem")
        tls = TlsSettings("required", *(folder / name for name in names))
        self.plan = ProcessPlan(replace(load(), tls=tls), ("s1r0",))

    def days_left(self) -> list[tuple[str, int]]:
        return [
            (each.kind, round((each.expires_at.timestamp() - time.time()) / 86_400))
            for each in certificate_expiries(self.plan)
        ]

    def warnings(self, *days: float) -> list[list[str]]:
        """Return what is logged on consecutive days, ``days`` from now."""
        clock: Any = Clock()
        lines: list[Any] = []
        dates = iter(time.time() + each * DAY_SECONDS for each in days)
        environment = replace(
            system_environment(reactor), clock=clock, wall=lambda: next(dates)
        )
        service = expiry_warnings(self.plan, environment, logger(lines))
        service.startService()
        logged = []
        for day in range(len(days)):
            clock.advance(DAY_SECONDS if day else 0)
            logged.append([formatEvent(event) for event in lines])
            lines.clear()
        service.stopService()
        return logged

    def test_no_tls(self) -> None:
        """A process without TLS has nothing to report."""
        self.plan = ProcessPlan(load(), ("s1r0",), console="tcp:8080")
        self.assertEqual(self.days_left(), [])
        self.assertEqual(self.warnings(0), [[]])

    def test_all_in_use(self) -> None:
        """Every authority is listed, and a chain expires with its first certificate."""
        trust(self.folder / "authority.pem", self.root, root(self.folder / "new"))
        short = self.root.intermediate("short", days=50)
        short.issue("localhost").install(self.folder, "web")
        files = f"{self.folder}/web-key.pem:{self.folder}/web.pem"
        self.plan = replace(self.plan, console=f"ssl:8443:{files}", admin="tcp:8023")

        self.assertEqual(
            self.days_left(),
            [("replica", 200), ("console", 50), ("authority", 400), ("authority", 365)],
        )
        names = {each.name for each in certificate_expiries(self.plan)}
        self.assertEqual(len(names), 4)

    def test_replica(self) -> None:
        """The log warns daily, from a month before."""
        early, (first,), (late,) = self.warnings(169, 171, 201)

        self.assertEqual(early, [])
        self.assertRegex(first, "^the certificate of s1r0 expires on 2.*: renew it$")
        self.assertIn("s1r0 expired on", late)

    def test_authority(self) -> None:
        """The warning for an authority starts three months ahead."""
        self.root.issue("s1r0", days=730).install(self.folder, "s1r0")
        early, (first,) = self.warnings(309, 311)

        self.assertEqual(early, [])
        self.assertRegex(first, r"^the authority CN=root \(serial \w+\) expires on")

    def test_port(self) -> None:
        """The warning for a port starts two weeks ahead, even without cluster TLS."""
        self.root.issue("localhost", days=90).install(self.folder, "web")
        files = f"privateKey={self.folder}/web-key.pem:certKey={self.folder}/web.pem"
        self.plan = ProcessPlan(load(), (), console=f"ssl:8443:{files}")
        early, (first,) = self.warnings(75, 77)

        self.assertEqual(early, [])
        self.assertRegex(first, "console port expires on .*: renew web.pem$")

    def test_damaged_file(self) -> None:
        """A damaged file is left out of the list, and is named in the log."""
        (self.folder / "authority.pem").write_text("not a certificate")

        self.assertEqual(self.days_left(), [("replica", 200)])
        ((warning,),) = self.warnings(0)
        self.assertIn("authority.pem does not contain valid PEM", warning)
