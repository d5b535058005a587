"""Each problem, provoked for real, gives one mail at its start and one at its end."""

import os
import ssl
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from shutil import disk_usage
from threading import Thread

import pytest

from cartnet.tools.certificates import create_missing
from tests.fake_stripe.server import FakeStripe
from tests.replication.rpc.tls.authorities import root
from tests.system.clusters import free_ports, temporary_cluster
from tests.system.conditions import eventually
from tests.system.faults.disks import mount_namespace_command
from tests.system.https import REQUIRED
from tests.system.mail import SMALL, engine, place_orders
from tests.system.owner import listed, owner, start, wait_seconds
from tests.system.webhooks import SECRET, ScriptedWebhook

__all__ = ["engine", "owner"]


class Website(ThreadingHTTPServer):
    """Stands in for the HTTPS proxy. A shop with a ping requests its ``[shop] url``."""

    def __init__(self, authority):
        class Handler(BaseHTTPRequestHandler):
            def do_GET(self):
                self.send_response(self.server.status)
                self.end_headers()

            def log_message(self, *_):
                pass

        super().__init__(("127.0.0.1", 0), Handler)
        self.url, self.status = f"https://127.0.0.1:{self.server_port}", 200
        self.authority = authority
        self.use_certificate()

    def use_certificate(self, name="IP:127.0.0.1", days=365):
        names = [f"subjectAltName={name}"]
        site = self.authority.issue("site", days=days, extensions=names)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(site.certificate, site.key)
        self.context = context

    def get_request(self):
        connection, address = super().get_request()
        return self.context.wrap_socket(connection, server_side=True), address


@pytest.fixture
def website(tmp_path, monkeypatch):
    with Website(root(tmp_path / "ca")) as website:
        monkeypatch.setenv("SSL_CERT_FILE", str(website.authority.certificate))
        Thread(target=website.serve_forever, daemon=True).start()
        yield website
        website.shutdown()


@pytest.fixture
def shop(tmp_path, owner):
    """Return a function that configures a cluster whose alerts go to the owner."""

    @contextmanager
    def configure(extra="", groups=SMALL, engine=""):
        with temporary_cluster(
            tmp_path / "shop",
            groups,
            console=True,
            engine=engine,
            extra=owner.ini + extra,
        ) as cluster:
            yield cluster
            cluster.stop()
            assert "t0ken" not in cluster.logs()

    return configure


def test_dead_host(shop, owner, engine):
    """A host of three dies, the others restart, and then it returns."""
    groups = {"lb": 3} if engine else {"lb": 3, "s1": 3, "it": 3}
    with shop("[shard:s1]\n" if engine else "", groups, engine) as cluster:

        def start_host(n):
            names = [name for name in cluster.addresses if name.endswith(str(n))]
            replicas = [word for name in names for word in ("--replica", name)]
            start(cluster, f"h{n}", *replicas, "--admin", "none")
            return names

        first, *_ = [start_host(n) for n in range(3)]
        owner.wait_for_ping()
        # On PostgreSQL, the first host to start may have mailed about the others.
        owner.smtp.received.clear()
        owner.pings.clear()

        cluster.kill("h0")
        mail = owner.expect_start("a replica is not working", "lb0 at 127.0.0.1")
        assert all(f"replica {name} " in mail.body() for name in first)
        start(cluster, "web", "--role", "console")
        dead = {("replica", name) for name in first}
        eventually(lambda: listed(cluster) == dead, "a web server lists them")
        cluster.stop("web", "h1", "h2")
        start_host(1), start_host(2)
        eventually(lambda: cluster.out("h2").count("serving") == 2, "h2 serves")
        wait_seconds(cluster, 5)
        start_host(0)

        owner.expect_end("a replica is not working")


def test_dead_inventory_stops_the_pings(shop, owner):
    """Nothing can be mailed then, but the web server still lists the problem."""
    with shop() as cluster:
        start(cluster)
        owner.wait_for_ping()

        cluster.admin_command("kill it0")
        eventually(lambda: ("group", "it") in listed(cluster), "it is listed")
        count = len(owner.pings)
        wait_seconds(cluster, 4)
        assert len(owner.pings) == count

        cluster.admin_command("start it0")
        owner.wait_for_ping()
        assert owner.titles() == []


def test_shard_without_a_leader(shop, owner):
    with shop() as cluster:
        start(cluster)
        owner.wait_for_ping()

        def mails():
            """The replica is a problem too, and may have mails of its own."""
            text = "The group s1 has no leader."
            return [mail for mail in owner.alerts() if text in mail.body()]

        cluster.admin_command("kill s1r0")
        eventually(mails, "the first mail", pause=0.1)
        cluster.admin_command("start s1r0")

        owner.wait_for_ping()
        begun, ended = mails()
        assert "Problem: a part of the shop is down" in begun.message["Subject"]
        assert "Resolved: a part of the shop is down" in ended.message["Subject"]


