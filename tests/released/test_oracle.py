"""Checks today's state machines against those of release 0.1.0, as an oracle.

The release runs plain SQL for each command. Both get the same random log, as the
members of a group do during an upgrade. Today's machine is driven only through its
storage, which applies, flushes and restarts at random moments.
"""

from __future__ import annotations

import sys
from collections.abc import Iterator
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory
from typing import Any, Final

import msgspec
from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.raft.messages import Entry, HardState
from cartnet.replication.storage import digest
from cartnet.replication.storage.storage import Write
from cartnet.shop.assembly.machines import machine_for
from cartnet.shop.carts import rules as carts
from cartnet.shop.carts.tables import CartRow
from cartnet.verification.simulator import release
from tests import TIMES, released
from tests.replication.storage.doubles import InlineDisk, sqlite, storage

ENTRIES: Final = 600

MEMORY: Final = "/dev/shm" if Path("/dev/shm").is_dir() else None
"""A folder in memory, where syncs are instant."""

RULES: Final = {
    "KEYS_PER_USER_MAX": 6,
    "KEY_SECONDS_MAX": 12,
    "KEYS_EXPIRED_AT_ONCE_MAX": 2,
    "KEYS_FORGOTTEN_AT_ONCE_MAX": 2,  # The release's name for the same limit.
    "SESSIONS_PER_USER_MAX": 3,
    "SESSION_SECONDS_MAX": 40,
    "SESSIONS_ENDED_AT_ONCE_MAX": 2,
    "CART_LINES_MAX": 4,
}
"""Limits for both sides, small enough for a short log to reach each of them."""

CACHES: Final = (
    {"OBJECTS_CACHED_MAX": 1, "OBJECTS_DIRTY_MAX": 1},
    {"OBJECTS_CACHED_MAX": 1, "OBJECTS_DIRTY_MAX": 10_000},
    {"OBJECTS_CACHED_MAX": 30, "OBJECTS_DIRTY_MAX": 20},
    {"OBJECTS_CACHED_MAX": 10_000, "OBJECTS_DIRTY_MAX": 10_000},
)

RELEASED_NAMES: Final = {
    "Allocated": "Taken",
    "AlreadyFinished": "Lapsed",
    "CartFrozen": "Frozen",
    "CommandRejected": "Refusal",
    "NoResult": "Nothing",
    "ShardAssigned": "Assigned",
}
"""The release's names for today's result classes, where they differ."""

Rows = dict[str, list[Any]]


def released_module(module: str) -> Any:
    return release.load(released.source()).module(module)


def rows(cursor: Any, tables: list[str]) -> Rows:
    return {
        table: sorted(cursor.execute(f"SELECT * FROM {table}").fetchall(), key=repr)
        for table in tables
    }


def describe(result: Any) -> tuple[str, Any]:
    """Return a result's class name in the release, and its fields."""
    if isinstance(result, CartRow):
        # Today's machine leaves formatting a cart to the replica that responds.
        result = carts.to_response(result)
    name = type(result).__name__
    fields = msgspec.json.decode(msgspec.json.encode(result))
    return RELEASED_NAMES.get(name, name), fields


def without_new_fields(today: Any, old: Any) -> Any:
    """Return today's result without the fields that were added since the release."""
    if isinstance(today, dict) and isinstance(old, dict):
        return {
            key: without_new_fields(today[key], old[key]) for key in today if key in old
        }
    if isinstance(today, list | tuple) and type(today) is type(old):
        return type(today)([*map(without_new_fields, today, old), *today[len(old) :]])
    return today


