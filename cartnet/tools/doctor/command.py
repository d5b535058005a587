"""Runs the checks of ``cartnet doctor``, and prints findings with secrets masked."""

import os
import re
import sys
from collections import Counter
from collections.abc import Iterator
from functools import cache, partial
from threading import Lock
from typing import Any, Final, NoReturn
from urllib.parse import unquote

from cartnet.config.configuration import Configuration
from cartnet.config.sections import SECRET_PLACEHOLDER
from cartnet.ops.output import count
from cartnet.ops.rehearsal import NOTICE
from cartnet.replication.storage.owner import StartError
from cartnet.server.command_reactor import run_reactor
from cartnet.tools.doctor import address, bucket, services, shop, storage
from cartnet.tools.doctor.findings import Finding, Level, failed, ok, skipped, warning
from cartnet.tools.doctor.runner import Check, run_checks
from cartnet.tools.doctor.service_user import explain_unreadable
from cartnet.tools.rehearsal import is_rehearsal
from cartnet.web.pages.theme import load_theme

_LOCAL_CHECKS: Final = ("config", "shop", "disk", "data", "database")
"""The checks that contact nothing outside the shop."""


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
        await run_checks(reactor, guard_checks(checks, configuration), report)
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
        Check(
            "shop", partial(shop.check_shop, configuration, reactor), "Look at its log."
        ),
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
            partial(bucket.check_bucket, configuration, reactor),
            "Check [backup] endpoint, and that a firewall lets this machine reach it.",
        ),
        Check("alerts", partial(services.check_alerts, configuration)),
    ]


def guard_checks(checks: list[Check], configuration: Configuration) -> list[Check]:
    """Let the checks of outside services run only if the shop is not a rehearsal."""
    lock, read = Lock(), cache(partial(is_rehearsal, configuration))

    def read_once() -> bool | None:
        with lock:
            return read()

    def announce() -> Iterator[Finding]:
        if mark := read_once():
            yield warning("rehearsal", NOTICE)
        elif mark is None:
            yield warning(
                "rehearsal",
                "The shop's data cannot be read, so it may be a rehearsal. Run the"
                " doctor again when this user can read it.",
            )

    def run_if_real(check: Check) -> Iterator[Finding]:
        if check.subject in _LOCAL_CHECKS or (mark := read_once()) is False:
            yield from check.run()
        else:
            verb = "is" if mark else "may be"
            yield skipped(check.subject, f"This shop {verb} a rehearsal.")

    guarded = [each._replace(run=partial(run_if_real, each)) for each in checks]
    return [*guarded, Check("rehearsal", announce, "Check the shop's storage.")]


def _check_configuration(configuration: Configuration) -> Iterator[Finding]:
    yield ok("config", f"{os.path.abspath(configuration.source)} is valid.")
    for line in configuration.warnings:
        yield warning("config", line.removeprefix(f"{configuration.source}: "))
    if folder := configuration.theme:
        try:
            theme = load_theme(folder)
        except StartError as error:
            yield failed("config", str(error))
            return
        names = [*theme.files, *(f"{slot}.html" for slot in theme.slots)]
        # The theme ignores hidden folders.
        found = folder.glob("static/**/")
        folders = [each for each in found if "/." not in str(each.relative_to(folder))]
        paths = [folder, *folders, *map(folder.joinpath, names)]
        if advice := explain_unreadable(configuration, paths):
            yield failed("config", f"[console] theme: {advice}")
        else:
            yield ok("config", f"The theme in {folder} is valid.")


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
