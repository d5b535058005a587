r"""Runs the fake Stripe until it is interrupted: ``python -m tests.fake_stripe``.

To imitate a refund in Stripe's dashboard, send the payment's reference, and an optional
``amount`` in minor units::

    curl -H 'Authorization: Bearer sk_test_fake' -d payment_intent=pi_... \
        -d amount=500 http://127.0.0.1:12111/v1/refunds
"""

import argparse
import contextlib
import signal

from tests.fake_stripe.server import TEST_KEY, FakeStripe


def main() -> None:
    parser = argparse.ArgumentParser(
        "python -m tests.fake_stripe",
        description="Imitate Stripe on this machine. Payments are kept in memory.",
    )
    parser.add_argument("--port", type=int, default=12111)
    parser.add_argument("--shop", default="http://127.0.0.1:8080", metavar="URL")
    parser.add_argument(
        "--managed-payments",
        action="store_true",
        help="turn Managed Payments on by default, as Stripe does for some accounts",
    )
    options = parser.parse_args()
    with FakeStripe(options.port) as stripe, contextlib.suppress(KeyboardInterrupt):
        stripe.secret_key, stripe.shop_url = TEST_KEY, options.shop
        for account in stripe.accounts.values():
            account.has_managed_payments = options.managed_payments
        print(
            "Add these lines to cartnet.ini, then restart the shop. If the file already"
            " has a [shop] section, put url there.\n\n"
            f"[shop]\nurl = {options.shop}\n\n{stripe.ini}\n"
            f"To fail a debit or dispute a payment, open {stripe.url}.\n"
            "Press Ctrl-C to stop.",
            flush=True,
        )
        signal.pause()


if __name__ == "__main__":
    main()
