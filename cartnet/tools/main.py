"""The entry point of the ``cartnet`` command."""

import argparse
import gc
import os
import sys
from collections.abc import Sequence
from dataclasses import replace
from importlib import import_module
from pathlib import Path
from typing import Final

from cartnet import __version__
from cartnet.base.limits import GC_THRESHOLD_OBJECTS
from cartnet.base.logs.terminal import escape_unencodable_output
from cartnet.config.configuration import Configuration, load
from cartnet.config.sections import ConfigurationError
from cartnet.ops.errors import CANNOT_CHECK, ToolError
from cartnet.tools.commands import check

COMMANDS: Final = [
    "init",
    "ctl",
    "talk",
    "databases",
    "check",
    "copy",
    "backup",
    "restore",
    "recover",
    "config",
    "doctor",
    "import-catalog",
    "copy-pictures",
    "certs",
    "export-catalog",
    "sample",
    "translations",
    "simulate",
]
"""The modules of :mod:`cartnet.tools.commands`, as ``cartnet --help`` lists them."""


def make_parser() -> argparse.ArgumentParser:
    """Return the parser. Besides the arguments, its result has two functions.

    ``run`` runs the chosen subcommand, and ``misused`` exits with a usage error.
    """
    parser = argparse.ArgumentParser(
        prog="cartnet",
        description="Manage a cartnet shop and its servers. To start the shop, run: "
        "twistd cartnet",
    )
    parser.add_argument("--version", action="version", version=f"cartnet {__version__}")
    commands = parser.add_subparsers(required=True, metavar="TOOL")
    for name in COMMANDS:
        module = import_module(f"cartnet.tools.commands.{name.replace('-', '_')}")
        module.add_parser(commands)
        subparser = commands.choices[name]
        subparser.set_defaults(run=module.run, misused=subparser.error)
    return parser


def main(arguments: Sequence[str] | None = None) -> int:
    """Run a subcommand and return its exit status."""
    if arguments is None:  # Otherwise, the process belongs to the caller.
        gc.set_threshold(GC_THRESHOLD_OBJECTS)
    escape_unencodable_output()
    parsed = make_parser().parse_args(arguments)
    try:
        configured = (_configuration(parsed),) if "config" in parsed else ()
        status: int = parsed.run(parsed, *configured)
        sys.stdout.flush()
    except (ToolError, ConfigurationError) as error:
        lines = str(error).splitlines()
        sys.stderr.write("".join(f"cartnet: {line}\n" for line in lines))
        status = error.status if isinstance(error, ToolError) else 1
        # For ``check``, status 1 is reserved for a broken guarantee.
        return CANNOT_CHECK if parsed.run is check.run else status
    except BrokenPipeError:
        # The program that read our output has exited. Redirect the output, so that
        # Python does not fail again when it flushes at exit.
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        return 1
    except KeyboardInterrupt:
        sys.stderr.write("cartnet: interrupted\n")
        return 130
    return status


def _configuration(parsed: argparse.Namespace) -> Configuration:
    configuration = load(parsed.config)
    data: Path | None = getattr(parsed, "data", None)
    return configuration if data is None else replace(configuration, data=data)
