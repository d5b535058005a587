"""``cartnet ctl``: runs one admin command.

For the manual:

The exit status is 1 if the reply is an error.
"""

import argparse
import sys
import time  # noqa: TID251 (commands use the real system)
from functools import partial

from cartnet.config.configuration import Configuration
from cartnet.ops.errors import ToolError
from cartnet.tools.commands.options import CONFIG, CONSOLE, DATA, Subparsers
lazy from cartnet.ops import ctl
lazy from cartnet.ops.operator_login import operator_password
lazy from cartnet.server import command_reactor
lazy from cartnet.supervisor.certificate_expiry import describe_expired
lazy from cartnet.tools import ctl_http


def add_parser(commands: Subparsers) -> None:
    parser = commands.add_parser(
        "ctl",
        parents=[CONFIG, DATA, CONSOLE],
        help="run one admin command, such as: list, kill s1r0",
    )
    parser.add_argument(
        "--admin",
        metavar="ENDPOINT",
        help="the admin port to connect to, such as tcp:8023:interface=127.0.0.1 "
        "[default: [admin] listen in the configuration]",
    )
    parser.add_argument("command", nargs=argparse.REMAINDER, metavar="COMMAND")


def run(parsed: argparse.Namespace, configuration: Configuration) -> int:
    if not " ".join(parsed.command).strip():
        raise ToolError("ctl needs a command, such as: cartnet ctl help")
    if parsed.url is None:
        try:
            reply, succeeded = ctl.run(configuration, parsed.command, parsed.admin)
        except ctl.AdminPortClosedError:
            if parsed.admin is None:
                ctl.check_other_processes(configuration)
            raise
    else:
        job = partial(
            ctl_http.run_command,
            url=parsed.url,
            password=operator_password(parsed.password_file, configuration, parsed.url),
            words=parsed.command,
            timeout=ctl.REPLY_SECONDS_MAX,
        )
        reply, succeeded = command_reactor.run_reactor(job)
    (sys.stdout if succeeded else sys.stderr).write(reply)
    if parsed.url is None and configuration.tls is not None:
        # The reply says only that replicas are unreachable, or that no leader is.
        for warning in describe_expired(configuration, time.time()):
            print(f"warning: {warning}", file=sys.stderr)
    return 0 if succeeded else 1
