"""etcd with the same keys as cartnet. An add is a put of one cart line.

The clients implement just enough gRPC and HTTP/2, so that they cost about as much as
cartnet's clients. They ignore etcd's first ping, so it sends no further ones.
"""

import itertools
import json
import os
import random
import struct
import subprocess
import time
from collections.abc import Iterable, Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from typing import Any, Final

from tests.benchmark import load, processes
from tests.benchmark.load import Load, Requests, Timing
from tests.benchmark.work import Sizes, Work, copy
from tests.system.clusters import free_ports
from tests.system.conditions import eventually

PUTS_AT_ONCE: Final = 128
"""The maximum number of operations in an etcd transaction."""

RETRY_SECONDS: Final = 0.05
"""A short timeout, because a put forwarded to a dead leader hangs for seconds."""

DATA, HEADERS, RESET, SETTINGS, GO_AWAY, WINDOW_UPDATE = 0, 1, 3, 4, 7, 8
END_STREAM, ACKNOWLEDGED, END_HEADERS = 1, 1, 4
FRAME: Final = struct.Struct("!xHBBI")
"""An HTTP/2 frame header: length, type, flags, stream. Frames are at most 16 KiB."""


def frame(kind: int, flags: int, stream: int, body: bytes = b"") -> bytes:
    return FRAME.pack(len(body), kind, flags, stream) + body


def length_prefixed(text: bytes) -> bytes:
    """Prefix a short string with its length, as both HPACK and protobuf do."""
    assert len(text) < 127
    return bytes([len(text)]) + text


def field(number: int, value: bytes) -> bytes:
    return bytes([number << 3 | 2]) + length_prefixed(value)


def put(key: str) -> bytes:
    """Encode a ``PutRequest``."""
    return field(1, key.encode()) + field(2, b"1")


def calls(method: str, messages: Iterable[bytes]) -> Requests:
    """Yield the bytes that one connection sends for each gRPC call."""
    named = {
        b":method": b"POST",
        b":scheme": b"http",
        b":path": f"/etcdserverpb.KV/{method}".encode(),
        b":authority": b"127.0.0.1",
        b"content-type": b"application/grpc",
        b"te": b"trailers",
    }
    # The first call adds the headers to HPACK's table, whose newest entry is 62.
    headers = b"".join(
        b"\x40" + length_prefixed(k) + length_prefixed(v) for k, v in named.items()
    )
    known = bytes(0x80 | 62 + age for age in reversed(range(len(named))))
    greeting = (
        b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
        + frame(SETTINGS, 0, 0)
        + frame(SETTINGS, ACKNOWLEDGED, 0)
        + frame(WINDOW_UPDATE, 0, 0, struct.pack("!I", 1 << 30))
    )
    for stream, message in zip(itertools.count(1, 2), messages):
        body = struct.pack("!xI", len(message)) + message
        head = frame(HEADERS, END_HEADERS, stream, headers)
        yield greeting + head + frame(DATA, END_STREAM, stream, body)
        greeting, headers = b"", known


def read_response(received: bytes) -> bytes | None:
    """Parse the frames of one response. A failed call ends without a DATA frame."""
    at, answered = 0, False
    while at + FRAME.size <= len(received):
        length, kind, flags, _ = FRAME.unpack_from(received, at)
        at += FRAME.size + length
        ends = kind == HEADERS and flags & END_STREAM and at <= len(received)
        if ends and answered:
            return received[at:]
        if ends or kind in (RESET, GO_AWAY):
            raise load.RequestFailed(repr(received))
        answered = answered or kind == DATA
    return None


def url(port: int) -> str:
    return f"http://127.0.0.1:{port}"


