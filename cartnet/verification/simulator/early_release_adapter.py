"""Adapts the names in releases 0.1.0 to 0.5.0 to the names in the current code.

These releases have another layout and other names than later ones. This is the only
module that knows their module, class and attribute names. If you rename something that
the simulator uses on a replica, add it to :data:`ATTRIBUTES`.
"""

from __future__ import annotations

import sqlite3
from dataclasses import fields
from types import SimpleNamespace
from typing import TYPE_CHECKING, Any, Final

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.replication.replica.scrubber import is_disk_error
from cartnet.replication.storage.owner import StartError
from cartnet.replication.storage.syncs import SyncFailed
from cartnet.verification.simulator.release_adapter import (
    Importer,
    accept_current_messages,
    share_exception,
)

if TYPE_CHECKING:
    from twisted.python.failure import Failure

    from cartnet.base.environment import Environment
    from cartnet.base.logs.loggers import Logs
    from cartnet.config.shop import ShopConfig
    from cartnet.replication.client.group import GroupClient
    from cartnet.replication.replica.replica import Replica
    from cartnet.shop.accounts.passwords import Hasher

ATTRIBUTES: Final = {
    ("replica.replica", "Replica"): {
        "is_leader": "leads",
        "must_quarantine": "file_is_lost",
        "on_failure": "failed_by",
        "on_peer_message": "peer_message",
        "restart_at_once": "begins_anew",
        "restart_later": "tries_again",
    },
    ("replica.gate", "Gate"): {"is_closed": "shut"},
    ("consensus.raft", "Raft"): {"configurations": "rosters", "is_leader": "leads"},
}
"""For each old module and class, the current attribute names and their old names."""

EXCEPTIONS: Final = {
    ("errors", "Refused"): ApiError,
    ("storage.owner", "StartError"): StartError,
}
"""The old releases' exception classes, each with its equivalent in the current code."""


class EarlyReleaseAdapter:
    """Builds an old release's replicas and clients, with the current interfaces.

    :ivar newest_version: the newest format version that the release supports.
    """

    def __init__(self, module: Importer) -> None:
        self._module = module
        for (path, name), current in EXCEPTIONS.items():
            share_exception(module(path), name, current)
        for (path, name), aliases in ATTRIBUTES.items():
            for current_name, old_name in aliases.items():
                setattr(getattr(module(path), name), current_name, _alias(old_name))
        try:
            self.newest_version: int = module("versions").NEWEST
        except ModuleNotFoundError:  # Release 0.1.0 has no such module.
            self.newest_version = versions.FIRST
            # Its replicas do not state their format version, which the simulator reads.
            module("replica.replica").Replica.version = versions.FIRST

    def replica(
        self,
        name: str,
        configuration: str,
        shop: ShopConfig,
        environment: Environment,
        logs: Logs,
        hasher: Hasher,
    ) -> Replica:
        """Build a replica from the text of a configuration file, ignoring ``shop``."""
        parsed = self._parse(configuration)
        plan = self._module("topology.placement").Plan(parsed, parsed.topology.names)
        factory = self._module("roles").Replicas(
            plan,
            self._seams(environment),
            SimpleNamespace(replica_logger=logs.replica_logger),
            SimpleNamespace(dummy=hasher.dummy, hash=hasher.hash, verify=hasher.verify),
        )
        replica: Replica = factory.make(name)
        accept_current_messages(replica, self._module("wire.messages").decode_message)
        if self.newest_version == versions.FIRST:
            _classify_failures(replica)
        return replica

    def clients(
        self, configuration: str, environment: Environment, host: str
    ) -> dict[str, GroupClient]:
        """Build a client for each group, from the text of a configuration file."""
        clients: dict[str, GroupClient] = self._module("roles").group_clients(
            self._parse(configuration), self._seams(environment), host
        )
        return clients

    def sync_error(self) -> Exception:
        """Return the exception by which the old release recognises a failed fsync."""
        if self.newest_version == versions.FIRST:
            return sqlite3.OperationalError("disk I/O error")
        bases = (self._module("storage.syncs").SyncFailed, SyncFailed)
        error: Exception = type("SyncFailed", bases, {})("disk I/O error")
        return error

    def _parse(self, configuration: str) -> Any:
        return self._module("topology.configuration").parse(configuration, "simulated")

    def _seams(self, environment: Environment) -> Any:
        """Convert an ``Environment`` to ``Seams``, its equivalent in old releases."""
        disk = environment.disk
        values = {
            "clock": environment.clock,
            "uptime": environment.uptime,
            "wall": environment.wall,
            "crowded": environment.is_low_on_descriptors,
            "random": environment.random,
            "token_bytes": environment.token_bytes,
            "network": environment.network,
            "disk": SimpleNamespace(
                open=disk.open,
                mark=disk.write_join_marker,
                marked=disk.read_join_marker,
                rest=disk.yield_to_threads,
            ),
            "in_thread": environment.in_thread,
            "edge": None,  # The simulator does not use TLS.
        }
        seams = self._module("seams").Seams
        # Release 0.1.0 has only some of these fields.
        return seams(**{each.name: values[each.name] for each in fields(seams)})


def _alias(name: str) -> property:
    """Return a property that reads and writes the attribute ``name``."""
    return property(
        lambda self: getattr(self, name), lambda self, value: setattr(self, name, value)
    )


def _classify_failures(replica: Replica) -> None:
    """Set the failure flags that a replica of release 0.1.0 does not set itself."""

    def on_failure(reason: Failure) -> Failure:
        replica.must_quarantine = replica.restart_at_once
        replica.restart_later = is_disk_error(reason)
        return reason

    replica.must_quarantine = replica.restart_later = False
    replica.failed.addErrback(on_failure)
