"""Prints the effective configuration as an equivalent ini file."""

from cartnet.config.configuration import Configuration
from cartnet.config.notifications import PREFIX, Alerts
from cartnet.config.settings import format_fields


def to_ini(configuration: Configuration) -> str:
    """Format every setting, including defaults. Secrets appear as ``(set)``."""
    # With PostgreSQL, only the balancers have replicas.
    groups = [
        _section(group.section, {"replicas": group.replicas_setting or None})
        for group in configuration.topology.groups
    ]
    sections = [
        _settings("cluster", configuration),
        _settings("timing", configuration.timing),
        *groups,
        _settings("console", configuration),
        _settings("admin", configuration),
        _settings("operator", configuration),
        _settings("shop", configuration.shop),
        *(_settings(f"{PREFIX}{each.name}", each) for each in configuration.webhooks),
    ]
    if configuration.fonts:
        sections.append(_settings("invoices", configuration))
    backup: dict[str, str | None] = {}
    for values in filter(None, (configuration.backups, configuration.offsite)):
        backup |= format_fields(values, "backup")
    if backup:
        sections.append(_section("backup", backup))
    if configuration.mail is not None:
        sections.append(_settings("mail", configuration.mail))
    if configuration.alerts != Alerts():
        sections.append(_settings("alerts", configuration.alerts))
    if configuration.stripe is not None:
        sections.append(_settings("stripe", configuration.stripe))
    return "\n".join(sections)


def _settings(name: str, values: object) -> str:
    """Format the settings that a dataclass instance declares for a section."""
    return _section(name, format_fields(values, name))


def _section(name: str, values: dict[str, str | None]) -> str:
    """Format one section, omitting keys whose value is None."""
    lines = [f"{key} = {value}\n" for key, value in values.items() if value is not None]
    return f"[{name}]\n{''.join(lines)}"
