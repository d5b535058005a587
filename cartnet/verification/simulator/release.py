"""Loads an older release of cartnet into the same process as this one.

A cluster is upgraded one process at a time, so two releases serve together for a while.
The older release is imported under a separate package name, and its own ``import
cartnet`` statements are redirected to that package. It runs in the same simulated
environment as this release.
"""

from __future__ import annotations

import builtins
import sqlite3
import sys
from collections.abc import Mapping, Sequence
from functools import cache
from importlib import import_module
from importlib.abc import MetaPathFinder
from importlib.machinery import ModuleSpec, SourceFileLoader
from importlib.util import spec_from_file_location
from itertools import count
from pathlib import Path
from types import ModuleType
from typing import TYPE_CHECKING, Any, Final

from typing_extensions import override

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.replication.raft import messages
from cartnet.replication.replica.scrubber import is_disk_error
from cartnet.replication.rpc.raft_messages import encode_message
from cartnet.replication.storage.owner import StartError
from cartnet.replication.storage.syncs import SyncFailed

if TYPE_CHECKING:
    from twisted.python.failure import Failure

    from cartnet.base.environment import Environment
    from cartnet.base.logs.files import Logs
    from cartnet.replication.client.group import GroupClient
    from cartnet.replication.raft.messages import PeerMessage
    from cartnet.replication.replica.replica import Replica
    from cartnet.shop.accounts.passwords import Hasher

OURS: Final = "cartnet"

_NUMBERS: Final = count()

CAUGHT: Final = (("errors", ApiError), ("storage.owner", StartError))
"""Exceptions that both releases raise, each with its module in the older release. The
older class is made a subclass of ours, so that our ``except`` clauses catch it.
"""


class Release:
    """An older release, from which a simulated cluster builds replicas and clients.

    :ivar newest_version: the newest format version that the release supports.
    """

    def __init__(self, folder: Path) -> None:
        """:param folder: the parent directory of the release's ``cartnet`` package."""
        self._package = f"{OURS}_beside_{next(_NUMBERS)}"
        sys.meta_path.insert(0, _Finder(self._package, folder / OURS))
        for module, ours in CAUGHT:
            # Replace the class before another module of the release imports it.
            name, place = ours.__name__, self.module(module)
            setattr(place, name, type(name, (getattr(place, name), ours), {}))
        self.newest_version: int = versions.FIRST
        if (folder / OURS / "versions.py").exists():  # Release 0.1.0 has none.
            self.newest_version = self.module("versions").NEWEST

    def module(self, name: str) -> Any:
        """Import one of the release's modules, such as ``wire.hello``."""
        return import_module(f"{self._package}.{name}")

    def sync_error(self) -> Exception:
        """Return the exception that reports a failed sync to this release."""
        if self.newest_version == versions.FIRST:
            return sqlite3.OperationalError("disk I/O error")
        bases = (self.module("storage.syncs").SyncFailed, SyncFailed)
        error: Exception = type("SyncFailed", bases, {})("disk I/O error")
        return error

    def replica(
        self,
        name: str,
        configuration: str,
        environment: Environment,
        logs: Logs,
        hasher: Hasher,
    ) -> Replica:
        """Build a replica of this release."""
        configured = self._configured(configuration)
        plan = self.module("topology.placement").Plan(
            configured, configured.topology.names
        )
        roles = self.module("roles")
        replica: Replica = roles.Replicas(plan, environment, logs, hasher).make(name)
        take, decode = (
            replica.on_peer_message,
            self.module("wire.messages").decode_message,
        )

        def heard(sender: str, message: PeerMessage) -> None:
            if type(message).__module__ == messages.__name__:
                # Replayed messages are instances of our classes, so convert them.
                message = decode(encode_message(message))
            take(sender, message)

        def failed(reason: Failure) -> Failure:
            # Replicas of later releases set these attributes themselves.
            replica.must_quarantine = replica.restart_at_once
            replica.restart_later = is_disk_error(reason)
            return reason

        replica.on_peer_message = heard  # type: ignore[method-assign]
        if self.newest_version == versions.FIRST:
            replica.must_quarantine = replica.restart_later = False
            replica.failed.addErrback(failed)
        return replica

    def clients(
        self, configuration: str, environment: Environment, host: str
    ) -> dict[str, GroupClient]:
        """Build this release's client for each group."""
        made: dict[str, GroupClient] = self.module("roles").group_clients(
            self._configured(configuration), environment, host
        )
        return made

    def _configured(self, configuration: str) -> Any:
        return self.module("topology.configuration").parse(configuration, "simulated")


@cache
def load(folder: Path) -> Release:
    """Load a release, at most once per process."""
    return Release(folder)


class _Finder(MetaPathFinder):
    """Finds a release's modules under a different package name."""

    def __init__(self, package: str, folder: Path) -> None:
        self._package = package
        self._folder = folder
        self._builtins = {**vars(builtins), "__import__": self._import}

    @override
    def find_spec(
        self,
        fullname: str,
        path: Sequence[str] | None,
        target: ModuleType | None = None,
    ) -> ModuleSpec | None:
        package, *names = fullname.split(".")
        if package != self._package:
            return None
        place = self._folder.joinpath(*names)
        file = place / "__init__.py" if place.is_dir() else place.with_suffix(".py")
        if not file.exists():
            return None
        loader = _Loader(fullname, str(file), self._builtins)
        return spec_from_file_location(fullname, file, loader=loader)

    def _import(
        self,
        name: str,
        namespace: Mapping[str, object] | None = None,
        local: Mapping[str, object] | None = None,
        names: Sequence[str] = (),
        level: int = 0,
    ) -> ModuleType:
        """Implement ``import`` so that ``cartnet`` refers to the older release."""
        package, dot, rest = name.partition(".")
        if package == OURS:
            name = self._package + dot + rest
        return __import__(name, namespace, local, names, level)


class _Loader(SourceFileLoader):
    """Executes a module with a custom set of builtins."""

    def __init__(self, name: str, path: str, known: dict[str, Any]) -> None:
        super().__init__(name, path)
        self._known = known

    @override
    def exec_module(self, module: ModuleType) -> None:
        module.__dict__["__builtins__"] = self._known
        super().exec_module(module)
