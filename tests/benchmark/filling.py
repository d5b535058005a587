"""Creates users, carts and items in bulk, directly in the replicas' files.

Going through the API would take hours, because each account needs a slow password hash.
Instead, the commands that a leader would have written are appended to every log of a
stopped group.

This file runs as a script, with the measured source tree first on ``PYTHONPATH``,
because only that tree's code knows its file format. It therefore imports no test code.
"""

import importlib
import json
import os
import sys
import time
from collections.abc import Iterable, Iterator
from contextlib import closing
from itertools import islice
from pathlib import Path
from typing import Any

import msgspec
from twisted.internet.task import react

from cartnet.config.configuration import parse
from cartnet.replication.objects.commands import Command, TimestampedCommand
from cartnet.replication.raft.messages import Entry
from cartnet.replication.storage.database import ThreadedDisk, choose_library
from cartnet.replication.storage.storage import Owner, Storage, Write
from cartnet.shop.accounts.commands import CreateAccount, OpenSession
from cartnet.shop.assembly.machines import machine_for
from cartnet.shop.carts.commands import AddToCart
from cartnet.shop.catalogue.commands import PutItem
from cartnet.shop.sessions.tokens import hash_token

BATCH_ENTRIES = 1_000

sqlite: Any = importlib.import_module(choose_library()[0])


def token(user: int, shards: int) -> str:
    """Return a user's session token. Users are spread evenly over the shards."""
    return f"s{user % shards + 1}.{user}"


def users(numbers: range, shards: int, items: int, lines: int) -> Iterator[Command]:
    """Yield commands that create logged-in users with filled carts."""
    for user in numbers:
        name, session = f"user{user}", hash_token(token(user, shards))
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


async def fill(
    disk: ThreadedDisk, group: str, members: list[str], commands: Iterable[Command]
) -> None:
    """Append commands to a stopped group's logs, and apply them."""
    text = Path("cartnet.ini").read_text()
    configuration = parse(text, "cartnet.ini")
    topology, log_kept = configuration.topology, configuration.timing.log_kept
    now = int(time.time())
    payloads = [
        msgspec.Raw(msgspec.json.encode(TimestampedCommand(now, c))) for c in commands
    ]
    ends = set()
    for name in members:
        store = Storage(
            Path(f"db/{name}.db"),
            disk,
            machine_for(topology.group(group).kind),
            Owner.of(topology.cluster, topology.group(group), name),
            os.urandom,
        )
        found = await store.open()
        last, term = found.last_index, found.term_runs[-1][1]
        ends.add((last, term))
        entries = iter(
            [Entry(index, term, each) for index, each in enumerate(payloads, last + 1)]
        )
        while batch := tuple(islice(entries, BATCH_ENTRIES)):
            written = await store.write(
                Write(entries=batch, commit_index=batch[-1].index)
            )
            # Compact the log as a running replica would.
            through = max(0, min(written.flushed_index, batch[-1].index - log_kept))
            await store.write(Write(sync=False, compact_through=through))
        await store.close()
    assert len(ends) == 1, f"the logs of {group} end differently"


def rows(members: list[str], count: int) -> None:
    """Insert unused five-line carts directly into the tables, bypassing the log.

    The replicas recompute their digests at the next start.
    """
    carts = range(count // 6)
    for name in members:
        with closing(sqlite.connect(f"db/{name}.db")) as file:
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


async def main(
    reactor: Any, members: dict[str, list[str]], sizes: dict[str, int]
) -> None:
    """Fill the cluster in the current folder, given each group's members."""
    disk, shards = ThreadedDisk(reactor), sizes["shards"]
    await fill(disk, "it", members["it"], items(sizes["items"]))
    for first in range(shards):
        group, numbers = f"s{first + 1}", range(first, sizes["users"], shards)
        commands = users(numbers, shards, sizes["items"], sizes["lines"])
        await fill(disk, group, members[group], commands)
    if sizes["rows"]:
        rows(members["s1"], sizes["rows"])


if __name__ == "__main__":
    react(main, [json.loads(argument) for argument in sys.argv[1:]])
