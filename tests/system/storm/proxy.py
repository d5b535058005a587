"""A faulty network implemented as a TCP proxy that knows message boundaries.

Each process connects through its own proxy host (``127.77.0.N``), where the proxy
listens on every replica's port. That tells the proxy the sender and the receiver.

The proxy keeps TCP's guarantee that bytes arrive once and in order, or the connection
closes, with two exceptions. It damages some messages in ways that are always
detectable. It also duplicates, delays and reorders whole Raft messages, which Raft has
to tolerate.
"""

import asyncio
import sys
import threading
from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Mapping, Sequence
from pathlib import Path
from random import Random
from typing import Any, Final

from tests.system.clusters import free_ports
from tests.system.storm import proxy_launcher
from tests.system.storm.network import (
    CLIENTS,
    OUTSIDE,
    Direction,
    LinkFault,
    UndetectedDamage,
)
from tests.system.storm.pipe import Pipe, PipeEnd

LAST_SECONDS: Final = 0.05

SOON_SECONDS: Final = 1.0
"""A connection that closes within this time after a damaged message is not reported."""


class FaultProxy:
    """The proxy, which runs in its own thread.

    :ivar counts: the number of forwarded connections, and of messages with each fault.
    :param addresses: the replicas' real addresses, by name.
    :param folder: the cluster's folder.
    """

    kinds: Sequence[str] = (
        *("cut off", "deaf", "mute", "parted", "one way"),
        *("slow", "lossy", "garbled", "reset"),
        *("doubled", "overtaken", "replayed"),
    )
    outside: Sequence[str] = OUTSIDE

    def __init__(
        self, addresses: Mapping[str, str], folder: Path, random: Random
    ) -> None:
        self.counts: Counter[str] = Counter()
        self._damaged: dict[Pipe, tuple[float, str, str]] = {}
        """The connections still open after a damaged message, with its time, receiver
        and description.
        """
        self._undetected: list[UndetectedDamage] = []
        self.random = random
        dialers = [*addresses, *OUTSIDE]
        self._hosts = {name: f"127.77.0.{n}" for n, name in enumerate(dialers, 1)}
        self._addresses = addresses
        self._folder = folder
        self._ports = {n: int(a.rpartition(":")[2]) for n, a in addresses.items()}
        self._admin_ports = dict(
            zip(addresses, free_ports(len(addresses)), strict=True)
        )
        self._faults: defaultdict[Direction, list[LinkFault]] = defaultdict(list)
        self._pipes: set[Pipe] = set()
        self._servers: list[asyncio.Server] = []
        self._is_over = False
        self._dialling: set[asyncio.Task[None]] = set()
        self.loop = asyncio.new_event_loop()
        self._thread = threading.Thread(target=self.loop.run_forever, name="proxy")

    def start(self) -> None:
        self._thread.start()
        self._run_in_loop(self._listen())

    def stop(self) -> None:
        async def end() -> None:
            self._is_over = True
            # A connection that is being accepted still needs its server.
            await asyncio.sleep(LAST_SECONDS)
            for server in self._servers:
                server.close()
            for pipe in list(self._pipes):
                pipe.reset()
            await asyncio.gather(*self._dialling, return_exceptions=True)
            # Let the event loop deliver the close callbacks.
            await asyncio.sleep(LAST_SECONDS)

        self._run_in_loop(end())
        self.loop.call_soon_threadsafe(self.loop.stop)
        self._thread.join()
        self.loop.close()

    def wrapper(self, dialer: str) -> list[str]:
        """Return the command prefix that routes a process through the proxy."""
        return [sys.executable, proxy_launcher.__file__, self._hosts[dialer]]

    def entrances(self, names: Iterable[str]) -> dict[str, str]:
        """Return the replicas' names, by the address that clients connect to."""
        return {f"{self._hosts[CLIENTS]}:{self._ports[name]}": name for name in names}

    def admin(self, name: str) -> tuple[str, int]:
        """Return a replica's admin endpoint and port, which are not proxied."""
        port = self._admin_ports[name]
        return f"tcp:{port}:interface=127.0.0.1", port

    def files(self, name: str) -> Path:
        """Return the data folder, which all replicas share."""
        return self._folder / "db"

    # --- Faults ---

    def begin(self, directions: Iterable[Direction], fault: LinkFault) -> None:
        async def begin() -> None:
            for direction in directions:
                self._faults[direction].append(fault)

        self._run_in_loop(begin())

    def end(
        self, directions: Iterable[Direction], fault: LinkFault, *, resets: bool
    ) -> None:
        """End a fault. Deliver its held messages, or drop them if ``resets``."""

        async def end() -> None:
            ended = set(directions)
            for direction in ended:
                self._faults[direction].remove(fault)
            for pipe in list(self._pipes):
                if ended & set(pipe.directions) and not pipe.spared:
                    if resets:
                        pipe.reset()
                    else:
                        pipe.pump()

        self._run_in_loop(end())

    def clear(self) -> None:
        """End all faults."""

        async def clear() -> None:
            self._faults.clear()
            for pipe in list(self._pipes):
                pipe.pump()

        self._run_in_loop(clear())

    def active_faults(self, direction: Direction) -> Sequence[LinkFault]:
        """Return the active faults of a direction."""
        return self._faults[direction]

    def undetected_damage(self) -> list[UndetectedDamage]:
        """Return the damaged messages whose connections stayed open."""

        async def collect() -> list[UndetectedDamage]:
            now = self.loop.time()
            still_open = [
                UndetectedDamage(what, receiver, since, now)
                for since, receiver, what in self._damaged.values()
                if now - since > SOON_SECONDS
            ]
            return [*self._undetected, *still_open]

        found: list[UndetectedDamage] = self._run_in_loop(collect())
        return found

    # --- Connections ---

    def _run_in_loop(self, what: Any) -> Any:
        return asyncio.run_coroutine_threadsafe(what, self.loop).result()

    async def _listen(self) -> None:
        for dialer, host in self._hosts.items():
            for name, port in self._ports.items():
                # A leader also connects to its own port.
                accept = self._acceptor(dialer, name)
                server = await self.loop.create_server(accept, host, port)
                self._servers.append(server)

    def _acceptor(self, dialer: str, name: str) -> Callable[[], PipeEnd]:
        def accept() -> PipeEnd:
            pipe = Pipe(self, dialer, name)
            if self._is_over:
                pipe.reset()
                return pipe.ends[0]
            self._pipes.add(pipe)
            dialling = self.loop.create_task(self._connect_upstream(pipe, name))
            self._dialling.add(dialling)
            dialling.add_done_callback(self._dialling.discard)
            return pipe.ends[0]

        return accept

    async def _connect_upstream(self, pipe: Pipe, name: str) -> None:
        host, _, port = self._addresses[name].rpartition(":")
        try:
            await self.loop.create_connection(lambda: pipe.ends[1], host, int(port))
        except OSError:
            pipe.reset()
        else:
            self.counts["connections"] += 1
            pipe.pump()

    def on_closed(self, pipe: Pipe) -> None:
        self._pipes.discard(pipe)
        self.on_closing(pipe)

    def on_damage(self, pipe: Pipe, receiver: str, what: str) -> None:
        """Record that a damaged message was delivered on a connection."""
        self._damaged.setdefault(pipe, (self.loop.time(), receiver, what))

    def on_closing(self, pipe: Pipe) -> None:
        """Record that one side has closed a connection."""
        if pipe in self._damaged:
            since, receiver, what = self._damaged.pop(pipe)
            now = self.loop.time()
            if now - since > SOON_SECONDS:
                self._undetected.append(UndetectedDamage(what, receiver, since, now))
