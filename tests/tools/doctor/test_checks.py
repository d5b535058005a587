"""The doctor's time limit, its secrets, and its checks of a folder as a bucket."""

import threading
import time
from types import SimpleNamespace

import pytest
from twisted.internet import reactor
from twisted.trial.unittest import TestCase

from cartnet.config.configuration import parse
from cartnet.ops.backups.offsite.bucket import BucketError, FolderBucket
from cartnet.ops.backups.offsite.encryption import Cipher
from cartnet.tools.doctor.address import check_expiry
from cartnet.tools.doctor.bucket import check_bucket
from cartnet.tools.doctor.command import (
    _check_configuration,
    hide_secrets,
    list_secrets,
)
from cartnet.tools.doctor.findings import failed, ok, warning
from cartnet.tools.doctor.proxy import check_metrics
from cartnet.tools.doctor.runner import Check, run_checks
from cartnet.tools.doctor.services import check_mail
from cartnet.tools.doctor.shop import _list_problems
from tests.ops.backups.offsite.chains import OTHER_SHOP, Chains


class RunnerTests(TestCase):
    async def test_a_stuck_or_broken_check_hides_no_other(self):
        release, found = threading.Event(), []
        self.addCleanup(release.set)

        def stuck():
            yield ok("a", "first")
            release.wait()

        checks = [
            Check("a", stuck, "Advice."),
            Check("b", lambda: [1 / 0]),
            Check("c", lambda: [ok("c", "last")]),
        ]
        await run_checks(reactor, checks, found.append, seconds=1)

        self.assertEqual([each.subject for each in found], ["a", "a", "b", "c"])
        self.assertEqual(
            found[1], failed("a", "There was no answer within 1 s. Advice.")
        )
        self.assertIn("ZeroDivisionError", found[2].text)


def test_a_line_has_no_secret_and_no_control_character():
    configuration = parse(
        "[cluster]\nengine = postgresql://u:p%40ss@db/shop\n"
        "[balancer]\nreplicas = 127.0.0.1:1\n"
        "[mail]\nserver = m\nfrom = a@b\nuser = u\npassword = hunter 2\n",
        "cartnet.ini",
    )
    quoted = failed("mail", "550 <hunter 2>\r\n\x1b[2J p@ss p%40ss")

    line = hide_secrets(quoted, list_secrets(configuration)).line()

    assert line.isprintable()
    assert "550" in line
    assert not any(each in line for each in ("hunter", "p@ss", "p%40ss"))


@pytest.mark.parametrize(("line", "advised"), [("", 1), ("unpaid_per_client = 0", 0)])
def test_the_limit_for_each_client_is_advised_where_it_is_absent(line, advised):
    text = f"[balancer]\nreplicas = 127.0.0.1:1\n[mail]\nserver = m\nfrom = a@b\n{line}"
    configuration = parse(f"[cluster]\nengine = postgresql://db/shop\n{text}", "x")

    found = [each.text for each in check_mail(configuration, None, None, skip=True)]

    assert configuration.mail.unpaid_per_client == 0
    assert sum("unpaid_per_client = 30" in each for each in found) == advised


@pytest.mark.parametrize(
    ("age", "left", "level"), [(60, 30, "ok"), (80, 10, "warning"), (3, 3, "ok")]
)
def test_a_certificate_is_late_for_renewal(age, left, level):
    def date(days):
        moment = time.gmtime(time.time() + days * 86_400)
        return time.strftime("%b %d %H:%M:%S %Y GMT", moment)

    dates = {"notBefore": date(-age), "notAfter": date(left)}
    connection = SimpleNamespace(getpeercert=lambda: dates)

    assert check_expiry(connection, "https://shop.test").level.value == level


@pytest.mark.parametrize(
    ("styles", "verdict", "text"), [("a {}", ok, "theme in"), ("a {", failed, "line 1")]
)
def test_the_theme_is_checked(tmp_path, styles, verdict, text):
    (tmp_path / "theme.css").write_text(styles)
    configuration = parse(f"[console]\ntheme = {tmp_path}\n", "cartnet.ini")

    *_, finding = _check_configuration(configuration)

    assert finding == verdict("config", finding.text)
    assert text in finding.text


