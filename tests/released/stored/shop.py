"""The stored shop's configuration, processes and clock."""

import asyncio
import base64
import json
import sys
import time
from collections.abc import Iterator, Sequence
from contextlib import closing, contextmanager, nullcontext
from pathlib import Path
from typing import Any, Final, override
from urllib.error import HTTPError
from urllib.request import ProxyHandler, Request, build_opener
from uuid import uuid4

from tests.postgres.server import Server
from tests.released import clock, source
from tests.released.files import reserved_ports, send_with_retry
from tests.released.stored import held_jobs
from tests.released.stored.releases import FORMATS, fixed_ports
from tests.shop.notifications.smtp_server import SmtpServer
from tests.system.clusters import (
    ProcessCluster,
    free_ports,
    temporary_cluster,
)
from tests.system.conditions import eventually
from tests.system.surroundings import shop_timeout
from tests.system.webhooks import ScriptedWebhook

OPERATOR_PASSWORD: Final = "of the operator"
GROUPS: Final = {"lb": 1, "s1": 4, "s2": 1, "it": 3}
"""Shard s1 has three members at a time: s1r3 replaces s1r0."""

EARLY_GROUPS: Final = {**GROUPS, "s1": 3}
"""The groups below format version 6, whose members could not change."""

LOCK_PORT, ADDED_SHARD_PORT, WEBHOOK_PORT = range(19_520, 19_523)
"""The added shard s3 and a paused webhook have fixed ports, which the data names."""

UNKNOWN_ADDRESS: Final = "gone@example.org"
FULL_MAILBOX: Final = "full@example.org"

SETTINGS: Final = {
    3: """chaos = yes
[timing]
log_kept = 20
[operator]
password = {password}
[console]
listen = tcp:{console}:interface=127.0.0.1
""",
    9: """proxies = 127.0.0.1
private_webhooks = yes
""",
    4: """[shop]
name = Teehaus
url = https://shop.example
shipping = 590
tax = 8.1
payment = outside
payment_minutes = 20160
""",
    6: "idle_minutes = 43000\n",
    5: """currency = CHF
payment_text = IBAN CH93 0076 2011 6238 5295 7
[webhook:books]
url = http://127.0.0.1:{books}/
secret = whsec_C2FVsBQIhrscChlQIMV+b5sSYspob7oD
[webhook:warehouse]
url = http://127.0.0.1:{warehouse}/
secret = whsec_C2FVsBQIhrscChlQIMV+b5sSYspob7oD
[mail]
server = 127.0.0.1
port = {mail}
tls = none
from = shop@example.org
owner = owner@example.org
""",
    7: """[stripe]
secret_key = sk_live_fake
api_base = http://127.0.0.1:{stripe}
""",
}
"""The parts of the configuration in order, by the format version that added them."""

PROXY_HEADERS: Final = {"X-Forwarded-Proto": "https", "X-Forwarded-For": "192.0.2.7"}
BROWSER_HEADERS: Final = {
    "User-Agent": "Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Firefox/140.0",
    "Accept": "text/html",
    "Accept-Language": "de-CH",
    "Sec-Fetch-Dest": "document",
    "Sec-Fetch-Mode": "navigate",
    "Sec-Fetch-Site": "cross-site",
}

BUCKET_SETTINGS: Final = f"""[backup]
bucket = file://{{folder}}
encryption_key = {"5e" * 32}
seconds = 1
"""

_RUN_THE_REST: Final = """
import runpy, sys
_, _, *sys.argv = sys.argv
runpy.run_path(sys.argv[0], run_name="__main__")
"""


def patched(*patches: str) -> tuple[str, ...]:
    """Return a wrapper command that runs the shop with these patches."""
    return sys.executable, "-c", "".join([*patches, _RUN_THE_REST])


def set_database_clock(server: Server, database: str, offset: float) -> None:
    """Put a database's clock ``offset`` seconds ahead of the real time."""
    # Each database has its own catalogue, so this affects no other one.
    server.sql(
        f"""
        DO $$ BEGIN
            ALTER FUNCTION pg_catalog.clock_timestamp RENAME TO real_timestamp;
        EXCEPTION WHEN duplicate_function THEN NULL;
        END $$;
        CREATE OR REPLACE FUNCTION pg_catalog.clock_timestamp() RETURNS timestamptz
        RETURN real_timestamp() + make_interval(secs => {offset});
        """,
        database,
    )


