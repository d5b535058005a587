"""The inventory group's record of the problems that the owner is told about."""

from cartnet.replication.objects import group
from cartnet.replication.objects.tables import Tables
from cartnet.shop.notifications.commands import (
    RecordReachedUrl,
    ReplaceAlerts,
    SaveAlarm,
)
from cartnet.shop.notifications.tables import AlarmRow, AlertRow, ReachedUrlRow


def all_alerts(tables: Tables) -> list[AlertRow]:
    return tables.select(AlertRow, "TRUE ORDER BY kind, subject")


def replace_alerts(
    tables: Tables, index: int, now: int, command: ReplaceAlerts
) -> None:
    kept = {(alert.kind, alert.subject) for alert in command.alerts}
    for alert in all_alerts(tables):
        if (alert.kind, alert.subject) not in kept:
            tables.remove(alert)
    for alert in command.alerts:
        tables.put(alert)


def was_reached(tables: Tables, url: str) -> bool:
    return tables.get(ReachedUrlRow, url) is not None


def record_reached_url(
    tables: Tables, index: int, now: int, command: RecordReachedUrl
) -> None:
    if not was_reached(tables, command.url):
        tables.put(ReachedUrlRow(command.url, now))


def alarm_state(tables: Tables, name: str) -> tuple[str | None, str]:
    """Return the shop's id, and the JSON object that this shop stored for an alarm."""
    shop, row = group.group_id(tables), tables.get(AlarmRow, name)
    return shop, row.state if row and row.shop == shop else "{}"


def save_alarm(tables: Tables, index: int, now: int, command: SaveAlarm) -> None:
    tables.put(AlarmRow(command.name, command.shop, command.state))