def check(folder):
    """Return the lines about a bucket, which must be left as it was."""
    before = {path: path.is_file() and path.read_bytes() for path in folder.rglob("*")}
    text = f"[backup]\nbucket = file://{folder}\nencryption_key = {'00' * 32}\n"
    lines = [each.line() for each in check_bucket(parse(text, "cartnet.ini"))]
    assert before == {p: p.is_file() and p.read_bytes() for p in folder.rglob("*")}
    return " ".join(" ".join(lines).split())


def test_the_newest_backup_decides(tmp_path):
    chains, now = Chains(tmp_path), int(time.time())
    assert "no backup yet" in check(tmp_path)
    chains.add((100, 1), shop=OTHER_SHOP)
    assert "overdue" in check(tmp_path)
    chains.add((now - 20, 1), cipher=Cipher(b"x" * 32))
    assert "FAILED backup The newest backup cannot be read." in check(tmp_path)
    newest = chains.add((now - 10, 1), (now - 9, 2))
    chains.add((now, 2), complete=False)
    assert "ok backup The key decrypts" in check(tmp_path)
    (tmp_path / newest / "00000002").write_bytes(b"damaged")
    assert "cannot be read to its end" in check(tmp_path)


@pytest.mark.parametrize(
    ("method", "step"), [("put", "write"), ("get", "read"), ("objects", "list")]
)
def test_a_refused_step_is_named(tmp_path, monkeypatch, method, step):
    def refuse(*_):
        raise BucketError("Denied.")

    monkeypatch.setattr(FolderBucket, method, refuse)

    assert f"FAILED bucket cartnet cannot {step} a test object." in check(tmp_path)


def test_expired_certificate_is_told_from_one_that_expires_soon():
    metrics = f"""
# TYPE cartnet_problem gauge
cartnet_problem{{kind="certificate",subject="replica s1r0"}} 1
cartnet_problem{{kind="certificate",subject="replica s1r1"}} 1
# TYPE cartnet_certificate_expiry_timestamp_seconds gauge
cartnet_certificate_expiry_timestamp_seconds{{kind="replica",name="s1r0"}} 1
cartnet_certificate_expiry_timestamp_seconds{{kind="replica",name="s1r1"}} {2**40}
"""
    response = SimpleNamespace(status=200, body=metrics.encode())

    server = SimpleNamespace(get=lambda _: response)
    assert list(_list_problems(SimpleNamespace(engine=None), server, "Act.")) == [
        failed("problems", "A certificate has expired (replica s1r0). Act."),
        warning("problems", "A certificate expires (replica s1r1). Act."),
    ]


def test_failing_checkouts_lead_to_the_log():
    """The operator's page may be out of reach for the same reason."""
    metrics = b"""
# TYPE cartnet_problem gauge
cartnet_problem{kind="checkouts",subject=""} 1
"""
    server = SimpleNamespace(get=lambda _: SimpleNamespace(status=200, body=metrics))

    assert list(_list_problems(SimpleNamespace(engine=None), server, "Act.")) == [
        failed("problems", "Checkouts are failing. The log gives the cause. Act.")
    ]


@pytest.mark.parametrize(("ip", "is_open"), [("192.0.2.1", True), ("127.0.1.1", False)])
def test_metrics_behind_a_tcp_forwarder(ip, is_open):
    """A visitor can name any host. On loopback, the doctor itself counts as local."""

    def get(path, headers=None):
        status = 200 if headers == {"Host": "localhost"} else 401
        return SimpleNamespace(status=status, body=b"cartnet_up 1")

    server = SimpleNamespace(get=get, host="shop.example")
    finding = check_metrics(server, ip, is_local=False, info=None)
    assert ("Anyone can read /metrics" in finding.text) == is_open