class CommandGenerator:
    """Generates random commands in the release's format, with many repeats.

    :ivar begun: the results of begun checkouts, some of which are still pending.
    """

    def __init__(self, random: Random) -> None:
        self._random = random
        self._commands = released_module("shop.commands")
        self._sessions = ["none"]
        self.begun: list[Any] = []

    def payloads(self, kind: str) -> Iterator[bytes]:
        random, now, drawn = self._random, 1_750_000_000, []
        for index in range(1, ENTRIES + 1):
            now += random.choices((0, 1, 5, 13, 41), (200, 20, 3, 2, 0.5))[0]
            if index == 2:
                drawn.append(self._commands.Found("feed"))
            elif drawn and random.random() < 0.25:
                drawn.append(random.choice(drawn[-40:]))
            else:
                drawn.append(getattr(self, kind)(index))
            late = random.choice((0, 0, 0, 3))
            yield msgspec.json.encode(self._commands.Stamped(now - late, drawn[-1]))

    def _key(self, index: int) -> str | None:
        return self._random.choice((None, f"k{index % 9}", f"n{index}", f"n{index}"))

    def _login(self, user: str, index: int) -> Any:
        self._sessions.append(f"s{index}")
        hashed = "hash" if self._random.random() < 0.9 else "other"
        return self._commands.OpenSession(user, hashed, f"s{index}")

    def balancer(self, index: int) -> Any:
        return self._commands.AssignShard(
            f"u{self._random.randrange(99)}", f"s{index % 3}"
        )

    def shard(self, index: int) -> Any:
        random, commands = self._random, self._commands
        user, item = random.choice("aabü"), random.choice("ABCDEF")
        keyed = random.choice(self._sessions[-5:]), self._key(index)
        unknown = random.random() < 0.05
        match random.choices(range(8), (2, 4, 0.5, 5, 3, 4, 9, 18))[0]:
            case 0:
                return commands.CreateAccount(user, "hash", self._key(index))
            case 1:
                return self._login(user, index)
            case 2:
                return commands.CloseSession(keyed[0])
            case 3:
                return commands.SetQuantity(*keyed, item, random.randint(0, 3), unknown)
            case 4:
                return commands.RemoveFromCart(*keyed, item)
            case 5:
                return commands.BeginCheckout(*keyed, random.choice((None, 5)))
            case 6 if self.begun:
                return self._finish(self.begun.pop(random.randrange(len(self.begun))))
        return commands.AddToCart(
            *keyed, item, random.choice((1, 2, 3, 600_000)), unknown
        )

    def _finish(self, begun: Any) -> Any:
        commands = self._commands
        lines = tuple(
            commands.OrderLine(each.item, "N", each.quantity, 5) for each in begun.lines
        )
        total = sum(line.quantity * line.price for line in lines)
        decisions = (
            commands.Taken(lines, total, 1_750_000_000),
            commands.OutOfStock(
                (commands.Shortage(lines[0].item, lines[0].quantity, 0),)
            ),
            commands.PriceChanged(total, lines),
        )
        return commands.FinishCheckout(
            begun.order, *self._random.choices(decisions, (4, 1, 1))
        )

    def inventory(self, index: int) -> Any:
        random, commands = self._random, self._commands
        session, item = (
            random.choice((None, *self._sessions[-4:])),
            random.choice("ABCDE"),
        )
        keyed = session, session and self._key(index)
        match random.choices(range(9), (1, 3, 0.5, 8, 2, 6, 2, 0.5, 12))[0]:
            case 0:
                return commands.SetOperatorPassword(
                    "hash", replace=random.random() < 0.2
                )
            case 1:
                return self._login("operator", index)
            case 2:
                return commands.CloseSession(session or "none")
            case 3:
                return commands.PutItem(
                    *keyed, item, "N", random.randint(1, 3), random.randint(0, 9)
                )
            case 4:
                return commands.RemoveItem(*keyed, item)
            case 5:
                return commands.ChangeStock(
                    *keyed, item, random.choice((-5, -1, 9, 10**9))
                )
            case 6:
                return commands.SetStock(item, random.randint(0, 9))
            case 7:
                return commands.ResetInventory(*keyed)
        items = random.sample("ABCDE", random.randint(1, 3))
        lines = tuple(commands.TakeLine(each, random.randint(1, 3)) for each in items)
        total = random.choice((None, None, 4))
        return commands.Take(
            random.choice("xy"), index, lines, total, max(0, index - 20)
        )


class Oracle:
    """A random log, with the release's result, rows and digest after each entry."""

    def __init__(self, kind: str, seed: int) -> None:
        self.entries: list[Entry] = []
        self.answers: dict[int, Any] = {}
        self.rows: dict[int, Rows] = {}
        self.digests: dict[int, str] = {}
        cursor = sqlite.connect(":memory:").cursor()
        machine = released_module("shop.machine").machine_for(kind)
        machine.create(cursor)
        cursor.execute("SELECT name FROM sqlite_master WHERE type = 'table'")
        self.tables = [name for (name,) in cursor.fetchall()]
        commands = CommandGenerator(Random(seed))
        for index, payload in enumerate(commands.payloads(kind), 1):
            answer = machine.apply(cursor, index, payload)
            if type(answer).__name__ == "CheckoutBegun":
                commands.begun.append(answer)
            self.entries.append(Entry(index, 1, msgspec.Raw(payload)))
            self.answers[index] = describe(answer)
            self.rows[index] = rows(cursor, self.tables)
            self.digests[index] = released_module("storage.digest").recount(cursor)
        cursor.connection.close()


