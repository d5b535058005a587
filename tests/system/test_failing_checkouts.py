"""A shop whose checkouts keep failing says so, and a failover does not count."""

import json
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from threading import Event

import psycopg

from cartnet.postgres.pool import DATABASE_WRITERS_MAX
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient
from tests.system.line_clients import ErrorResponse, LineClient
from tests.system.mail import SMALL
from tests.system.owner import listed, owner, wait_seconds
from tests.system.owner import start_impatient as start
from tests.system.probes import request

__all__ = ["owner"]

TITLE, PROBLEM = "checkouts are failing", ("checkouts", "")
BEGUN, ENDED = f"Problem: {TITLE}", f"Resolved: {TITLE}"
CONTACT = {"contact": {"email": "guest@example.org"}}
TIMING = "[timing]\nrequest_timeout = 3\n"


def fill_cart(cluster, shard):
    """Return the session of a new guest on a shard, with an item in the cart."""
    with RetryingClient("guest", cluster.balancers) as guest:

        def create_guest():
            session = guest.call("create_guest")["session"]
            return session if session.startswith(f"{shard}.") else None

        guest.session = eventually(create_guest, f"a guest on {shard}")
        guest.call("add_to_cart", {"item": "A", "quantity": 1})
        return guest.session


def by_line(address, session):
    with LineClient(address) as line:
        try:
            line.call("checkout", CONTACT, session=session)
        except ErrorResponse as error:
            return error.code
    return "sold"


def by_http(cluster, session):
    status, body = request(cluster, "/api/v1/checkout", CONTACT, session)
    return "sold" if status == 201 else json.loads(body)["error"]["code"]


@contextmanager
def retrying(*checkouts):
    """Repeat each checkout in a thread, and require that all are the shop's fault."""
    done = Event()

    def retry(check_out):
        while not done.wait(0.1):
            assert check_out() in ("unavailable", "timeout")

    with ThreadPoolExecutor(len(checkouts)) as pool:
        running = [pool.submit(retry, each) for each in checkouts]
        try:
            yield
        finally:
            done.set()
            for each in running:
                each.result()


def mails(owner):
    return [each for each in owner.titles() if TITLE in each]


def test_lock_that_exhausts_the_pool(tmp_path, server, owner):
    engine = server.database(tmp_path.name)
    with temporary_cluster(
        tmp_path / "shop",
        {"lb": 1},
        console=True,
        engine=engine,
        extra=f"{owner.ini}{TIMING}[shard:s1]\n",
    ) as cluster:
        start(cluster, "all", IDLE_SECONDS=15)
        owner.wait_for_ping()
        sessions = [fill_cart(cluster, "s1") for _ in range(2 * DATABASE_WRITERS_MAX)]
        with (
            cluster.operator() as operator,
            psycopg.connect(engine, application_name="report") as database,
        ):
            database.execute("LOCK s1.orders IN SHARE MODE")
            # The alert job can now neither read nor store its state.
            database.execute("LOCK it.alerts")
            with retrying(*(lambda s=s: by_http(cluster, s) for s in sessions)):
                cause = (
                    f'pid {database.info.backend_pid} (user "postgres", application'
                    ' "report") holds or awaits a lock on'
                )
                owner.expect_start(TITLE, cause)
                assert listed(cluster) == {PROBLEM}
                assert request(cluster, "/readyz")[0] == 200
                assert "a problem has begun: Checkouts keep failing" in cluster.logs()
                _, body = request(cluster, "/api/v1/cluster", None, operator.session)
                assert cause in json.loads(body)["problems"][0]["text"]
                doctor = cluster.tool("doctor")
                assert "Checkouts are failing." in doctor.stdout
                assert doctor.returncode == 1

        eventually(lambda: len(owner.alerts()) > 1, "it ends in the idle shop")
        owner.wait_for_ping()
        assert owner.titles() == [BEGUN, ENDED]
        assert not listed(cluster)
        cluster.stop()


def test_lock_that_lets_nobody_fill_a_cart(tmp_path, server, owner):
    """No visitor reaches the checkout, and their other steps succeed."""
    engine = server.database(tmp_path.name)
    with temporary_cluster(
        tmp_path / "shop",
        {"lb": 1},
        console=True,
        engine=engine,
        extra=f"{owner.ini}{TIMING}[shard:s1]\n",
    ) as cluster:
        start(cluster, "all")
        owner.wait_for_ping()

        def visit():
            _, body = request(cluster, "/api/v1/session/guest", {})
            session, line = json.loads(body)["session"], {"item": "A", "quantity": 1}
            assert request(cluster, "/api/v1/cart", None, session)[0] == 200
            status, body = request(cluster, "/api/v1/cart/items", line, session)
            return "added" if status == 200 else json.loads(body)["error"]["code"]

        with psycopg.connect(engine) as database:
            database.execute("LOCK s1.cart_lines IN SHARE MODE")
            with retrying(visit, visit):
                mail = owner.expect_start(TITLE, "on shard s1 at the step add_to_cart,")
                assert "a lock on s1.cart_lines" in mail.body()
                assert listed(cluster) == {PROBLEM}

        assert visit() == "added"
        eventually(lambda: ENDED in mails(owner), "the second mail")
        assert mails(owner) == [BEGUN, ENDED]
        assert not listed(cluster)
        cluster.stop()


