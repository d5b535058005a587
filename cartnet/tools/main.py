"""The entry point of the ``cartnet`` command."""

from __future__ import annotations

import argparse
import os
import sys
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

from cartnet.base.logs.terminal import escape_unencodable_output
from cartnet.config.configuration import Configuration, load
from cartnet.config.sections import ConfigurationError
from cartnet.ops.errors import CANNOT_CHECK, ToolError
from cartnet.tools.arguments import make_parser
from cartnet.tools.subcommands import run_check


def main(arguments: Sequence[str] | None = None) -> int:
    """Run a subcommand and return its exit status."""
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
        return CANNOT_CHECK if parsed.run is run_check else status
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