class OracleTests(SynchronousTestCase):
    """Results, rows and digests match the release's, with any cache size."""

    def test_shard(self) -> None:
        """The shard's accounts, sessions, keys, carts and orders match."""
        self.compare("shard", seeds=6)

    def test_inventory(self) -> None:
        """The inventory's sessions, keys, items and allocations match."""
        self.compare("inventory", seeds=3)

    def test_directory(self) -> None:
        """The directory's shard assignments match."""
        self.compare("balancer", seeds=1)

    def patch_limits(self, limits: dict[str, int]) -> None:
        """Patch limits in every module of either release that uses them."""
        for name, value in limits.items():
            users = [
                module
                for known, module in list(sys.modules.items())
                if known.startswith("cartnet")
                and not known.endswith(".limits")
                and name in vars(module)
            ]
            self.assertTrue(users, f"nothing is limited by {name} any more")
            for module in users:
                self.patch(module, name, value)

    def compare(self, kind: Any, seeds: int) -> None:
        for module in ("shop.machine", "storage.digest"):
            released_module(module)
        self.patch_limits(RULES)
        for seed in range(seeds * (TIMES or 1)):
            oracle = Oracle(kind, seed)
            for number, cache in enumerate(CACHES):
                # A digest forces a flush, so most runs compute only a few.
                self.every = 1 if seed == number else 97
                self.patch_limits({**cache, "DIGEST_ENTRIES": self.every})
                self.case = f"seed {seed}, {cache}"
                with TemporaryDirectory(dir=MEMORY) as folder:
                    self.replay(oracle, kind, Path(folder) / "db", Random(self.case))

    def replay(self, oracle: Oracle, kind: Any, path: Path, random: Random) -> None:
        done = self.successResultOf
        self.oracle, self.recorded = oracle, set()
        self.open(kind, path)
        done(self.store.write(Write(hard_state=HardState(1, None))))
        last = 0
        while entries := tuple(oracle.entries[last : last + random.randint(1, 12)]):
            last = entries[-1].index
            self.check_write(self.store.write(Write(entries=entries)))
            self.apply_through(last, random)
            chance = random.random()
            if chance < 0.1 or last == ENTRIES:
                self.check_tables()
            elif chance < 0.14:
                done(random.choice((self.store.crash, self.store.close))())
                self.open(kind, path)
        done(self.store.close())
        self.assertEqual(len(self.recorded), ENTRIES // self.every, self.case)

    def open(self, kind: Any, path: Path) -> None:
        self.store = storage(path, InlineDisk(), machine_for(kind))
        self.index = self.successResultOf(self.store.open()).applied_index

    def apply_through(self, last: int, random: Random) -> None:
        """Apply entries as a replica does: in memory if possible, else on the disk."""
        while self.index < last:
            if random.random() < 0.8:
                self.check_results(
                    self.store.apply(self.oracle.entries[self.index : last], last)
                )
            if self.store.is_digest_due:
                self.check_write(self.store.flush())
            elif self.index < last:
                through = random.randint(self.index + 1, last)
                self.check_write(
                    self.store.write(Write(commit_index=through, sync=False))
                )

    def check_write(self, write: Any) -> None:
        written = self.successResultOf(write)
        self.check_results(written.answers)
        for index, value in written.digests:
            self.assert_same(value, self.oracle.digests[index], f"digest at {index}")
            self.recorded.add(index)

    def check_results(self, answers: Any) -> None:
        for each in answers:
            self.index += 1
            self.assert_same(each.index, self.index, "index")
            expected = self.oracle.answers[self.index]
            command = bytes(self.oracle.entries[self.index - 1].command).decode()
            self.assert_same(
                without_new_fields(describe(each.answer), expected),
                expected,
                f"answer to {command}",
            )

    def check_tables(self) -> None:
        oracle, done = self.oracle, self.successResultOf
        self.check_write(self.store.flush())
        found = done(self.store.read(lambda cursor: rows(cursor, oracle.tables)))
        for table in oracle.tables:
            self.assert_same(
                found[table], oracle.rows[self.index][table], f"rows of {table}"
            )
        kept = done(self.store.read(digest.digest_at))
        self.assert_same(kept, (self.index, oracle.digests[self.index]), "kept digest")

    def assert_same(self, today: object, expected: object, what: str) -> None:
        self.assertEqual(today, expected, f"{what}; entry {self.index}, {self.case}")
