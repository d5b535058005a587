"""The owner's mailbox and heartbeat monitor, for tests of alerts."""

import sys
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread

import pytest

from tests.shop.notifications.smtp_server import SmtpServer
from tests.system.conditions import eventually
from tests.system.line_clients import LineClient
from tests.system.mail import mail_section
from tests.system.probes import metrics

HURRY = """
import runpy, sys
from cartnet.base.logs import loggers
from cartnet.ops.backups import schedule
from cartnet.shop.notifications.sending import mail_retries
from cartnet.supervisor import disk_space, health
from cartnet.supervisor.alerts import deliveries, job
job.CHECK_SECONDS = loggers.LOG_RETRY_SECONDS = 0.2
schedule.CHECK_SECONDS = mail_retries.RETRY_SECONDS_MIN = 1
deliveries.MAIL_LATE_SECONDS = 2
disk_space.DISK_CACHED_SECONDS = health.CERTIFICATES_CACHED_SECONDS = 0.2
_, _, *sys.argv = sys.argv
runpy.run_path(sys.argv[0], run_name="__main__")
"""
"""A wrapper that makes a minute of checks take little more than a second."""

OWNER = "owner@shop.test"


class Owner:
    """The owner's mailbox and heartbeat monitor.

    :ivar pings: for each ping, the number of alerts that had been mailed before it.
    """

    def __init__(self):
        self.smtp, self.pings = SmtpServer(), []
        owner = self

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self):
                owner.pings.append(len(owner.alerts()))
                self.send_response(200)
                self.end_headers()

            def log_message(self, *_):
                pass

        self.monitor = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        Thread(target=self.monitor.serve_forever, daemon=True).start()
        self.ini = (
            f"{mail_section(self.smtp.port)}owner = {OWNER}\n"
            f"[alerts]\nping = http://127.0.0.1:{self.monitor.server_port}/t0ken\n"
        )

    def close(self):
        self.smtp.stop()
        self.monitor.shutdown()
        self.monitor.server_close()

    def alerts(self):
        mails = list(self.smtp.received)
        return [mail for mail in mails if b"Message-ID: <alert." in mail.content]

    def titles(self):
        return [mail.message["Subject"].partition(": ")[2] for mail in self.alerts()]

    def wait_for_ping(self):
        count = len(self.pings)
        eventually(lambda: len(self.pings) > count, "a ping")

    def expect_start(self, title, text):
        [mail] = eventually(self.alerts, "the first mail", pause=0.1)
        assert self.titles() == [f"Problem: {title}"], mail.body()
        assert text in mail.body()
        return mail

    def expect_end(self, title):
        """Wait for the pings, which continue only after the second mail."""
        self.wait_for_ping()
        self.wait_for_ping()
        assert self.titles() == [f"Problem: {title}", f"Resolved: {title}"]
        assert 1 not in self.pings

    def expect_end_of_warning(self, title):
        eventually(lambda: len(self.alerts()) > 1, "the second mail", pause=0.1)
        self.wait_for_ping()
        assert self.titles() == [f"Problem: {title}", f"Resolved: {title}"]


@pytest.fixture
def owner():
    with closing(Owner()) as owner:
        yield owner


def start(cluster, name="all", *options, wrapper=()):
    return cluster.start(
        name, *options, wrapper=[*wrapper, sys.executable, "-c", HURRY]
    )


def start_impatient(cluster, name, *options, script="", **limits):
    """Start a hurried process, in which seconds of failing purchases are a problem.

    :param script: further code that the process runs first.
    """
    limits = {"SAMPLE_SECONDS": 1, "SECONDS_TO_BEGIN": 4} | limits
    script += (
        "from cartnet.shop.checkout import failures\n"
        f"vars(failures).update({limits})\n{HURRY}"
    )
    cluster.start(name, *options, wrapper=[sys.executable, "-c", script])


def listed(cluster):
    return {key[1:] for key in metrics(cluster) if key[0] == "cartnet_problem"}


def wait_seconds(cluster, seconds):
    """Let a server run for some time, to show that something does not happen."""
    with LineClient(cluster.balancers[-1]) as line:
        until = line.call("status")["uptime_seconds"] + seconds
        eventually(lambda: line.call("status")["uptime_seconds"] > until, "time", 0.2)
