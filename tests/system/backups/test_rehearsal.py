"""A rehearsal runs beside the real shop, and touches neither it nor the outside."""

import shutil
import signal
import socket
from contextlib import closing

import pytest

from cartnet.ops.rehearsal import MARKER, NOTICE
from tests.fake_stripe.server import WEBHOOK_SECRET
from tests.system.backups.offsite_shop import folder_settings, wait_for_chains
from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.conditions import CONDITION_SECONDS_MAX, eventually
from tests.system.customers import PASSWORD, RetryingClient
from tests.system.hosts.loopback_hosts import (
    BACKUP,
    buy,
    check_orders,
    hosts,
    sell,
    wait_until_rejected,
)
from tests.system.https import REQUIRED
from tests.system.line_clients import ErrorResponse
from tests.system.mail import SMALL, engine, mail_section, place_orders, smtp
from tests.system.minio import ENCRYPTION_KEY
from tests.system.owner import listed, start, wait_seconds
from tests.system.probes import request
from tests.system.stripe_shop import OPERATOR, StripeShop, configure, press_pay, stripe
from tests.system.webhooks import SECRET

__all__ = ["engine", "hosts", "smtp", "stripe"]

ADA = "ada@customer.test"


class Outside:
    """One port that stands for every outside service, and notices any connection."""

    def __init__(self):
        self.socket = socket.create_server(("127.0.0.1", 0))
        self.socket.setblocking(False)
        port = self.socket.getsockname()[1]
        url = f"http://127.0.0.1:{port}"
        self.ini = (
            f"[operator]\npassword = {OPERATOR}\n[shop]\nurl = {url}\n"
            f"{mail_section(port)}owner = owner@shop.test\n[alerts]\nping = {url}\n"
            f"[webhook:erp]\nurl = {url}\nsecret = {SECRET}\n"
            f"[stripe]\napi_base = {url}\nsecret_key = sk_live_1\n"
            f"webhook_secret = {WEBHOOK_SECRET}\n"
            f"[backup]\nfolder = backups\nbucket = s3://shop\nendpoint = {url}\n"
            f"access_key = a\nsecret_key = s\nencryption_key = {ENCRYPTION_KEY}\n"
        )

    def was_contacted(self):
        try:
            self.socket.accept()[0].close()
        except BlockingIOError:
            return False
        return True


@pytest.fixture
def outside():
    outside = Outside()
    with outside.socket:
        yield outside


def succeed(cluster, *arguments):
    done = cluster.tool(*arguments)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def practise(copy, paid, unpaid):
    """Do everything that makes a real shop contact the outside."""
    with (
        RetryingClient("operator", copy.balancers, OPERATOR) as staff,
        RetryingClient("ada", copy.balancers) as ada,
    ):
        staff.log_in()
        ada.log_in()
        staff.call("cancel_order", {"order": paid})
        assert staff.call("get_order", {"order": paid})["status"] == "cancelled"
        with pytest.raises(ErrorResponse, match="cannot be paid by card"):
            ada.call("start_payment", {"order": unpaid})
        staff.call("cancel_order", {"order": unpaid})
        staff.call("get_stripe_status")
        assert "rehearsal" in staff.call("send_test_mail")["advice"]
        ada.call("request_reset", {"username": "ada"})
        ada.call("withdraw", {"name": "Ada", "email": ADA, "contract": "1"})
    for page in ("/", "/", "/items/A", "/items/missing", "/operator"):
        assert "This is a rehearsal" in request(copy, page)[1], page
    wait_seconds(copy, 4)
    assert listed(copy) == set()


