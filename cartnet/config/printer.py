"""Prints the effective configuration as an equivalent ini file."""

from __future__ import annotations

import re
from typing import Final

from cartnet.config.configuration import Configuration
from cartnet.config.notifications import PREFIX
from cartnet.config.sections import SECRET_PLACEHOLDER
from cartnet.config.shop import format_rate_limits, format_tax_rate

_PASSWORD: Final = re.compile(r"(?<=//)([^:]*:).*(?=@)|([?&]\w*password=)[^&]*")
_TOKEN_AS_USER: Final = re.compile(r"(?<=://)[^/?#:]+(?=@)")


def to_ini(configuration: Configuration) -> str:
    """Format every setting, including defaults. Secrets appear as ``(set)``."""
    timing, tls = configuration.timing, configuration.tls
    certificate, key, authority = configuration.tls_files
    sections: dict[str, dict[str, str | None]] = {
        "cluster": {
            "name": configuration.topology.cluster,
            "data": str(configuration.data),
            "logs": str(configuration.logs),
            "prefer": configuration.prefer,
            "secret": SECRET_PLACEHOLDER if configuration.secret else None,
            "other_secret": SECRET_PLACEHOLDER if configuration.other_secret else None,
            "engine": _without_password(configuration.engine),
            "tls": tls.mode if tls else "off",
            "tls_certificate": certificate,
            "tls_key": key,
            "tls_authority": authority,
            "listen": str(configuration.listen) if configuration.listen else None,
        },
        "timing": {
            "heartbeat": _number(timing.heartbeat),
            "election_timeout": _number(timing.election_timeout),
            "request_timeout": _number(timing.request_timeout),
            "log_kept": str(timing.log_kept),
        },
    }
    for group in configuration.topology.groups:
        # With PostgreSQL, only the balancers have replicas.
        sections[group.section] = {"replicas": group.replicas_setting or None}
    sections["console"] = {
        "listen": configuration.console_listen or "none",
        "metrics_token": SECRET_PLACEHOLDER if configuration.metrics_token else None,
        "proxies": " ".join(configuration.proxies) or None,
        "pictures": str(configuration.pictures) if configuration.pictures else None,
    }
    sections["admin"] = {
        "listen": configuration.admin_listen or "none",
        "password": SECRET_PLACEHOLDER if configuration.admin_password else None,
        "chaos": "yes" if configuration.chaos else "no",
    }
    sections["operator"] = {
        "password": SECRET_PLACEHOLDER if configuration.operator_password else None,
    }
    shop, terms = configuration.shop, configuration.shop.terms
    minutes = terms.payment_seconds // 60
    sections["shop"] = {
        "name": shop.name,
        "url": shop.url,
        "currency": shop.currency,
        "decimals": _whole(shop.decimals),
        "timezone": shop.timezone,
        "address": _lines(shop.address),
        "pages": _lines("\n".join(f"{name} {url}" for name, url in shop.pages)),
        "accept": shop.accept,
        "guests": "yes" if shop.guests else "no",
        "ask": " ".join(shop.ask) or None,
        "payment": "outside" if minutes else "none",
        "payment_minutes": str(minutes) if minutes else None,
        "unpaid_pieces": _whole(shop.unpaid_pieces),
        "payment_url": shop.payment_url,
        "payment_text": shop.payment_text,
        "shipping": _whole(terms.shipping),
        "shipping_free_from": _whole(terms.shipping_free_from),
        "tax": None if terms.tax is None else format_tax_rate(terms.tax),
        "idle_minutes": _whole(shop.idle_minutes),
        "address_limit": format_rate_limits(shop.address_limit),
        "account_limit": format_rate_limits(shop.account_limit),
    }
    for webhook in configuration.webhooks:
        sections[f"{PREFIX}{webhook.name}"] = {
            "url": _without_password(
                _TOKEN_AS_USER.sub(SECRET_PLACEHOLDER, webhook.url, count=1)
            ),
            "secret": SECRET_PLACEHOLDER,
        }
    if (backups := configuration.backups) is not None:
        sections["backup"] = {
            "folder": str(backups.folder),
            "hours": str(backups.hours),
            "keep": str(backups.keep),
        }
    if (mail := configuration.mail) is not None:
        sections["mail"] = {
            "server": mail.server,
            "port": str(mail.port),
            "tls": mail.tls,
            "user": mail.user,
            "password": SECRET_PLACEHOLDER if mail.password else None,
            "from": mail.sender,
            "owner": mail.owner,
        }
    return "\n".join(_section(name, values) for name, values in sections.items())


def _whole(number: int | None) -> str | None:
    return None if number is None else str(number)


def _without_password(engine: str | None) -> str | None:
    """Mask the password in a URL."""
    return engine and _PASSWORD.sub(rf"\1\2{SECRET_PLACEHOLDER}", engine)


def _number(seconds: float) -> str:
    """Format seconds without an exponent, which the parser would reject."""
    return f"{seconds:.9f}".rstrip("0").rstrip(".")


def _section(name: str, values: dict[str, str | None]) -> str:
    """Format one section, omitting keys whose value is None."""
    lines = [f"{key} = {value}\n" for key, value in values.items() if value is not None]
    return f"[{name}]\n{''.join(lines)}"


def _lines(text: str | None) -> str | None:
    """Indent the continuation lines of a multi-line value."""
    return text.replace("\n", "\n    ") if text else None
