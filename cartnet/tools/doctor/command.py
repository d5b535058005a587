"""Runs the checks of ``cartnet doctor``, and prints findings with secrets masked."""

from __future__ import annotations

import os
import re
import sys
from collections import Counter
from functools import partial
from typing import TYPE_CHECKING, Any, NoReturn
from urllib.parse import unquote

from cartnet.config.sections import SECRET_PLACEHOLDER
from cartnet.ops.output import count
from cartnet.server.command_reactor import run_reactor
from cartnet.tools.doctor import address, bucket, services, shop, storage
from cartnet.tools.doctor.findings import Finding, Level, ok, warning
from cartnet.tools.doctor.runner import Check, run_checks

if TYPE_CHECKING:
    from collections.abc import Iterator

    from cartnet.config.configuration import Configuration


def run(
    configuration: Configuration, mail_to: str | None, *, no_mail: bool
) -> NoReturn:
    """Print the findings, and exit with status 1 if a check failed, or else with 0."""
    secrets, levels = list_secrets(configuration), Counter[Level]()

    def report(finding: Finding) -> None:
        levels[finding.level] += 1
        print(hide_secrets(finding, secrets).line(), flush=True)

    async def main(reactor: Any) -> NoReturn:
        checks = _list_checks(configuration, reactor, mail_to, no_mail=no_mail)
        await run_checks(reactor, checks, report)
        failures, warnings = levels[Level.FAILED], levels[Level.WARNING]
        print(f"{count(failures, 'failure')}, {count(warnings, 'warning')}")
        sys.stdout.flush()
        # Exit at once, because the reactor's shutdown would wait for any name lookup
        # that hangs.
        os._exit(1 if failures else 0)

    run_reactor(main)
    raise AssertionError("the command has exited")


def _list_checks(
    configuration: Configuration, reactor: Any, mail_to: str | None, *, no_mail: bool
) -> list[Check]:
    mail = partial(services.check_mail, configuration, reactor, mail_to, skip=no_mail)
    return [
        Check("config", partial(_check_configuration, configuration)),
        Check("shop", partial(shop.check_shop, configuration), "Look at its log."),
        *storage.folder_checks(configuration),
        Check(
            "database",
            partial(storage.check_database, configuration),
            "Look for long transactions in PostgreSQL, and at its connection pooler.",
        ),
        Check("address", partial(address.check_address, configuration)),
        Check("mail", mail),
        Check("stripe", partial(services.check_stripe, configuration, reactor)),
        Check(
            "bucket",
            partial(bucket.check_bucket, configuration),
            "Check [backup] endpoint, and that a firewall lets this machine reach it.",
        ),
        Check("alerts", partial(services.check_alerts, configuration)),
    ]


def _check_configuration(configuration: Configuration) -> Iterator[Finding]:
    yield ok("config", f"{os.path.abspath(configuration.source)} is valid.")
    for line in configuration.warnings:
        yield warning("config", line.removeprefix(f"{configuration.source}: "))


def list_secrets(configuration: Configuration) -> list[str]:
    """Return the secrets that the checks send to servers, which may quote them."""
    mail, stripe, offsite = (
        configuration.mail,
        configuration.stripe,
        configuration.offsite,
    )
    secrets = [
        mail and mail.password,
        stripe and stripe.secret_key,
        offsite and offsite.access_key,
        offsite and offsite.secret_key,
    ]
    for password in re.findall(
        r"(?<=://)[^:/]*:(.*)@|password=([^&]*)", configuration.engine or ""
    ):
        secrets += [*password, *map(unquote, password)]
    return sorted({each for each in secrets if each}, key=len, reverse=True)


def hide_secrets(finding: Finding, secrets: list[str]) -> Finding:
    """Mask secrets in a failed check's text. Only failures quote a server's reply."""
    if finding.level is not Level.FAILED:
        return finding
    text = finding.text
    for secret in secrets:
        text = re.sub(rf"(?<!\w){re.escape(secret)}(?!\w)", SECRET_PLACEHOLDER, text)
    return finding._replace(text=text)
