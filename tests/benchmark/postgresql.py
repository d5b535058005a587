"""PostgreSQL with the same workloads, driven by ``pgbench``.

Where the work differs, PostgreSQL does less: it checks no session, answers an add with
one number instead of the whole cart, and uses Unix sockets.
"""

import math
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import asdict
from pathlib import Path

from tests.benchmark.load import Load, Timing
from tests.benchmark.work import Sizes, Work, copy
from tests.postgres.server import Server
from tests.system.clusters import free_ports
from tests.system.conditions import eventually

SETTINGS = "shared_buffers = 512MB\nsynchronous_commit = on\nmax_wal_size = 4GB\n"

SCHEMA = """
CREATE TABLE carts (username text PRIMARY KEY, version bigint NOT NULL);
CREATE TABLE cart_lines (username text, item text, quantity bigint NOT NULL,
  PRIMARY KEY (username, item));
CREATE TABLE keys (username text, key text, item text NOT NULL,
  PRIMARY KEY (username, key));
CREATE TABLE items (item text PRIMARY KEY, price bigint NOT NULL,
  stock bigint NOT NULL);
CREATE TABLE orders (id bigserial PRIMARY KEY, username text NOT NULL,
  total bigint NOT NULL);
CREATE TABLE order_lines (id bigint, item text, quantity bigint NOT NULL,
  PRIMARY KEY (id, item));
INSERT INTO carts SELECT 'user' || n, 1 FROM generate_series(0, {users} - 1) n;
INSERT INTO cart_lines SELECT 'user' || n, 'i' || (n + 7 * l) % {items}, 1
  FROM generate_series(0, {users} - 1) n, generate_series(0, {lines} - 1) l;
INSERT INTO items SELECT 'i' || n, 100, 1000000000
  FROM generate_series(0, {items} - 1) n;
INSERT INTO carts SELECT 'former' || n, 5 FROM generate_series(0, {rows} / 6 - 1) n;
INSERT INTO cart_lines SELECT 'former' || n / 5, 'i' || n % 5, 1
  FROM generate_series(0, {rows} / 6 * 5 - 1) n;
VACUUM ANALYZE;
"""

USER = "\\set user random(0, {users} - 1)\n"
OWN_USER = "\\set user random(0, {users} / {clients} - 1) * {clients} + :client_id\n"
ADD = """
\\set item random(0, {items} - 1)
WITH known AS (
  INSERT INTO keys VALUES ('user' || :user, gen_random_uuid(), 'i' || :item)),
changed AS (UPDATE carts SET version = version + 1 WHERE username = 'user' || :user)
INSERT INTO cart_lines VALUES ('user' || :user, 'i' || :item, 1)
  ON CONFLICT (username, item) DO UPDATE SET quantity = cart_lines.quantity + 1
  RETURNING quantity;
"""
READ = "SELECT item, quantity FROM cart_lines WHERE username = 'user' || :user;\n"
CHECKOUT = """
BEGIN;
SELECT version FROM carts WHERE username = 'user' || :user FOR UPDATE;
WITH locked AS (SELECT i.item FROM items i JOIN cart_lines l USING (item)
  WHERE l.username = 'user' || :user ORDER BY i.item FOR UPDATE OF i)
UPDATE items i SET stock = stock - l.quantity FROM cart_lines l, locked
  WHERE l.username = 'user' || :user AND l.item = i.item AND locked.item = i.item;
WITH placed AS (INSERT INTO orders (username, total)
  SELECT 'user' || :user, sum(price * quantity) FROM cart_lines JOIN items USING (item)
  WHERE username = 'user' || :user HAVING count(*) > 0 RETURNING id),
gone AS (DELETE FROM cart_lines WHERE username = 'user' || :user
  RETURNING item, quantity)
INSERT INTO order_lines SELECT id, item, quantity FROM placed, gone;
COMMIT;
"""
"""Items are locked in a fixed order to avoid deadlocks."""

SCRIPTS = {
    "add": USER + ADD,
    "read": USER + READ,
    "order": OWN_USER + 3 * ADD + CHECKOUT,
}

STANDBYS = """SELECT count(*) FROM pg_stat_replication
  WHERE sync_state = 'quorum' AND replay_lsn = pg_current_wal_flush_lsn()"""


class Nodes:
    """A primary and two standbys. A commit waits until one standby has synced it."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        ports = free_ports(3)
        self._all = [Server(folder, port, f"n{n}") for n, port in enumerate(ports)]
        self.primary = self._all[0]

    @contextmanager
    def filling(self) -> Iterator[Server]:
        """Create the servers for the block to fill, then save their files."""
        try:
            self.primary.initialise(SETTINGS)
            self.primary.control("start")
            self.primary.replicate_to(self._all[1:])
            yield self.primary
            self._wait_for_standbys()
        finally:
            self._stop("fast")
        for each in self._all:
            (self._folder / each.node).rename(self._folder / f"{each.node}.filled")

    @contextmanager
    def fresh(self) -> Iterator[Server]:
        """Run the servers on a copy of the saved files."""
        try:
            for each in self._all:
                copy(self._folder / f"{each.node}.filled", self._folder / each.node)
                each.control("start")
            self._wait_for_standbys()
            yield self.primary
        finally:
            self._stop("immediate")

    def _wait_for_standbys(self) -> None:
        eventually(lambda: int(self.primary.sql(STANDBYS)) == 2, "standbys have all")

    def _stop(self, mode: str) -> None:
        for each in self._all:
            if each.is_running:
                each.control("stop", "-m", mode)


class PostgreSQL:
    """A shop written in plain SQL (a :class:`~tests.benchmark.work.System`)."""

    name = "PostgreSQL"
    workloads = tuple(SCRIPTS)

    def __init__(self, folder: Path, sizes: Sizes) -> None:
        self._folder, self._sizes = folder, asdict(sizes)
        self._nodes = Nodes(folder)
        with self._nodes.filling() as primary:
            primary.sql(SCHEMA.format(**self._sizes))

    def describe(self) -> str:
        version = self._nodes.primary.run("postgres", "--version").split()[2]
        return (
            f"{version}; synced by the primary and one of two standbys"
            " (synchronous_commit = on, ANY 1); pgbench, prepared, Unix sockets"
        )

    def measure(self, work: Work, timing: Timing) -> Load:
        script = SCRIPTS[work.kind].format(clients=work.clients, **self._sizes)
        # One pgbench run covers the warm-up too. Its time includes connecting.
        seconds = math.ceil(timing.warm_up + timing.seconds) + (work.clients > 1)
        options = ["--no-vacuum", "--protocol=prepared", "--file=-", "--log"]
        options += [f"--client={work.clients}", f"--time={seconds}"]
        if work.rate:
            options.append(f"--rate={work.rate}")
        with self._nodes.fresh() as primary:
            primary.run("pgbench", *primary.target, *options, "postgres", text=script)
        [log] = self._folder.glob("pgbench_log.*")
        lines = log.read_text().splitlines()
        log.unlink()
        return parse_log(lines, timing)


def parse_log(lines: list[str], timing: Timing) -> Load:
    """Extract the operations of the measured period from the log of ``pgbench``."""
    ends = [
        (int(second) + int(micros) / 1e6, int(took) / 1e6)
        for _, _, took, _, second, micros, *_ in map(str.split, lines)
    ]
    first = min(ends)[0] + timing.warm_up
    last = min(max(ends)[0], first + timing.seconds)
    return Load(last - first, [took for end, took in ends if first < end <= last])