class MailServer(SmtpServer):
    """Refuses one address for good, and another for the time being.

    It stalls at the second until ``proceed`` is set, so that a retry cannot change the
    stored mail.
    """

    def __init__(self) -> None:
        super().__init__()
        self.replies["RCPT", UNKNOWN_ADDRESS] = "550 5.1.1 No such user"
        self.replies["RCPT", FULL_MAILBOX] = "452 4.2.2 Mailbox full"

    @override
    async def handle_RCPT(
        self, server: Any, _: Any, envelope: Any, address: str, options: list[str]
    ) -> str:
        while address == FULL_MAILBOX and not self.proceed.is_set():
            await asyncio.sleep(0.01)
        return await super().handle_RCPT(server, _, envelope, address, options)


class Shop:
    """A cluster that runs at a chosen date, so that stored sessions are still valid.

    The webhook ``warehouse`` has a receiver. Nothing listens for ``books`` or for
    Stripe.

    :ivar books_port: where a test may start a receiver for ``books``.
    :ivar format: the format version of the release.
    :ivar mail: the mail server, which the shops before release 0.6.0 lack.
    :ivar stripe_port: where a test may start the fake Stripe.
    :param release: the release that stored the shop.
    :param server: the PostgreSQL server that has ``database``, if the shop uses one.
    """

    def __init__(
        self,
        cluster: ProcessCluster,
        release: str,
        server: Server | None,
        database: str,
    ) -> None:
        self.cluster, self.release = cluster, release
        self.format = FORMATS[release]
        self.server, self.database = server, database
        self.books_port, self.stripe_port, warehouse_port, mail_port = free_ports(4)
        self.warehouse = ScriptedWebhook(warehouse_port)
        self.mail = None if self.format < 7 else MailServer()
        parts = [text for since, text in SETTINGS.items() if since <= self.format]
        self._settings = "".join(parts).format(
            password=OPERATOR_PASSWORD,
            books=self.books_port,
            warehouse=warehouse_port,
            mail=mail_port if self.mail is None else self.mail.port,
            console=cluster.console_port,
            stripe=self.stripe_port,
        )
        if self.format >= 7:
            cluster.warnings.append(r"warning  cartnet.ini: \[shop\] .+\n")
        self._console = f"http://127.0.0.1:{cluster.console_port}"
        self._addresses = dict(cluster.addresses)
        self._offset = 0.0
        self.runs_release = False
        self.runs_holds_job = self.format >= 13
        self.set_members(without="s1r0" if self.format >= 6 else "")

    def close(self) -> None:
        self.warehouse.end()
        if self.mail is not None:
            self.mail.stop()

    def set_members(self, *, without: str) -> None:
        """Write the configuration without the removed s1r0, or the future s1r3."""
        cluster = self.cluster
        cluster.addresses = dict(self._addresses)
        cluster.configure(extra=self._settings)
        if address := cluster.addresses.pop(without, None):
            path = cluster.folder / "cartnet.ini"
            vacancy = " -" if without == "s1r0" else ""
            path.write_text(path.read_text().replace(f" {address}", vacancy))
        cluster.groups = {name: len(cluster.members(name)) for name in cluster.groups}

    @contextmanager
    def using_bucket(self, folder: Path) -> Iterator[None]:
        """Give the processes that start in this context a folder as their bucket."""
        path = self.cluster.folder / "cartnet.ini"
        settings = path.read_text()
        path.write_text(settings + BUCKET_SETTINGS.format(folder=folder))
        yield
        path.write_text(settings)

    @contextmanager
    def answering_at_its_url(self) -> Iterator[None]:
        """Make the processes that start in this context check their own address."""
        path = self.cluster.folder / "cartnet.ini"
        settings, url = path.read_text(), self._console
        local = settings.replace("https://shop.example", url)
        path.write_text(f"{local}[alerts]\nping = {url}/healthz\n")
        yield
        path.write_text(settings)

    def restore(self, folder: Path) -> None:
        """Restore the archive's folder ``backup`` or ``offsite``."""
        if folder.name == "backup":
            self.tool("restore", str(folder / "shop.backup"))
            return
        with self.using_bucket(folder / "bucket"):
            self.tool("restore", f"file://{folder}/bucket")

    def use_release(self, release: str | None = None) -> None:
        """Run a release from now on. The default is the one that stored the shop."""
        self.runs_release = True
        self.cluster.environment = {"PYTHONPATH": str(source(release or self.release))}

    def now(self) -> int:
        """Return the shop's Unix time."""
        return int(time.time() + self._offset)

    def set_clock(self, now: float) -> None:
        """Set the Unix time of the database, and of processes that start later."""
        self._offset = now - time.time()
        if self.server is not None:
            set_database_clock(self.server, self.database, self._offset)

    def start(self, *options: str, wrapper: Sequence[str] = ()) -> None:
        """Start the cluster in one process, and wait until it is serving."""
        before = self._times_serving()
        wrapper = [*wrapper, sys.executable, clock.__file__, str(self.now())]
        if not self.runs_release:
            jobs = "migration" if self.runs_holds_job else "migration,holds"
            wrapper += [sys.executable, held_jobs.__file__, jobs]
        self.cluster.start("all", *options, wrapper=wrapper)
        eventually(lambda: self._times_serving() > before, "the shop serves")
        # A balancer answers this once it has the catalogue, which carts need.
        self.send({"call": "watch_inventory", "args": {}})

    def migrate_orders(self) -> None:
        """Let the job migrate the stored orders, and wait until every shard is done."""
        if self.server is not None:
            self.cluster.admin_command("finish-upgrade")
        (self.cluster.folder / "may-migrate").touch()
        eventually(self.has_migrated, "the orders are migrated")

    def has_migrated(self) -> bool:
        return (self.cluster.folder / "migrated").exists()

    def _times_serving(self) -> int:
        self.cluster.check_running()
        started = (self.cluster.folder / "all.out").exists()
        return self.cluster.out("all").count("serving after") if started else 0

    def tool(self, *arguments: str) -> str:
        """Run a ``cartnet`` command that must succeed; return its output."""
        dated = [sys.executable, clock.__file__, str(self.now())]
        done = self.cluster.tool(*arguments, wrapper=dated)
        assert done.returncode == 0, done
        return done.stdout

    def send(self, request: dict[str, Any]) -> dict[str, Any]:
        """Send a request to the balancer, retrying after transient errors."""
        return send_with_retry(self.cluster.balancers[0], request)

    def http(self, path: str, session: str = "", picture: bytes | None = None) -> bytes:
        """Get a path from the console, or post a picture to it."""
        headers = {"Authorization": f"Bearer {session}", "Content-Type": "image/gif"}
        return self._fetch(path, picture, headers)

    def visit(self, path: str) -> None:
        """Open a page as a browser that comes from another site."""
        self._fetch(path, None, BROWSER_HEADERS)

    def post_through_proxy(self, path: str, session: str, body: object) -> Any:
        """Post JSON as a customer who has an address on the internet."""
        headers = {"Authorization": f"Bearer {session}", **PROXY_HEADERS}
        headers["Content-Type"] = "application/json"
        return json.loads(self._fetch(path, json.dumps(body).encode(), headers))

    def get_as_app(self, path: str, key: str, change: object = None) -> Any:
        """Get a resource of WooCommerce's API, once the products are indexed.

        :param key: the app's key and secret, joined by a colon.
        :param change: the fields to change first, if any.
        """
        basic = base64.b64encode(key.encode()).decode()
        headers = {"Authorization": f"Basic {basic}", **PROXY_HEADERS}
        headers["Content-Type"] = "application/json"
        body = None if change is None else json.dumps(change).encode()

        def get() -> bytes | None:
            try:
                return self._fetch(f"/wp-json/wc/v3/{path}", body, headers)
            except HTTPError as error:
                error.close()
                if error.status != 503:
                    raise
                return None

        return json.loads(eventually(get, path))

    def _fetch(self, path: str, body: bytes | None, headers: dict[str, str]) -> bytes:
        request = Request(self._console + path, body, headers)
        with build_opener(ProxyHandler({})).open(request, timeout=60) as response:
            return bytes(response.read())


