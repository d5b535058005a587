"""Mutants of rolling upgrades. Each run starts with an older release."""

from __future__ import annotations

from typing import Any

from cartnet.base import versions
from cartnet.replication.objects.tables import Tables
from cartnet.replication.replica import snapshots
from cartnet.replication.replica.older_clients import OlderClients
from cartnet.replication.replica.version_upgrade import VersionUpgrader
from cartnet.replication.storage import apply, digest, schema
from cartnet.replication.storage.storage import Storage
from cartnet.shop.checkout import handlers
from cartnet.shop.checkout.commands import BeginCheckout
from cartnet.shop.shards.release_gate import ReleaseGate
from tests.simulator.mutants.mutant import Replace, mutant


@mutant("M83", "a new release migrates the tables when it opens its file")
def _(replace: Replace) -> None:
    def recover(self: Any, writer: Any) -> Any:
        recovered = original(self, writer)
        apply.migrate(writer.tables, versions.NEWEST)
        writer.tables.flush()
        digest.save(writer.cursor, writer.tables)
        schema.save_definitions(writer.cursor)
        return recovered

    original = replace(Storage, "_recover", recover)


@mutant("M84", "the columns that an upgrade adds are not written")
def _(replace: Replace) -> None:
    replace(Tables, "_width", lambda self, _, table: len(table.first_columns))


class VerboseBeginCheckout(
    BeginCheckout, frozen=True, omit_defaults=False, tag="begin_checkout"
):
    """A command that also encodes the fields which have their default value."""


@mutant("M85", "a command includes new fields before the group is upgraded")
def _(replace: Replace) -> None:
    replace(handlers, "BeginCheckout", VerboseBeginCheckout)


@mutant("M86", "the older release is accepted after the upgrade")
def _(replace: Replace) -> None:
    replace(VersionUpgrader, "too_old_reason", lambda self, identity: None)


@mutant("M87", "a leader upgrades its group before all members support it")
def _(replace: Replace) -> None:
    replace(VersionUpgrader, "blockers", property(lambda self: {}))


@mutant("M88", "a snapshot omits its format version")
def _(replace: Replace) -> None:
    def part(*args: Any, **kwargs: Any) -> Any:
        return original(*args, **{**kwargs, "version": versions.FIRST})

    original = replace(snapshots, "InstallSnapshot", part)


@mutant("M468", "finishing an upgrade leaves out the shards")
def _(replace: Replace) -> None:
    groups = property(lambda self: [self._balancers, self._inventory])
    replace(ReleaseGate, "_groups", groups)


@mutant("M469", "a replica admits a process that is shut out")
def _(replace: Replace) -> None:
    replace(OlderClients, "admit", lambda self, connection, client: True)
