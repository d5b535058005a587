"""A shop and Debian's Postfix, in network and process namespaces of their own.

The instance has its own folders, listens on loopback, delivers to local mailboxes only,
has no SMTP client and looks nothing up.
"""

import os
import shutil
import socket
import subprocess
import sys
import tempfile
from pathlib import Path

import pytest

from tests.system.clusters import free_ports, temporary_cluster
from tests.system.conditions import eventually
from tests.system.mail import SMALL, mail_section, place_orders, undelivered

NOBODY = 65534

MAIN = """
compatibility_level = 3.6
queue_directory = {folder}/queue
data_directory = {folder}/data
maillog_file = {folder}/log
maillog_file_prefixes = {folder}
myhostname = mail.test
inet_interfaces = 127.0.0.1
inet_protocols = ipv4
mydestination =
mynetworks =
alias_maps =
default_transport = error:no relaying
relay_transport = error:no relaying
smtpd_peername_lookup = no
smtpd_relay_restrictions = reject_unauth_destination
smtpd_recipient_restrictions = check_recipient_access inline:{{ {access} }}
smtpd_tls_security_level = may
smtpd_tls_chain_files = {folder}/key.pem {folder}/certificate.pem
virtual_mailbox_domains = shop.test xn--strae-oqa.test {domains}
virtual_mailbox_maps = regexp:{folder}/mailboxes
virtual_mailbox_base = {folder}/mail
virtual_uid_maps = static:{nobody}
virtual_gid_maps = static:{nobody}
"""

MASTER = """
127.0.0.1:{port} inet n - n - - smtpd
cleanup unix n - n - 0 cleanup
qmgr unix n - n 300 1 qmgr
tlsmgr unix - - n - 1 tlsmgr
rewrite unix - - n - - trivial-rewrite
bounce unix - - n - 0 bounce
defer unix - - n - 0 bounce
trace unix - - n - 0 bounce
proxymap unix - - n - - proxymap
error unix - - n - - error
retry unix - - n - - error
virtual unix - n n - - virtual
anvil unix - - n - 1 anvil
postlog unix-dgram n - n - 1 postlogd
"""


class Postfix:
    """A Postfix instance that accepts every mailbox except ``unknown@``.

    Like Debian's default, it offers STARTTLS with a self-signed certificate.
    """

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        [self.port] = free_ports(1)
        folder.chmod(0o755)
        for name in ("etc", "queue", "mail"):
            (folder / name).mkdir()
        os.chown(folder / "mail", NOBODY, NOBODY)
        (folder / "mailboxes").write_text("!/^unknown@/ inbox/\n")
        (folder / "etc/master.cf").write_text(MASTER.format(port=self.port))
        self._run(
            *("openssl", "req", "-x509", "-newkey", "rsa:2048", "-noenc"),
            *(
                "-subj",
                "/CN=mail.test",
                "-keyout",
                "key.pem",
                "-out",
                "certificate.pem",
            ),
        )

    def start(self, access: str = "a=OK", domains: str = "") -> None:
        """Start with some access rules for recipients, and more local domains."""
        main = MAIN.format(
            folder=self.folder, nobody=NOBODY, access=access, domains=domains
        )
        path = self.folder / "etc/main.cf"
        path.write_text(main)
        os.utime(path, (0, 0))  # Postfix waits for a file that has just been written.
        self._run("postfix", "-c", str(self.folder / "etc"), "start")
        eventually(self._listens, "Postfix listens")

    def stop(self) -> None:
        self._run("postfix", "-c", str(self.folder / "etc"), "stop")
        eventually(lambda: not self._listens(), "Postfix has stopped")

    def recipients(self) -> list[str]:
        """Return the envelope recipient of each mail in the mailbox, sorted."""
        mails = (self.folder / "mail/inbox/new").glob("*")
        return sorted(
            line.removeprefix("X-Original-To: ")
            for mail in mails
            for line in mail.read_text("utf-8").splitlines()
            if line.startswith("X-Original-To: ")
        )

    def _listens(self) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0

    def _run(self, *command: str) -> None:
        subprocess.run(command, cwd=self.folder, check=True)


def sell(folder: Path) -> None:
    """Run the scenario; the namespaces end every process that it leaves."""
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    postfix = Postfix(folder)
    postfix.start(
        "{grey@shop.test=450 4.2.0 Greylisted}, {full@shop.test=552 5.2.2 Over quota}"
    )
    deferred = ["grey@shop.test", "full@shop.test", "far@elsewhere.test"]
    with temporary_cluster(
        folder / "shop", SMALL, extra=mail_section(postfix.port)
    ) as cluster:
        cluster.start_all()
        *delayed, failed = place_orders(
            cluster,
            *deferred,
            "unknown@shop.test",
            *("ann@shop.test", "ann@straße.test", "jörg@shop.test"),
        )[:4]
        delivered = ["ann@shop.test", "ann@xn--strae-oqa.test", "jörg@shop.test"]
        eventually(lambda: postfix.recipients() == delivered, "three are delivered")
        with cluster.operator() as operator:
            states = {**dict.fromkeys(delayed, "deferred"), failed: "failed"}
            assert undelivered(operator) == states
            mails = operator.call("list_undelivered_mail", {"order": delayed[2]})
            why = mails["mails"][0]["why"]
            assert "554 5.7.1: relaying is denied" in why
            assert "Relay access denied" in why

            postfix.stop()
            postfix.start(domains="elsewhere.test")
            operator.call("retry_mail")

            delivered = sorted(delivered + deferred)
            eventually(lambda: postfix.recipients() == delivered, "six are delivered")
            eventually(lambda: undelivered(operator) == {failed: "failed"}, "one fails")
        cluster.stop()
    postfix.stop()


@pytest.mark.skipif(shutil.which("postfix") is None, reason="Postfix is not installed")
def test_postfix() -> None:
    """Postfix gets each mail once, and its rejections are deferred or shown."""
    unshare = ["unshare", "--net", "--pid", "--kill-child", "--mount-proc"]
    if subprocess.run([*unshare, "true"], check=False).returncode != 0:
        pytest.skip("making namespaces needs root")
    # Not pytest's folder, which Postfix's own users cannot enter.
    with tempfile.TemporaryDirectory() as folder:
        done = subprocess.run(
            [*unshare, sys.executable, "-m", __name__, folder],
            cwd=Path(__file__).parents[3],
            check=False,
        )
        log = Path(folder, "log")
        assert done.returncode == 0, log.read_text() if log.exists() else "no log"


if __name__ == "__main__":
    sell(Path(sys.argv[1]))