@contextmanager
def shop_in(
    folder: Path, release: str, server: Server | None = None, *, restored: bool = False
) -> Iterator[Shop]:
    """Configure a shop on replicas, or on a new database of ``server``.

    :param restored: configure every shard of the backup, as a restore demands.
    """
    is_early, has_added_shard = FORMATS[release] < 6, FORMATS[release] >= 7
    groups = EARLY_GROUPS if is_early else GROUPS
    if has_added_shard and restored:
        groups = {**groups, "s3": 1}
    if server:
        shards = [name for name in groups if restored and name.startswith("s")]
        groups = {"lb": 1, **dict.fromkeys(shards, 0)}
    needs_fixed_ports = (is_early or has_added_shard) and not restored and not server
    lock, *ports = (
        fixed_ports(release) if is_early and needs_fixed_ports else [LOCK_PORT]
    )
    database = f"stored_{uuid4().hex}"
    engine = server.database(database) if server else ""
    with (
        reserved_ports(lock) if needs_fixed_ports else nullcontext(),
        # A login that times out may use up its recovery code, so its retry would fail.
        shop_timeout(is_real=False),
        temporary_cluster(folder, groups, ports=ports, engine=engine) as cluster,
        closing(Shop(cluster, release, server, database)) as shop,
    ):
        yield shop
