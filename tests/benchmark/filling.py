"""Creates users, carts and items in bulk, directly in the replicas' files.

Going through the API would take hours, because each account needs a slow password hash.
Instead, the commands that a leader would have written are appended to every log of a
stopped group.
"""

from __future__ import annotations

import os
import time
from collections.abc import Iterable, Iterator
from contextlib import closing
from itertools import islice
from typing import TYPE_CHECKING, Any

import msgspec
from twisted.python.failure import Failure

from cartnet.config.configuration import parse
from cartnet.replication.objects.commands import Command, TimestampedCommand
from cartnet.replication.raft.messages import Entry
from cartnet.replication.storage.storage import Owner, Storage, Write
from cartnet.shop.accounts.commands import CreateAccount, OpenSession
from cartnet.shop.accounts.session_tokens import hash_token
from cartnet.shop.carts.commands import AddToCart
from cartnet.shop.catalogue.commands import PutItem
from cartnet.shop.machines.factory import machine_for
from tests.replication.storage.doubles import InlineDisk, sqlite

if TYPE_CHECKING:
    from twisted.internet.defer import Deferred

    from tests.system.clusters import ProcessCluster

BATCH_ENTRIES = 1_000


def token(user: int) -> str:
    """Return the session token of a user on the first shard."""
    return f"s1.{user}"


def users(count: int, items: int, lines: int) -> Iterator[Command]:
    """Yield commands that create logged-in users with filled carts."""
    for user in range(count):
        name, session = f"user{user}", hash_token(token(user))
        yield CreateAccount(username=name, password_hash="-", key=None)
        yield OpenSession(username=name, password_hash="-", session=session)
        for line in range(lines):
            item = f"i{(user + 7 * line) % items}"
            yield AddToCart(session=session, key=None, item=item, quantity=1)


def items(count: int) -> Iterator[Command]:
    """Yield commands that create items with ample stock."""
    for item in range(count):
        yield PutItem(
            session=None,
            key=None,
            item=f"i{item}",
            name=f"Item {item}",
            price=100,
            stock=1_000_000_000,
        )


def fill(cluster: ProcessCluster, group: str, commands: Iterable[Command]) -> int:
    """Append commands to a stopped group's logs, apply them, and return their count."""
    text = (cluster.folder / "cartnet.ini").read_text()
    configuration = parse(text, "cartnet.ini")
    topology, log_kept = configuration.topology, configuration.timing.log_kept
    now = int(time.time())
    payloads = [
        msgspec.Raw(msgspec.json.encode(TimestampedCommand(now, c))) for c in commands
    ]
    ends = set()
    for name in cluster.members(group):
        store = Storage(
            cluster.folder / "db" / f"{name}.db",
            InlineDisk(),
            machine_for(topology.group(group).kind),
            Owner.of(topology.cluster, topology.group(group), name),
            os.urandom,
        )
        found = result_of(store.open())
        last, term = found.last_index, found.term_runs[-1][1]
        ends.add((last, term))
        entries = iter(
            [Entry(index, term, each) for index, each in enumerate(payloads, last + 1)]
        )
        while batch := tuple(islice(entries, BATCH_ENTRIES)):
            written = result_of(
                store.write(Write(entries=batch, commit_index=batch[-1].index))
            )
            # Compact the log as a running replica would.
            through = max(0, min(written.flushed_index, batch[-1].index - log_kept))
            result_of(store.write(Write(sync=False, compact_through=through)))
        result_of(store.close())
    assert len(ends) == 1, f"the logs of {group} end differently"
    return len(payloads)


def rows(cluster: ProcessCluster, group: str, count: int) -> None:
    """Insert unused five-line carts directly into the tables, bypassing the log.

    The replicas recompute their digests at the next start.
    """
    carts = range(count // 6)
    for name in cluster.members(group):
        with closing(sqlite.connect(cluster.folder / "db" / f"{name}.db")) as file:
            file.executemany(
                "INSERT INTO carts (username, version, pending) VALUES (?, 5, NULL)",
                ((f"former{cart}",) for cart in carts),
            )
            file.executemany(
                "INSERT INTO cart_lines (username, item, added_index, quantity)"
                " VALUES (?, ?, ?, 1)",
                ((f"former{n // 5}", f"i{n % 5}", n) for n in range(5 * len(carts))),
            )
            file.execute("DROP TABLE digest")
            file.execute("DROP TABLE digests")
            file.commit()


def result_of(deferred: Deferred[Any]) -> Any:
    """Return the result of a Deferred that has already fired."""
    results: list[Any] = []
    deferred.addBoth(results.append)
    if isinstance(results[0], Failure):
        results[0].raiseException()
    return results[0]