class Etcd:
    """A three-member etcd cluster (a :class:`~tests.benchmark.work.System`).

    Members are identified by their client ports.
    """

    name = "etcd"
    workloads = ("add",)

    def __init__(self, folder: Path, sizes: Sizes) -> None:
        self._folder, self._sizes = folder, sizes
        ports = free_ports(6)
        self._peers = dict(zip(ports[:3], map(url, ports[3:]), strict=True))
        self._processes: dict[int, subprocess.Popen[bytes]] = {}
        (folder / "filled").mkdir()
        with self._fresh() as leader:
            self._fill(leader)
        copy(folder / "data", folder / "filled")

    def describe(self) -> str:
        version = subprocess.check_output(["etcd", "--version"], text=True).split()[2]
        return f"{version}; synced by two of three members; gRPC at the leader, TCP"

    def measure(self, work: Work, timing: Timing) -> Load:
        with self._fresh() as leader:
            before = self._revision(leader)
            puts = [self._puts() for _ in range(work.clients)]
            clients = load.Clients(
                leader, puts, timing, read=read_response, rate=work.rate
            )
            with closing(clients):
                clients.run(timing.warm_up)
                found = clients.run(timing.seconds)
            in_flight = self._revision(leader) - before - clients.response_count
            assert 0 <= in_flight <= work.clients, "each answer is a put that was done"
        return found

    def fail_over(self, kills: int) -> Iterator[float]:
        """Yield the seconds from each SIGKILL of a leader to an acknowledged put."""
        with self._fresh() as leader:
            for _ in range(kills):
                killed = time.perf_counter()
                self._processes[leader].kill()
                self._wait_for_put(min(self._peers.keys() - {leader}))
                yield time.perf_counter() - killed
                self._processes[leader].wait()
                self._start(leader)
                leader = eventually(self._leader, "etcd has a leader")

    def _wait_for_put(self, member: int) -> None:
        eventually(
            lambda: load.is_acknowledged(
                member, self._puts(), read_response, RETRY_SECONDS
            ),
            "a put is acknowledged",
            pause=0.002,
        )

    def _puts(self) -> Requests:
        users, items, draw = self._sizes.users, self._sizes.items, random.randrange
        keys = (f"user{draw(users)}/i{draw(items)}" for _ in itertools.count())
        return calls("Put", map(put, keys))

    def _fill(self, leader: int) -> None:
        sizes = self._sizes
        keys = [
            f"user{user}/i{(user + 7 * line) % sizes.items}"
            for user in range(sizes.users)
            for line in range(sizes.lines)
        ]
        keys += (f"former{row // 6}/i{row % 6}" for row in range(sizes.rows))
        # TxnRequest.success, RequestOp.request_put
        puts = [field(2, field(2, put(key))) for key in dict.fromkeys(keys)]
        starts = range(0, len(puts), PUTS_AT_ONCE)
        requests = calls(
            "Txn", (b"".join(puts[at : at + PUTS_AT_ONCE]) for at in starts)
        )
        with closing(load.Connection(leader, requests, read_response)) as connection:
            for _ in starts:
                connection.call()
        for member in self._peers:
            found = self._etcdctl([member], "get", "", "--prefix", "--limit=1")
            assert found.get("count", 0) == len(puts), found

    @contextmanager
    def _fresh(self) -> Iterator[int]:
        """Run etcd on a copy of the filled files, and yield the leader's port."""
        copy(self._folder / "filled", self._folder / "data")
        try:
            for member in self._peers:
                self._start(member)
            leader = eventually(self._leader, "etcd has a leader")
            processes.wait_until_calm([each.pid for each in self._processes.values()])
            yield leader
        finally:
            for process in self._processes.values():
                process.kill()
                process.wait()

    def _start(self, member: int) -> None:
        members = ",".join(f"{name}={peer}" for name, peer in self._peers.items())
        command = [
            "etcd",
            f"--name={member}",
            f"--data-dir={self._folder}/data/{member}",
            f"--listen-peer-urls={self._peers[member]}",
            f"--initial-advertise-peer-urls={self._peers[member]}",
            f"--listen-client-urls={url(member)}",
            f"--advertise-client-urls={url(member)}",
            f"--initial-cluster={members}",
        ]
        with (self._folder / f"{member}.log").open("w") as log:
            self._processes[member] = subprocess.Popen(command, stdout=log, stderr=log)

    def _leader(self) -> int | None:
        """Return the leader's port, or None until all members respond."""
        for each in self._etcdctl(self._peers, "endpoint", "status") or ():
            if each["Status"].get("leader") == each["Status"]["header"]["member_id"]:
                return int(each["Endpoint"].rpartition(":")[2])
        return None

    def _revision(self, member: int) -> int:
        return int(self._etcdctl([member], "get", "nothing")["header"]["revision"])

    def _etcdctl(self, members: Iterable[int], *words: str) -> Any:
        """Run ``etcdctl`` and return its JSON output, or None if it fails."""
        endpoints = ",".join(map(url, members))
        done = subprocess.run(
            ["etcdctl", f"--endpoints={endpoints}", "--write-out=json", *words],
            env={"PATH": os.environ["PATH"], "ETCDCTL_API": "3"},
            capture_output=True,
        )
        return None if done.returncode else json.loads(done.stdout)
