"""``cartnet config``: prints the configuration.

For the manual:

Secrets are not printed.
"""

import argparse
import io
import sys

from cartnet.config.configuration import Configuration
from cartnet.config.printer import to_ini
from cartnet.tools import progress
from cartnet.tools.commands.options import CONFIG, Subparsers


def add_parser(commands: Subparsers) -> None:
    commands.add_parser(
        "config",
        parents=[CONFIG],
        help="print the configuration, with all default values filled in",
    )


def run(parsed: argparse.Namespace, configuration: Configuration) -> int:
    for line in configuration.warnings:
        progress.warn(f"warning: {line}")
    if isinstance(sys.stdout, io.TextIOWrapper):
        # The output is a configuration file, and those are UTF-8 in every locale.
        sys.stdout.reconfigure(encoding="utf-8", errors="surrogateescape")
    sys.stdout.write(f"# {configuration.source}\n{to_ini(configuration)}")
    return 0