def first_backup(cluster):
    folder = cluster.folder / "daily"
    [path] = eventually(lambda: [*folder.glob("cartnet-*.backup")], "a backup")
    return path


def test_late_backup(shop, owner):
    """The last backup is old, and the command that makes the next one hangs."""
    with shop("[backup]\nfolder = daily\n") as cluster:
        start(cluster)
        backup = first_backup(cluster)
        owner.wait_for_ping()
        owner.smtp.received.clear()  # On a busy machine, the first backup was late.
        owner.pings.clear()
        ini, pipe = cluster.folder / "cartnet.ini", cluster.folder / "pipe"
        saved = ini.rename(cluster.folder / "saved.ini")
        os.mkfifo(pipe)
        ini.symlink_to(pipe)

        backup.rename(backup.with_name("cartnet-20200101-000000.backup"))
        owner.expect_start("backups are failing", "A backup is overdue")
        with pipe.open("w") as writer:
            writer.write(saved.read_text())
            saved.rename(ini)

        owner.expect_end("backups are failing")


def test_damaged_backup_is_a_warning_that_lets_the_pings_continue(shop, owner):
    with shop("[backup]\nfolder = daily\n") as cluster:
        start(cluster)
        damaged = first_backup(cluster).with_name("cartnet-20200101-000000.backup")
        owner.wait_for_ping()
        owner.smtp.received.clear()

        damaged.write_text("half a backup")
        title = "there is a warning about backups"
        owner.expect_start(title, "is damaged or unreadable")
        owner.wait_for_ping()
        damaged.unlink()

        owner.expect_end_of_warning(title)


def test_changed_offsite_key_is_a_warning_until_the_next_chain(shop, owner, tmp_path):
    bucket = tmp_path / "bucket"
    bucket.mkdir()
    extra = f"[backup]\nbucket = file://{bucket}\nencryption_key = {'5a' * 32}\n"
    with shop(extra) as cluster:
        start(cluster)
        eventually(lambda: [*bucket.glob("*/*/base/contents")], "a chain")
        cluster.stop()
        ini = cluster.folder / "cartnet.ini"
        ini.write_text(ini.read_text().replace("5a" * 32, "6b" * 32))

        start(cluster)
        title = "there is a warning about the off-site backup"
        owner.expect_start(title, "encrypted with another key")
        owner.wait_for_ping()
        eventually(lambda: [*bucket.glob("*/*/base/contents")][1:], "a second chain")
        cluster.stop()
        start(cluster)

        owner.expect_end_of_warning(title)


def test_failing_backup(shop, owner):
    with shop("[backup]\nfolder = daily\n") as cluster:
        (cluster.folder / "daily").write_text("a file is in the folder's place")
        start(cluster)
        owner.expect_start("backups are failing", "daily: Not a directory")
        assert listed(cluster) == {("backup", "")}

        (cluster.folder / "daily").unlink()

        owner.expect_end("backups are failing")


def test_failing_offsite_backup(shop, owner, tmp_path):
    bucket = tmp_path / "bucket"
    bucket.write_text("a file is in the folder's place")
    extra = f"[backup]\nbucket = file://{bucket}\nencryption_key = {'5a' * 32}\n"
    with shop(extra) as cluster:
        start(cluster)
        owner.expect_start("the off-site backup is failing", str(bucket))
        assert listed(cluster) == {("offsite", "")}

        bucket.unlink()
        bucket.mkdir()

        owner.expect_end("the off-site backup is failing")


def start_on_small_disk(cluster):
    """Start the shop, and return the path by which the test reaches its data."""
    unshare = mount_namespace_command()
    if unshare is None:
        pytest.skip("this user may not mount a small file system")
    data = cluster.folder / "db"
    data.mkdir()
    mount = f'mount -t tmpfs -o size=64m,mode=700 none {data} && exec "$@"'
    process = start(cluster, wrapper=[*unshare, "sh", "-c", mount, "sh"])
    return Path(f"/proc/{process.pid}/root{data}")


def test_suddenly_full_disk(shop, owner):
    """The inventory stops at its next write, so it has no leader to send the mail."""
    with shop() as cluster:
        # The log is on that disk too, as on most servers.
        ini = cluster.folder / "cartnet.ini"
        ini.write_text(ini.read_text().replace("[cluster]", "[cluster]\nlogs = db/log"))
        inside = start_on_small_disk(cluster)
        owner.wait_for_ping()

        with pytest.raises(OSError, match="No space"):
            (inside / "ballast").write_bytes(bytes(disk_usage(inside).total))
        cluster.admin_command("stock A 5")
        owner.expect_start("a disk is filling up", "MB of 67.1 MB free")
        (inside / "ballast").unlink()

        owner.expect_end_of_warning("a disk is filling up")


