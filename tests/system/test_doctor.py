"""``cartnet doctor`` with real servers on loopback."""

import os
import socket
import subprocess
import sys
from contextlib import contextmanager

import pytest

from cartnet.config.configuration import load, parse
from cartnet.tools.doctor.address import check_address
from cartnet.tools.doctor.bucket import check_bucket
from cartnet.tools.doctor.shop import check_shop
from cartnet.tools.doctor.storage import check_database
from tests.fake_stripe.server import TEST_KEY, FakeStripe
from tests.replication.rpc.tls.authorities import root, trust
from tests.system.clusters import ProcessCluster, free_ports, temporary_cluster
from tests.system.conditions import eventually
from tests.system.faults.disks import mount_namespace_command
from tests.system.https import NGINX, SINGLE, nginx
from tests.system.minio import ENCRYPTION_KEY, SECRET_KEY, needs_minio, running_minio
from tests.system.plain_mail import mail_section, smtp

__all__ = ["smtp"]

needs_nginx = pytest.mark.skipif(NGINX is None, reason="nginx is not installed")

HEADERS = {
    "Host": "$http_host",
    "X-Forwarded-For": "$remote_addr",
    "X-Forwarded-Proto": "$scheme",
    "Upgrade": "$http_upgrade",
    "Connection": "upgrade",
}


def words(text):
    return "\n".join(" ".join(line.split()) for line in text.splitlines())


def lines(findings):
    return words("\n".join(each.line() for each in findings))


@needs_minio
@pytest.mark.parametrize("engine", ["replicas", "postgresql"])
def test_a_healthy_shop(tmp_path, request, smtp, engine):
    url = ""
    if engine == "postgresql":
        url = request.getfixturevalue("server").database(tmp_path.name)
    with (
        FakeStripe() as stripe,
        running_minio(tmp_path / "minio") as minio,
        temporary_cluster(tmp_path / "shop", SINGLE, engine=url) as cluster,
    ):
        port = cluster.console_port
        cluster.configure(
            extra=f"[console]\nlisten = tcp:{port}:interface=127.0.0.1\n"
            f"[shop]\nurl = http://127.0.0.1:{port}\n"
            f"{mail_section(smtp)}{stripe.ini}{minio.settings()}"
            f"[alerts]\nping = http://127.0.0.1:{port}/healthz?token=private\n"
        )
        cluster.start("all")
        cluster.wait_for_output("all", "serving")
        configuration = load(cluster.folder / "cartnet.ini")
        eventually(lambda: "decrypts" in lines(check_bucket(configuration)), "a backup")

        done = cluster.tool("doctor")

        assert done.stderr == ""
        # The test machine's own disk may be short of space.
        found = [
            line for line in words(done.stdout).splitlines() if " disk " not in line
        ]
        passed = {line.split()[1] for line in found if line.startswith("ok ")}
        assert passed >= {"shop", "address", "websockets", "mail", "stripe", "backup"}
        assert ("database" in passed) == bool(url)
        assert not [line for line in found if line.startswith("FAILED")]
        assert done.returncode == ("FAILED" in done.stdout)
        assert "skipped alerts [alerts] ping was not requested" in words(done.stdout)
        assert "private" not in done.stdout
        subjects = [mail.message["Subject"] for mail in smtp.received]
        assert subjects.count("cartnet: Test email") == 1
        with cluster.operator() as operator:
            assert operator.call("get_shop_id")["id"]
            operator.call("send_test_mail", {"to": "bob@shop.test"})
            eventually(lambda: "bob@shop.test" in smtp.recipients(), "the test mail")


def test_a_shop_with_problems(tmp_path):
    with temporary_cluster(tmp_path / "shop", SINGLE, console=True) as cluster:
        cluster.start_all()
        cluster.wait_for_output("all", "serving")
        configuration = load(cluster.folder / "cartnet.ini")
        cluster.admin_command("kill s1r0")

        def found():
            return lines(check_shop(configuration))

        expected = "FAILED problems A replica is not working (s1r0)."
        eventually(lambda: expected in found(), "the dead replica", pause=0.2)
        eventually(lambda: "running, but not ready" in found(), "the lost shard")


