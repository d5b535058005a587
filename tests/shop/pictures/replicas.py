"""Picture replicas with real folders, whose calls go through the real encoding."""

from collections import Counter
from pathlib import Path
from types import SimpleNamespace
from typing import Any, cast

import msgspec
from twisted.internet.defer import Deferred
from twisted.internet.task import Clock
from twisted.logger import Logger, formatEvent

from cartnet.base.errors import ApiError
from cartnet.replication.cluster.membership_view import MembershipView
from cartnet.replication.cluster.topology import Topology, group_of_addresses
from cartnet.shop.assembly.definitions import CALLS, decode_arguments
from cartnet.shop.pictures.cache import DiskCache
from cartnet.shop.pictures.folder import PictureFolder
from cartnet.shop.pictures.legacy_folder import LegacyFolder
from cartnet.shop.pictures.library import PictureLibrary
from cartnet.shop.pictures.replica import PICTURE_REPAIR_SECONDS, PictureReplica
from cartnet.shop.pictures.replicated_store import ReplicatedStore
from tests.shop.memory import counting_bytes, memory_seams


class PictureGroup:
    """Three replicas, and a console's library in front of them.

    :ivar faults: by member: an error code to fail with, or ``hung``.
    :ivar calls: the number of calls made, by name.
    """

    def __init__(self, path: Path) -> None:
        self.clock = Clock()
        self.faults: dict[str, Any] = {}
        self.calls: Counter[str] = Counter()
        self.log: list[str] = []
        environment = memory_seams(self.clock, counting_bytes())
        logger = Logger(observer=cast("Any", lambda e: self.log.append(formatEvent(e))))
        addresses = tuple(f"127.0.0.1:{port}" for port in (1, 2, 3))
        group = group_of_addresses("it", "inventory", addresses)
        membership = self.membership = MembershipView(Topology("test", (group,)))
        self.store = ReplicatedStore(cast("Any", self), membership, environment)
        self.folders = {name: PictureFolder(path / name) for name in group.names}
        self.replicas = {
            name: PictureReplica(name, folder, self.store, environment, logger)
            for name, folder in self.folders.items()
        }
        self.legacy = LegacyFolder(path / "pictures")
        cache = DiskCache(path / "cache", 10**7)
        self.library = PictureLibrary(
            self.store, cache, self.legacy, environment, logger
        )

    async def call_member(
        self, name: str, call: str, args: dict[str, Any], *, timeout: float
    ) -> bytes:
        self.calls[call] += 1
        if self.faults.get(name) == "hung":
            await Deferred()
        if name in self.faults:
            raise ApiError(self.faults[name], f"{name} is failing")
        raw = msgspec.Raw(msgspec.json.encode(args))
        context = SimpleNamespace(args=decode_arguments(call, raw, trusted=True))
        handlers: dict[Any, Any] = {}
        dispatcher = SimpleNamespace(serve=handlers.__setitem__, listeners=[])
        self.replicas[name].serve(cast("Any", dispatcher))
        handler = handlers[CALLS[call]]
        return msgspec.json.encode(await handler(cast("Any", context)))

    def stop(self) -> None:
        """Stand in for the client's method."""

    def start(self) -> None:
        self.library.start()
        for replica in self.replicas.values():
            replica.start()

    def run(self, rounds: int = 3) -> None:
        """Let the background tasks run for some rounds of repair."""
        self.clock.pump([PICTURE_REPAIR_SECONDS / 20] * 20 * rounds)

    def write_legacy(self, name: str, data: bytes) -> None:
        """Put a picture into the folder of an earlier release."""
        self.legacy.path.mkdir(parents=True, exist_ok=True)
        (self.legacy.path / name).write_bytes(data)

    def holders(self, name: str) -> list[str]:
        """Return the replicas that have an intact copy."""
        return [each for each, folder in self.folders.items() if folder.read(name)]