def test_unreachable_shop(shop, owner, website, engine):
    """That the URL once worked is remembered across a restart."""
    extra = f"[shop]\nurl = {website.url}\n" + ("[shard:s1]\n" if engine else "")
    with shop(extra, {"lb": 1} if engine else SMALL, engine) as cluster:
        website.status = 502
        start(cluster)
        owner.wait_for_ping()
        website.status = 200
        owner.wait_for_ping()
        owner.wait_for_ping()
        website.status = 502
        eventually(lambda: listed(cluster) == {("address", "")}, "it is listed")
        cluster.stop()

        website.status = 200
        website.use_certificate(**{"days": -1} if engine else {"name": "DNS:a.test"})
        start(cluster)
        owner.expect_start("customers cannot reach the shop", "its certificate is")
        website.use_certificate()

        owner.expect_end("customers cannot reach the shop")


def test_filling_disk(shop, owner):
    with shop() as cluster:
        data, inside = cluster.folder / "db", start_on_small_disk(cluster)
        owner.wait_for_ping()

        (inside / "ballast").write_bytes(bytes(disk_usage(inside).free - 5 * 2**20))
        owner.expect_start("a disk is filling up", "MB of 67.1 MB free")
        assert listed(cluster) == {("disk", f"127.0.0.1:{data}")}
        (inside / "ballast").unlink()

        owner.expect_end("a disk is filling up")


def test_expiring_certificates(shop, owner):
    """The mail goes to ``[alerts] mail``, and a restart does not repeat it."""
    with shop("mail = admin@shop.test\n") as cluster:
        path = cluster.folder / "cartnet.ini"
        path.write_text(path.read_text().replace("test\n", f"test\n{REQUIRED}", 1))
        folder, names = cluster.folder / "certs", [*cluster.addresses, "console"]
        create_missing(folder, "test", names, 10)
        start(cluster)
        mail = owner.expect_start("a certificate expires", "s1r0 expires in 9 days")
        assert mail.recipient == "admin@shop.test"
        wait_seconds(cluster, 1)
        cluster.stop()
        start(cluster)
        cluster.wait_until_serving()
        wait_seconds(cluster, 5)

        create_missing(folder, "test", names, 365, renew=True)

        owner.expect_end("a certificate expires")


@pytest.mark.parametrize(
    ("status", "title"),
    [(500, "a webhook is failing"), (410, "deliveries are suspended")],
)
def test_webhook(shop, owner, status, title):
    [port] = free_ports(1)
    webhook = ScriptedWebhook(port)
    webhook.statuses = [status] * 100
    extra = f"[webhook:erp]\nurl = http://127.0.0.1:{port}/\nsecret = {SECRET}\n"
    try:
        with shop(extra) as cluster:
            start(cluster)
            owner.wait_for_ping()
            place_orders(cluster, "ann@example.org")
            owner.expect_start(title, f"it answers with status {status}")
            assert [subject for _, subject in listed(cluster)] == ["webhook:erp"]

            webhook.statuses = []
            with cluster.operator() as operator:
                operator.call("resume_receiver", {"name": "webhook:erp"})

            owner.expect_end(title)
    finally:
        webhook.end()


def test_broken_mail_stops_the_pings(shop, owner):
    """The owner learns afterwards what the problem was."""
    with shop() as cluster:
        start(cluster)
        owner.wait_for_ping()
        owner.smtp.replies["MAIL", "a@shop.test"] = "451 4.3.0 The queue is full"
        place_orders(cluster, "ann@example.org")
        eventually(lambda: ("mail", "mail to customers") in listed(cluster), "listed")
        count = len(owner.pings)
        eventually(lambda: ("mail", "mail about problems") in listed(cluster), "tried")
        assert len(owner.pings) <= count + 1  # One may have been under way.

        owner.smtp.replies.clear()

        owner.wait_for_ping()
        assert owner.titles()[-1] == "Resolved: mail is not being delivered"
        assert "The queue is full" in owner.alerts()[-1].body()
        eventually(lambda: not listed(cluster), "the next check empties the list")


def test_mails_to_three_customers_are_late(shop, owner):
    customers = [f"{name}@example.org" for name in ("ann", "bob", "eve")]
    with shop() as cluster:
        start(cluster)
        owner.wait_for_ping()
        for address in customers:
            owner.smtp.replies["RCPT", address] = "450 4.7.1 Your account is on hold"

        place_orders(cluster, *customers)
        owner.expect_start("mail is not being delivered", "Your account is on hold")
        owner.smtp.replies.clear()

        owner.expect_end("mail is not being delivered")


def test_refused_stripe_key(shop, owner, website):
    with (
        FakeStripe() as stripe,
        shop(f"[shop]\nurl = {website.url}\n{stripe.ini}") as cluster,
    ):
        stripe.expired_keys.add(stripe.secret_key)
        start(cluster)
        owner.expect_start("card payments are failing", "secret key has expired")
        assert listed(cluster) == {("stripe", "")}

        stripe.expired_keys.clear()

        owner.expect_end("card payments are failing")