def test_a_stopped_shop_with_wrong_keys(tmp_path, smtp):
    smtp.replies["RCPT", "eve@shop.test"] = "554 5.7.1 Relay access denied"
    with FakeStripe() as stripe:
        stripe.secret_key = TEST_KEY
        stripe.expired_keys.add(TEST_KEY)
        url = f"[shop]\nurl = http://127.0.0.1:{free_ports(1)[0]}\n"
        extra = f"{url}{mail_section(smtp)}{stripe.ini}"
        cluster = ProcessCluster(tmp_path, SINGLE, console=True, extra=extra)
        done = cluster.tool("doctor", "--mail-to", "eve@shop.test")

    assert (done.returncode, done.stderr) == (1, "")
    for expected in (
        "warning shop It is not running",
        "does not answer: connection refused",
        "FAILED mail The mail server does not let the shop send to this address",
        "FAILED stripe Stripe's secret key has expired",
        "warning stripe Stripe is in test mode",
        "warning bucket There is no off-site backup",
        "warning alerts Nobody would notice",
    ):
        assert expected in words(done.stdout)
    assert "sk_test" not in done.stdout
    assert [path.name for path in tmp_path.iterdir()] == ["cartnet.ini"]


@pytest.mark.parametrize(
    ("prepare", "status", "expected"),
    [
        ("true", 0, "ok disk The data folder"),
        ("head -c 3900k /dev/zero > db/ballast", 1, "has only 0.2 MB of 4.2 MB free"),
        ("mount -o remount,ro db", 1, "cannot be written: read-only file system"),
    ],
)
def test_disk(tmp_path, prepare, status, expected):
    unshare = mount_namespace_command()
    if unshare is None:
        pytest.skip("this user may not mount a tmpfs")
    ProcessCluster(tmp_path, SINGLE)
    script = (
        "mkdir db logs && for d in db logs; do mount -t tmpfs -o size=4m none $d; done"
        f" && {prepare} && exec {sys.executable} -m cartnet doctor"
    )
    done = subprocess.run(
        [*unshare, "sh", "-c", script],
        cwd=tmp_path,
        capture_output=True,
        text=True,
        check=False,
    )
    assert expected in words(done.stdout), done.stderr
    assert "warning mail The shop has no mail server" in words(done.stdout)
    assert done.returncode == status


@needs_minio
def test_bucket_refusals(tmp_path):
    with running_minio(tmp_path / "minio") as minio:
        for changes, expected in (
            ({}, "no backup yet"),
            ({"secret_key": "wrong"}, "SignatureDoesNotMatch"),
            ({"bucket": "s3://missing"}, "create the bucket"),
            ({"access_key": None}, "CARTNET_BACKUP_ACCESS_KEY"),
            ({"endpoint": f"http://127.0.0.1:{free_ports(1)[0]}"}, "cannot be reached"),
        ):
            found = lines(check_bucket(parse(minio.settings(**changes), "cartnet.ini")))
            assert expected in found
            assert found.count("FAILED") == len(changes)
            assert SECRET_KEY not in found
            assert ENCRYPTION_KEY not in found


def test_database(server, tmp_path):
    def check(url):
        text = f"[cluster]\nengine = {url}\n[balancer]\nreplicas = 127.0.0.1:1\n"
        return lines(check_database(parse(text, "cartnet.ini")))

    url = server.database(tmp_path.name)
    server.sql("CREATE ROLE doctors_guest LOGIN")
    assert "is ready for a new shop" in check(url)
    assert "warning database PostgreSQL has fsync = off" in check(url)
    assert "does not exist" in check(f"{url}-missing")
    assert "Grant it CREATE" in check(url.replace("postgres@", "doctors_guest@"))
    assert "%2F" in check(url.replace("postgres@", "postgres:first/second@"))
    server.sql(
        f'ALTER DATABASE "{tmp_path.name}" SET default_transaction_read_only = on'
    )
    assert "read-only" in check(url)


def test_an_empty_database_where_data_is_expected(server, tmp_path):
    """The shop waits, the doctor says why, and a restore is still possible."""
    with temporary_cluster(tmp_path / "old", SINGLE) as old:
        old.start("all")
        old.wait_for_output("all", "serving")
        assert old.tool("backup", "../shop.backup").returncode == 0
    url = server.database(tmp_path.name)
    cluster = ProcessCluster(tmp_path, SINGLE, engine=url)
    cluster.expect_data()
    try:
        cluster.start("all")
        eventually(lambda: "expect_data says" in cluster.logs(), "the refusal")
        found = words(cluster.tool("doctor").stdout)
        assert "FAILED database The database is empty, but" in found

        assert cluster.tool("restore", "shop.backup").returncode == 0

        cluster.wait_for_output("all", "serving")
    finally:
        cluster.kill_all()


