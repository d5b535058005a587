"""Checks the mail server, Stripe and the alerts."""

from collections.abc import Iterator
from typing import Any

from twisted.logger import Logger

from cartnet.base.stripe_api import (
    StripeApi,
    StripeRefusedError,
    StripeUnavailableError,
)
from cartnet.config.configuration import Configuration
from cartnet.replication.storage.owner import StartError
from cartnet.server.clients import STRIPE_TEST_MODE, open_stripe
from cartnet.server.system_environment import system_environment
from cartnet.shop.notifications.sending.mail_check import MailChecker
from cartnet.shop.settings.cache import SettingsCache
from cartnet.supervisor.problems import KINDS
from cartnet.tools.doctor.findings import (
    Finding,
    failed,
    ok,
    sentence,
    skipped,
    warning,
)
from cartnet.tools.doctor.runner import in_reactor


def check_mail(
    configuration: Configuration, reactor: Any, to: str | None, *, skip: bool
) -> Iterator[Finding]:
    mail = configuration.mail
    if mail is None:
        yield (warning if to is None else failed)(
            "mail",
            "The shop has no mail server, so customers get no confirmations and you get"
            " no alerts. Add a [mail] section.",
        )
        return
    if skip:
        yield skipped("mail", "No test mail was sent.")
    else:
        shop, environment = (
            SettingsCache(configuration.shop),
            system_environment(reactor),
        )
        checker = MailChecker(mail, shop, reactor, environment)
        sending = checker.check(to or checker.default_recipient, "cartnet doctor")
        result = in_reactor(reactor, sending)
        if result.state == "accepted":
            yield ok(
                "mail",
                f"{mail.server} accepted a test mail to {result.to}. If it is missing"
                " or in the spam folder, check your domain's SPF and DKIM records.",
            )
        else:
            yield failed("mail", f"{result.advice} Details: {result.why}")
        for kind, text in environment.setup_problems.items():
            yield warning("mail", f"{text} {KINDS[kind].advice}")
    if mail.owner is None:
        yield warning("mail", "Nobody is told of new orders. Set [mail] owner.")
    if not mail.is_limit_chosen:
        yield warning(
            "mail",
            "One client can mail many strangers by ordering in their names. Set [mail]"
            " unpaid_per_client = 30, or 0 if your own server places the orders.",
        )


def check_stripe(configuration: Configuration, reactor: Any) -> Iterator[Finding]:
    settings = configuration.stripe
    if settings is None:
        yield skipped("stripe", "There is no [stripe] section, so no card payments.")
        return
    try:
        # Discard the log, because it would quote a part of the secret key.
        stripe = open_stripe(configuration, reactor, Logger(observer=lambda _: None))  # type: ignore[arg-type]
    except StartError as error:
        text = str(error).removeprefix(f"{configuration.source}: ")
        yield failed("stripe", sentence(text))
        return
    if problems := in_reactor(reactor, _find_problems(stripe)):
        yield from (failed("stripe", problem) for problem in problems)
    else:
        mode = "live" if stripe.livemode else "test"
        text = f"Stripe accepts the {mode} key."
        if (settings.secret_key or "").startswith("rk_"):
            text += " The key is restricted, and its write permissions were not tested."
        yield ok("stripe", text)
    if not stripe.livemode:
        yield warning("stripe", STRIPE_TEST_MODE)
    if settings.webhook_secret is None:
        yield warning(
            "stripe",
            "Without a webhook, payments and refunds may be recorded up to ten minutes"
            " late. Add a webhook in Stripe's dashboard, and set [stripe]"
            " webhook_secret.",
        )


async def _find_problems(stripe: StripeApi) -> tuple[str, ...]:
    try:
        await stripe.check_key()
    except StripeUnavailableError as error:
        advice = "Check this machine's network, and Stripe's status page."
        return stripe.list_problems() or (f"{sentence(error.failure)} {advice}",)
    except StripeRefusedError as error:
        return (f"Stripe refuses a request. {sentence(error)} Check [stripe].",)
    return stripe.list_problems()


def check_alerts(configuration: Configuration) -> Iterator[Finding]:
    mail, alerts = configuration.mail, configuration.alerts
    if mail is not None and (alerts.mail or mail.owner) is None:
        yield warning("alerts", "Nobody is mailed about problems. Set [alerts] mail.")
    if alerts.ping is None:
        yield warning(
            "alerts",
            "Nobody would notice if this server died. Set [alerts] ping to the URL of a"
            " monitoring service.",
        )
    else:
        yield skipped(
            "alerts",
            "[alerts] ping was not requested, because a request would tell your"
            " monitoring service that the shop is healthy.",
        )
