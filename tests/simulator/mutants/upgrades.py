"""Mutants of rolling upgrades. Most runs start with the previous release."""

from functools import partial
from typing import Any

from cartnet.base import versions
from cartnet.replication.objects.tables import Tables
from cartnet.replication.replica import snapshots
from cartnet.replication.replica.older_clients import OlderClients
from cartnet.replication.replica.version_upgrade import VersionUpgrader
from cartnet.replication.storage import apply, digest, schema
from cartnet.replication.storage.storage import Storage
from cartnet.shop.assembly.machines import ShardMachine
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


class GiftBeginCheckout(BeginCheckout, frozen=True, tag="begin_checkout"):
    """A command with a field that the previous release does not know."""

    is_gift: bool = False


@mutant("M85", "a command includes new fields before the group is upgraded")
def _(replace: Replace) -> None:
    def apply(self: Any, tables: Any, index: int, payload: Any) -> Any:
        # This release accepts the field, so only the previous one can fail.
        known = bytes(payload).replace(b',"is_gift":true', b"")
        return original(self, tables, index, known)

    original = replace(ShardMachine, "apply", apply)
    replace(handlers, "BeginCheckout", partial(GiftBeginCheckout, is_gift=True))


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


@mutant("M582", "a group serves before it is raised to a served format")
def _(replace: Replace) -> None:
    for name in ("has_served_format", "has_served_minimum"):
        replace(VersionUpgrader, name, property(lambda self: True))
