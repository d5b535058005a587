"""Reads and saves the shop's settings in the inventory's state machine."""

from functools import lru_cache

import msgspec
from msgspec.structs import replace

from cartnet.base import timezones
from cartnet.replication.objects import group
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines import old_rules, owner_notices
from cartnet.shop.machines.stored_rejections import stored_rejection
from cartnet.shop.settings.commands import SaveSettings
from cartnet.shop.settings.model import Settings
from cartnet.shop.settings.tables import SettingsRow


def saved(tables: Tables) -> Settings | None:
    """Return the saved settings, or None while the configuration file applies."""
    format_version = group.version(tables)
    if not old_rules.SAVED_SETTINGS.is_available(format_version):
        return None
    row = tables.get(SettingsRow, 1)
    return _decode(row, format_version) if row and row.version else None


def awaits_opening(tables: Tables) -> bool:
    """Return whether the shop has not been open since it started closed."""
    row = tables.get(SettingsRow, 1)
    return bool(row and row.awaits_opening)


def needs_payment_choice(tables: Tables) -> bool:
    """Return whether the shop is closed, and opens only after a choice of payment."""
    row = tables.get(SettingsRow, 1)
    return bool(row and (row.awaits_opening or row.lost_payment))


def start_closed(tables: Tables) -> None:
    """Close the shop until its first opening, unless it already exists."""
    if group.group_id(tables) is None:
        tables.put(SettingsRow(1, 0, '{"closed":true}', awaits_opening=1))


def shipping_method_ids(tables: Tables) -> set[str]:
    settings = saved(tables)
    return {each.id for each in settings.shipping_methods} if settings else set()


def sale_notice_days(tables: Tables) -> int:
    """Return how many days ahead a sale becomes public."""
    settings = saved(tables)
    return (settings.sale_notice_days or 0) if settings else 0


@lru_cache(maxsize=1)
def _decode(row: SettingsRow, format_version: int) -> Settings:
    settings = msgspec.json.decode(row.settings, type=Settings)
    if old_rules.STANDARD_TIME_ZONES.is_available(format_version):
        # Release 0.6.0 also saved time zones that browsers do not know.
        settings = replace(
            settings, timezone=timezones.standard_name(settings.timezone)
        )
    if row.withdrawal_holds and old_rules.WITHDRAWAL_HOLDS.is_available(format_version):
        settings = replace(settings, withdrawal_holds=True)
    return replace(
        settings, version=row.version, awaits_opening=bool(row.awaits_opening)
    )


def save(tables: Tables, now: int, command: SaveSettings) -> CommandRejected | None:
    """Save the settings, or return the reason for rejecting the command."""
    row = tables.get(SettingsRow, 1)
    version = 0 if row is None else row.version
    if command.expected_version != version:
        return version_conflict(version)
    settings = msgspec.json.decode(command.settings, type=Settings)
    has_lost_payment = command.ends_payment or bool(row and row.lost_payment)
    row = SettingsRow(
        1,
        version + 1,
        command.settings,
        awaits_opening=int(settings.closed and awaits_opening(tables)),
        lost_payment=int(settings.closed and has_lost_payment),
    )
    if old_rules.WITHDRAWAL_HOLDS.is_available(group.version(tables)):
        row = replace(row, withdrawal_holds=int(settings.withdrawal_holds))
    tables.put(row)
    if command.payment_changes:
        details = {"by": command.by}
        for each in command.payment_changes:
            details |= {f"old {each.name}": each.old, f"new {each.name}": each.new}
        owner_notices.queue(tables, now, "payment_details", str(version + 1), details)
    return None


def version_conflict(version: int) -> CommandRejected:
    """Return the rejection for a save that was based on outdated settings.

    :param version: The current version of the settings.
    """
    return stored_rejection(
        "conflict",
        "The settings have changed since you read them; nothing was saved.",
        {"version": version},
    )