def test_one_locked_shard_and_three_processes(tmp_path, server, owner):
    """A web server without a replica is heard, and the others add no mails."""
    engine = server.database(tmp_path.name)
    with temporary_cluster(
        tmp_path / "shop",
        {"lb": 2},
        console=True,
        engine=engine,
        extra=f"{owner.ini}{TIMING}[shard:s1]\n[shard:s2]\n",
    ) as cluster:
        for name in cluster.addresses:
            start(cluster, name, "--replica", name, "--admin", "none")
        start(cluster, "web", "--role", "console")
        for name in cluster.processes:
            cluster.wait_for_output(name, "serving after")
        owner.wait_for_ping()
        ways = [lambda s, a=a: by_line(a, s) for a in cluster.balancers]
        ways.append(lambda s: by_http(cluster, s))
        ann, bob, eve = (fill_cart(cluster, "s1") for _ in ways)

        with psycopg.connect(engine) as database:
            database.execute("LOCK s1.orders IN SHARE MODE")
            with retrying(lambda: ways[2](eve)):
                eventually(lambda: mails(owner), "the web server mails")
            assert "a lock on s1.orders" in owner.alerts()[-1].body()
            pings = len(owner.pings)
            with retrying(lambda: ways[0](ann), lambda: ways[1](bob)):
                eventually(
                    lambda: cluster.logs().count("begun: Checkouts") == 3, "all see it"
                )
            for check_out in ways:
                assert check_out(fill_cart(cluster, "s2")) == "sold"
            wait_seconds(cluster, 8)
            assert PROBLEM in listed(cluster)
            assert len(owner.pings) == pings

        for check_out in ways:
            assert check_out(fill_cart(cluster, "s1")) == "sold"
        eventually(lambda: ENDED in mails(owner), "the second mail")
        owner.wait_for_ping()
        assert mails(owner) == [BEGUN, ENDED]
        cluster.stop()


def test_dead_inventory(tmp_path, owner):
    """There is no leader to mail anything, and the balancer has its own process."""
    with temporary_cluster(
        tmp_path / "shop", SMALL, console=True, extra=owner.ini + TIMING
    ) as cluster:
        start(cluster, "lb0", "--replica=lb0", "--replica=s1r0", "--admin", "none")
        start(cluster, "it0", "--replica=it0", "--admin", "none")
        start(cluster, "web", "--role", "console")
        cluster.wait_for_output("web", "serving after")
        ann, [balancer] = fill_cart(cluster, "s1"), cluster.balancers

        cluster.kill("it0")
        with retrying(lambda: by_line(balancer, ann)):
            eventually(lambda: mails(owner), "the first mail")
        assert "the inventory is not responding" in owner.alerts()[-1].body()
        assert PROBLEM in listed(cluster)

        start(cluster, "it0", "--replica=it0", "--admin", "none")
        bob = fill_cart(cluster, "s1")
        eventually(lambda: by_line(balancer, bob) == "sold", "a sale")
        eventually(lambda: ENDED in mails(owner), "the second mail")
        assert mails(owner) == [BEGUN, ENDED]
        assert PROBLEM not in listed(cluster)


def test_failovers_and_bad_requests_are_no_problem(tmp_path, owner):
    """The limits on failures are the real ones here."""
    groups = {"lb": 1, "s1": 3, "it": 3}
    with temporary_cluster(
        tmp_path / "shop", groups, console=True, extra=owner.ini + TIMING
    ) as cluster:
        start(cluster, "all", SAMPLE_SECONDS=15, SECONDS_TO_BEGIN=60)
        cluster.wait_for_output("all", "serving after")
        for group in ("s1", "it"):
            ann = fill_cart(cluster, "s1")
            # Without a majority, the failover lasts until a checkout has failed.
            names = cluster.members(group)[:2]
            for name in names:
                cluster.admin_command(f"kill {name}")
            assert by_http(cluster, ann) in ("unavailable", "timeout")
            cluster.admin_command(f"start {names[1]}")
            cluster.wait_for_leader(group)
            assert by_http(cluster, "s1.made-up") == "unauthenticated"

        wait_seconds(cluster, 5)
        assert PROBLEM not in listed(cluster)
        assert not mails(owner)
        assert "Checkouts keep failing" not in cluster.logs()