def test_beside_a_live_shop(tmp_path, request, engine, stripe, smtp, outside):
    groups, backup = {"lb": 1} if engine else SMALL, str(tmp_path / BACKUP)
    other = engine and request.getfixturevalue("server").database("rehearsal")
    with (
        temporary_cluster(tmp_path / "live", groups, engine=engine) as live,
        temporary_cluster(
            tmp_path / "copy", groups, engine=other, console=True, extra=outside.ini
        ) as copy,
    ):
        stripe.shop_url = configure(live, stripe)
        with (live.folder / "cartnet.ini").open("a") as file:
            file.write(mail_section(smtp.port))
        live.start_all()
        with closing(StripeShop(live, withdrawal=True)) as shop:
            shop.ada.call("change_account", {"email": ADA, "password": PASSWORD})
            paid, unpaid = shop.checkout(), shop.checkout()
            press_pay(shop.page_of(paid))
            open_page = shop.page_of(unpaid)
            shop.wait_for_status(paid, "placed")
            succeed(live, "backup", "--with-credentials", backup)

            assert NOTICE in succeed(copy, "restore", "--rehearsal", backup)
            assert NOTICE in succeed(copy, "doctor")
            copy.warnings.append(f"warning  {NOTICE}\n")
            start(copy, "all", "--rehearsal")
            copy.wait_until_serving()
            practise(copy, paid, unpaid)
            url = f"http://127.0.0.1:{copy.console_port}"
            assert stripe.post_event(url, stripe.account.events[0]) == 503
            for command in (["backup", "--upload"], ["copy-pictures"]):
                assert "is a rehearsal" in copy.tool(*command).stderr
            succeed(copy, "backup", "again.backup")
            copy.stop()

            assert not outside.was_contacted()
            assert not (copy.folder / "backups").exists()
            assert NOTICE in copy.out("all")
            assert "rehearsal" in copy.tool("backup", "--verify", "again.backup").stderr
            assert shop.get(paid)["status"] == "placed"
            press_pay(open_page)
            shop.wait_for_status(unpaid, "placed")
        live.stop()


def test_from_a_bucket_with_a_process_for_each_replica(tmp_path, outside):
    address, extra = folder_settings(tmp_path)
    with temporary_cluster(tmp_path / "live", SMALL, extra=extra) as live:
        live.start_all()
        wait_for_chains(live)
        live.stop()
    uploaded = set(tmp_path.glob("bucket/**/*"))

    with temporary_cluster(
        tmp_path / "copy", SMALL, console=True, extra=outside.ini
    ) as copy:
        assert NOTICE in succeed(copy, "restore", "--rehearsal", address)
        copy.warnings.append(f"warning  {NOTICE}\n")
        start(copy, "all", "--processes")
        copy.wait_until_serving()
        place_orders(copy, ADA)
        assert "This is a rehearsal" in request(copy, "/")[1]
        wait_seconds(copy, 3)
        copy.stop()
        assert copy.out("all").count(NOTICE) == 1

    assert not outside.was_contacted()
    assert set(tmp_path.glob("bucket/**/*")) == uploaded


def test_on_three_hosts_with_the_same_configuration(hosts):
    """Host by host, a rehearsal takes the real shop's addresses, and fences nobody."""
    cluster = hosts.cluster
    orders = sell(hosts, "ada")
    hosts.tool("backup", "--with-credentials", BACKUP)
    report = hosts.tool("restore", "--rehearsal", "--data=restored", BACKUP)
    assert "a shop is running" not in report

    def rehearse_on(host):
        cluster.kill(host)
        hosts.data(host).rename(cluster.folder / f"{host}.real")
        hosts.distribute_files(host)
        hosts.start(host)
        eventually((hosts.data(host) / MARKER).exists, "the mark has been read")
        eventually(lambda: all(map(cluster.heartbeat, hosts.replicas(host))), "a start")
        wait_until_rejected(hosts, host, "different cluster secrets")

    def buy_at(place, user):
        with RetryingClient(user, [cluster.balancers[place]]) as customer:
            customer.sign_up()
            return {user: buy(customer)}

    rehearse_on("a")
    wait_until_rejected(hosts, "c", "different cluster secrets")
    orders |= buy_at(2, "bob")
    rehearse_on("b")
    assert buy_at(0, "bob") != {"bob": orders["bob"]}
    assert not any(map(hosts.quarantined_count, "abc"))

    cluster.kill("a", "b")
    for host in "ab":
        shutil.rmtree(hosts.data(host))
        (cluster.folder / f"{host}.real").rename(hosts.data(host))
    hosts.start("ab")
    check_orders(hosts, orders)


