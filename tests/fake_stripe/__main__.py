"""Runs the fake Stripe until it is interrupted: ``python -m tests.fake_stripe``."""

from __future__ import annotations

import argparse
import contextlib
import signal

from tests.fake_stripe.server import FakeStripe


def main() -> None:
    parser = argparse.ArgumentParser(
        "python -m tests.fake_stripe",
        description="Imitate Stripe on this machine. Payments are kept in memory.",
    )
    parser.add_argument("--port", type=int, default=12111)
    parser.add_argument("--shop", default="http://127.0.0.1:8080", metavar="URL")
    options = parser.parse_args()
    with FakeStripe(options.port) as stripe, contextlib.suppress(KeyboardInterrupt):
        stripe.shop_url = options.shop
        print(
            "Add these lines to cartnet.ini at the end of the [shop] section, then"
            f" restart the shop:\n\nurl = {options.shop}\n\n{stripe.ini}\n"
            "Press Ctrl-C to stop.",
            flush=True,
        )
        signal.pause()


if __name__ == "__main__":
    main()
