"""``mail_server.py PORT``: a mail server that does not know ``gone@example.org``."""

import signal
import sys
from typing import Any

from aiosmtpd.controller import Controller


class Handler:
    async def handle_RCPT(  # noqa: N802 (aiosmtpd's name)
        self, server: Any, _: Any, envelope: Any, address: str, options: list[str]
    ) -> str:
        if address == "gone@example.org":
            return "550 5.1.1 No such user"
        envelope.rcpt_tos.append(address)
        return "250 OK"


if __name__ == "__main__":
    Controller(Handler(), "127.0.0.1", int(sys.argv[1]), server_hostname="mail").start()
    print("listening", flush=True)
    signal.pause()