def test_an_empty_host_joins_only_a_rehearsal(hosts):
    cluster = hosts.cluster
    orders = sell(hosts, "ada")
    hosts.tool("backup", "--with-credentials", BACKUP)
    hosts.tool("restore", "--rehearsal", "--data=restored", BACKUP)
    cluster.kill("c")
    replicas = [f"--replica={name}" for name in hosts.replicas("c")]
    options = *replicas, "--data=c", "--logs=c-logs", "--admin=none", "--rehearsal"
    assert "not a rehearsal" in cluster.failed_start(*options)

    shutil.rmtree(hosts.data("c"))
    cluster.start("c", *options)
    log = hosts.data("a") / "it0.log"
    eventually(lambda: "different cluster secrets" in log.read_text(), "a refusal")
    assert not cluster.heartbeat("lb2")
    assert not hosts.data("c").exists()

    cluster.kill("a", "b")
    hosts.distribute_files("ab")
    hosts.start("ab")
    cluster.wait_until_serving()
    for name in hosts.replicas("c"):
        cluster.wait_until_listed(name, r"alive +(follower|leader)")
    for group in ("lb", "s1", "it"):
        cluster.wait_until_caught_up(group)
    cluster.kill("a", "c")
    hosts.start("c")  # The option is not needed again.
    cluster.wait_until_serving()
    check_orders(hosts, orders)
    eventually(lambda: NOTICE in cluster.out("c"), "it is still a rehearsal")


def test_an_empty_host_stops_at_ctrl_c_and_joins_over_tls(tmp_path):
    cluster = ProcessCluster(tmp_path, {"lb": 1, "s1": 1, "it": 1})
    cluster.tls = REQUIRED
    cluster.configure()
    try:
        succeed(cluster, "certs", "certs")
        cluster.start_all()
        succeed(cluster, "backup", BACKUP)
        cluster.stop()
        succeed(cluster, "restore", "--rehearsal", "--data=drill", BACKUP)
        web = f"--console=tcp:{cluster.console_port}:interface=127.0.0.1"
        options = "--role=console", web, "--data=empty", "--logs=web", "--rehearsal"
        process = cluster.start("early", *options)
        errors = tmp_path / "early.err"
        eventually(errors.read_text, "it prints")
        assert "waiting to join" in errors.read_text()
        process.send_signal(signal.SIGINT)
        assert process.wait(CONDITION_SECONDS_MAX) == -signal.SIGINT
        assert "Traceback" not in errors.read_text()

        cluster.start("web", *options)
        cluster.start("drill", "--data=drill", "--rehearsal")
        marks = [tmp_path / each / "rehearsal" for each in ("drill", "empty")]
        eventually(lambda: NOTICE in cluster.out("web"), "it joins")
        assert marks[0].read_text() == marks[1].read_text()
    finally:
        cluster.kill_all()


@pytest.fixture
def cluster(tmp_path, engine):
    """A running shop with a backup."""
    cluster = ProcessCluster(tmp_path, {"lb": 1} if engine else SMALL, engine=engine)
    try:
        cluster.start_all()
        cluster.operator().close()
        succeed(cluster, "backup", BACKUP)
        yield cluster
    finally:
        cluster.kill_all()


def test_the_option_refuses_other_data(cluster, request, engine):
    assert "not a rehearsal" in cluster.failed_start("--rehearsal")
    if engine:
        empty = request.getfixturevalue("server").database("empty")
        ini = cluster.folder / "cartnet.ini"
        ini.write_text(ini.read_text().replace(engine, empty))
    refusal = cluster.failed_start("--rehearsal", "--data=empty")
    assert "cartnet restore --rehearsal" in refusal
    assert engine or "has no data" in refusal