class Site:
    """Two shops, and a private authority for the name shop.test."""

    def __init__(self, folder, ours, other):
        self.folder, self.ours, self.other = folder, ours, other
        self.authority = root(folder / "ca")
        trust(folder / "root.pem", self.authority)
        self.good = self.issue("shop.test")

    def issue(self, name, days=365, issuer=None):
        names = [f"subjectAltName=DNS:{name}"]
        return (issuer or self.authority).issue("site", days=days, extensions=names)

    @contextmanager
    def proxy(self, *, without=(), to=None, certificate=None, rule=""):
        (port,) = free_ports(1)
        certificate, to = certificate or self.good, to or self.ours.console_port
        headers = "".join(
            f"proxy_set_header {name} {value};"
            for name, value in HEADERS.items()
            if name not in without
        )
        with nginx(
            self.folder / f"nginx-{port}",
            f"server {{ listen 127.0.0.1:{port} ssl; {rule}"
            f" ssl_certificate {certificate.certificate};"
            f" ssl_certificate_key {certificate.key}; proxy_http_version 1.1; {headers}"
            f" location / {{ proxy_pass http://127.0.0.1:{to}; }} }}",
            port,
        ):
            yield port

    def check(self, name="shop.test", **options):
        with self.proxy(**options) as port:
            text = (self.ours.folder / "cartnet.ini").read_text()
            text += f"[shop]\nurl = https://{name}:{port}\n"
            return lines(check_address(parse(text, "cartnet.ini")))


@pytest.fixture(scope="module")
def shops(tmp_path_factory):
    folder = tmp_path_factory.mktemp("doctor")
    with (
        temporary_cluster(folder / "ours", SINGLE, console=True) as ours,
        temporary_cluster(folder / "other", SINGLE, console=True) as other,
    ):
        with (ours.folder / "cartnet.ini").open("a") as file:
            file.write("proxies = 127.0.0.1\n")
        for cluster in (ours, other):
            cluster.start("all")
        for cluster in (ours, other):
            cluster.wait_for_output("all", "serving")
            cluster.wait_until_upgraded()
        yield Site(folder, ours, other)


@pytest.fixture
def site(shops, monkeypatch):
    names = {"shop.test": ["127.0.0.1"], "two.test": ["127.0.0.2", "127.0.0.1"]}
    resolve = socket.getaddrinfo

    def getaddrinfo(host, *more, **named):
        addresses = [host] if host.startswith("127.") else names.get(host)
        if addresses is None:
            raise socket.gaierror(socket.EAI_NONAME, "Name or service not known")
        return [one for each in addresses for one in resolve(each, *more, **named)]

    monkeypatch.setattr(socket, "getaddrinfo", getaddrinfo)
    monkeypatch.setenv("SSL_CERT_FILE", os.fspath(shops.folder / "root.pem"))
    return shops


@needs_nginx
def test_a_good_proxy(site):
    subjects = ("name", "certificate", "address", "headers", "websockets", "metrics")
    found = [line.split()[:2] for line in site.check().splitlines()]
    assert found == [["ok", subject] for subject in subjects]


@needs_nginx
def test_proxy_mistakes(site):
    for without, expected in (
        (["Host"], "FAILED headers The proxy changes the Host header"),
        (["X-Forwarded-Proto"], "Make the proxy set X-Forwarded-Proto"),
        (["X-Forwarded-For"], "Make the proxy set X-Forwarded-For"),
        (["Upgrade"], "FAILED websockets WebSockets do not get through"),
        (list(HEADERS), "FAILED metrics Anyone can read /metrics"),
    ):
        assert expected in site.check(without=without)


@needs_nginx
def test_something_else_answers(site):
    other = site.check(to=site.other.console_port)
    assert "reaches another cartnet shop" in other
    assert "Add the proxy's address to [console] proxies" in other
    assert "Make it forward requests to 127.0.0.1" in site.check(to=free_ports(1)[0])
    assert "Something else answers" in site.check(rule="return 200 parked;")
    moved = site.check(rule="return 301 https://www.shop.test$request_uri;")
    assert "It redirects to https://www.shop.test. Set" in moved


@needs_nginx
def test_names_and_certificates(site):
    assert "FAILED name lost.test does not resolve" in site.check("lost.test")
    issue = site.issue
    two = site.check("two.test", certificate=issue("two.test"))
    assert "at 127.0.0.2 does not answer" in two
    assert "at 127.0.0.1 reaches this shop" in two
    for certificate, expected in (
        (issue("shop.test", days=6), "ok certificate"),
        (issue("shop.test", days=-1), "certificate has expired. Renew it"),
        (issue("other.test"), "Get a certificate for this name"),
        (issue("shop.test", issuer=site.authority.intermediate("i")), "fullchain.pem"),
    ):
        assert expected in site.check(certificate=certificate)
