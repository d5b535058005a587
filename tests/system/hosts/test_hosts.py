"""Three hosts with the configuration in deploy/, and impostors that are rejected."""

import contextlib
import shutil
import ssl
import subprocess
import sys
import sysconfig
import unittest
from collections.abc import Iterator
from functools import partial
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from cartnet.tools import certificates
from tests.system.clusters import FORBIDDEN_LOG_LINE
from tests.system.conditions import CONDITION_SECONDS_MAX, eventually
from tests.system.customers import PASSWORD, RetryingClient
from tests.system.line_clients import LineClient
from tests.system.machines import Machine, SharedNetwork, connected

EXAMPLE = Path(__file__).resolve().parents[3] / "deploy" / "cartnet.ini"
SECRET = "what only the three hosts know"
USER = "ada.of.the.three.hosts"
SCRIPTS = Path(sysconfig.get_path("scripts"))


class Host:
    """One machine's folders and processes."""

    def __init__(self, cable: SharedNetwork, machine: Machine, folder: Path) -> None:
        self.machine = machine
        self.folder = folder
        self.certificates = folder / "etc"
        self.certificates.mkdir(parents=True)
        self._options = () if cable.real else ("--host", machine.address)
        text = EXAMPLE.read_text()
        if not cable.real:
            # Without namespaces, all hosts share one loopback interface.
            text = text.replace("127.0.0.1", machine.address)
            text = text.replace("10.0.0.", "127.10.0.")
        text = text.replace("# secret =", f"secret = {SECRET}")
        text = text.replace("start_closed = yes", "")  # The test buys a demo item.
        for place in ("/etc/cartnet", "/var/lib/cartnet", "/var/log/cartnet"):
            text = text.replace(place, str(folder / place.split("/")[-2]))
        self.configuration = self.certificates / "cartnet.ini"
        self.configuration.write_text(text)

    def alter(self, before: str, after: str) -> None:
        text = self.configuration.read_text()
        assert before in text
        self.configuration.write_text(text.replace(before, after))

    @contextlib.contextmanager
    def running(self, *options: str) -> Iterator[subprocess.Popen[bytes]]:
        """Run the same command as the shipped systemd service."""
        command = [sys.executable, str(SCRIPTS / "twistd"), "-n", "--pidfile="]
        with (self.folder / "out").open("ab") as out:
            process: subprocess.Popen[bytes] = self.machine.call(
                subprocess.Popen,
                [*command, "cartnet", *self._options, *options],
                cwd=self.certificates,
                stdin=subprocess.DEVNULL,
                stdout=out,
                stderr=out,
            )
        try:
            yield process
        finally:
            process.kill()
            process.wait()

    def has_logged(self, text: str) -> bool:
        files = [self.folder / "out", self.folder / "log" / "cartnet.log"]
        return any(text in file.read_text() for file in files if file.exists())


class TlsLine(LineClient):
    """A customer's TLS connection, with no client certificate or cluster secret."""

    def __init__(self, authority: Path, address: str, seconds: float) -> None:
        super().__init__(address, seconds)
        self._file.close()
        context = ssl.create_default_context(cafile=authority)
        context.verify_flags |= ssl.VERIFY_X509_STRICT
        self._socket = context.wrap_socket(self._socket, server_hostname="lb0")
        self._file = self._socket.makefile("rb")


@unittest.skipUnless(sys.platform == "linux", "only Linux has so many addresses")
class HostsTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.folder = Path(self.mktemp()).absolute()
        self.issued = self.folder / "issued"
        certificates.create_missing(self.issued, "shop", ["s1r2"], -1 / 48)
        for end in (".pem", "-key.pem"):
            (self.issued / f"s1r2{end}").rename(self.issued / f"expired{end}")
        names = [f"{group}{n}" for group in ("lb", "s1r", "it") for n in range(3)]
        certificates.create_missing(self.issued, "shop", [*names, "console"], 1)

    def host(self, cable: SharedNetwork, number: int, name: str) -> Host:
        """Create a host with the certificates that the docs prescribe for it."""
        host = Host(cable, cable.machines[number], self.folder / name)
        for replica in (f"lb{number}", f"s1r{number}", f"it{number}", "console"):
            self.install_certificate(host, replica, replica)
        shutil.copy(self.issued / "authority.pem", host.certificates)
        return host

    def install_certificate(self, host: Host, replica: str, owner: str) -> None:
        for end in (".pem", "-key.pem"):
            shutil.copy(
                self.issued / f"{owner}{end}", host.certificates / f"{replica}{end}"
            )

    def impostors(self, cable: SharedNetwork) -> Iterator[tuple[Host, tuple[str, ...]]]:
        """Yield the impostors at the third host's address, each with its options."""
        certified = self.host(cable, 2, "with certificates")
        self.install_certificate(certified, "s1r2", "expired")
        self.install_certificate(certified, "it2", "it1")
        yield certified, ("--replica", "s1r2", "--replica", "it2", "--admin", "none")
        bare = self.host(cable, 2, "without certificates")
        bare.alter("tls = required", "tls = off")
        yield bare, ("--replica", "lb2", "--admin", "none")
        other = self.host(cable, 2, "of another cluster")
        other.alter("name = shop", "name = other")
        yield other, ("--role", "console", "--admin", "none")

    def test_impostors_are_rejected(self) -> None:
        """Impostors that know the secret are rejected, and the logs give the reason.

        They have an expired certificate, another replica's, none, or another cluster's
        name. Once the real host starts, the shop works, a backup is made, and a packet
        capture reveals no user data.
        """
        with contextlib.ExitStack() as running:
            cable = running.enter_context(connected(4))
            hosts = [self.host(cable, n, f"host {n}") for n in range(2)]
            processes = [running.enter_context(host.running()) for host in hosts]
            with contextlib.ExitStack() as impostor_stack:
                for impostor, options in self.impostors(cable):
                    impostor_stack.enter_context(impostor.running(*options))
                for reason in (
                    ":5005 failed: TLS: certificate verify failed",
                    ":7105 failed: TLS: its certificate is for another name",
                    ":8005 failed: TLS: wrong version number",
                    'is in cluster "other", but this process is in "shop"',
                ):
                    eventually(partial(hosts[0].has_logged, reason), reason)
            self.assertFalse(hosts[0].has_logged("the group has formed"))

            hosts.append(self.host(cable, 2, "host 2"))
            processes.append(running.enter_context(hosts[2].running()))
            for host in hosts:
                eventually(partial(host.has_logged, "serving after"), "each serves")
            cable.machines[3].call(self.shop, hosts[0].machine.address)
            backup = "a backup was made"
            eventually(lambda: any(host.has_logged(backup) for host in hosts), backup)
            for process in processes:
                process.terminate()
            for process in processes:
                process.wait(CONDITION_SECONDS_MAX)
            captured = cable.captured()
        for host in hosts:
            log = (host.folder / "log" / "cartnet.log").read_text()
            self.assertEqual(FORBIDDEN_LOG_LINE.findall(log), [])
        if captured is not None:
            # An impostor's plaintext hello was captured, which proves that the capture
            # works.
            self.assertIn(b'"hello":{"cluster":"shop"', captured)
            for word in (USER, PASSWORD):
                self.assertNotIn(word.encode(), captured)

    def shop(self, host: str) -> None:
        connect = partial(TlsLine, self.issued / "authority.pem")
        with RetryingClient(USER, [f"{host}:8005"], connect=connect) as customer:
            customer.sign_up()
            customer.call("add_to_cart", {"item": "A", "quantity": 2})
            self.assertEqual(customer.call("checkout")["total"], 200)