@pytest.mark.parametrize("options", [(), ("--rehearsal", "--processes")])
def test_on_postgresql_it_cannot_kill_a_real_balancer(tmp_path, server, options):
    real, other = (server.database(f"{each}_{len(options)}") for each in ("a", "b"))
    cluster = ProcessCluster(tmp_path, {"lb": 2}, engine=real)
    try:
        cluster.start("real", "--replica=lb0", "--admin=none")
        eventually(lambda: "serving after" in cluster.out("real"), "it serves")
        succeed(cluster, "backup", BACKUP)
        ini = tmp_path / "cartnet.ini"
        ini.write_text(ini.read_text().replace(real, other))
        succeed(cluster, "restore", "--rehearsal", BACKUP)
        cluster.start("drill", "--replica=lb1", *options)
        eventually(lambda: cluster.heartbeat("lb1"), "it listens")
        cluster.wait_for_output("drill", "admin")

        cluster.admin_command("kill lb0")

        assert cluster.heartbeat("lb0")
        log = tmp_path / "logs/lb0.log"
        eventually(lambda: "different cluster secrets" in log.read_text(), "a refusal")
    finally:
        cluster.kill_all()


def test_a_mark_that_is_read_late_ends_the_process(tmp_path, server):
    """Until then, the process has had the real shop's secret."""
    url = server.database("late")
    cluster = ProcessCluster(tmp_path, {"lb": 1}, engine=url)
    try:
        cluster.start_all()
        succeed(cluster, "backup", BACKUP)
        cluster.stop()
        server.sql("DROP SCHEMA IF EXISTS it, lb, s1, s2 CASCADE", "late")
        succeed(cluster, "restore", "--rehearsal", BACKUP)
        server.sql("ALTER DATABASE late ALLOW_CONNECTIONS false")
        errors = tmp_path / "plain.err", tmp_path / "careful.err"
        plain = cluster.start("plain")
        cluster.start("careful", "--rehearsal", "--admin=none")
        eventually(
            lambda: all("waiting" in each.read_text() for each in errors), "waits"
        )
        cluster.kill("careful")
        server.sql("ALTER DATABASE late ALLOW_CONNECTIONS true")
        assert plain.wait(CONDITION_SECONDS_MAX) == 1
        assert "now holds a rehearsal" in errors[0].read_text()
    finally:
        cluster.kill_all()


def test_real_processes_refuse_the_data(cluster, request, engine):
    """The data is replaced under a running process."""
    folder = cluster.folder
    if engine:
        server = request.getfixturevalue("server")
        server.sql("DROP SCHEMA IF EXISTS it, lb, s1, s2 CASCADE", folder.name)
        succeed(cluster, "restore", "--rehearsal", BACKUP)
        assert cluster.processes.pop("all").wait(CONDITION_SECONDS_MAX) == 1
        assert "now holds a rehearsal" in (folder / "all.err").read_text()
    else:
        succeed(cluster, "restore", "--rehearsal", "--data=copy", BACKUP)
        cluster.admin_command("kill it0")
        eventually(lambda: cluster.pid("it0") is None, "the file is closed")
        shutil.copy(folder / "copy/it0.db", folder / "db")
        assert "one is a rehearsal" in cluster.admin_command("start it0")
        cluster.stop()
        assert "belongs to a rehearsal" in cluster.failed_start()


@pytest.mark.parametrize("engine", ["replicas"], indirect=True)
def test_the_mark_survives_copies_between_the_engines(cluster, server):
    url = server.database(cluster.folder.name)
    succeed(cluster, "restore", "--rehearsal", "--data=drill", BACKUP)
    assert NOTICE in succeed(cluster, "copy", "--data=drill", "--to", url)
    assert NOTICE in succeed(cluster, "copy", "--data=back", "--from", url)
    assert (cluster.folder / "back" / MARKER).exists()
