"""Output to the terminal, bypassing the log.

twistd redirects ``sys.stdout`` and ``sys.stderr`` to the log once it has started. These
functions write to the process's original streams.
"""

import codecs
import contextlib
import io
import json
import sys
from typing import NoReturn, TextIO

lazy from twisted.logger import Logger


def escape_unencodable_output() -> None:
    """Make standard output escape characters it cannot encode, instead of raising."""
    codecs.register_error("cartnet.escape", _escape)
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(errors="cartnet.escape")


def _escape(error: UnicodeError) -> tuple[str | bytes, int]:
    """Replace one character with its JSON escape, so that JSON output stays valid."""
    assert isinstance(error, UnicodeEncodeError)
    character = error.object[error.start]
    if "\udc80" <= character <= "\udcff":
        # Python uses this surrogate character for a byte of a file name that the locale
        # cannot decode. Write the original byte.
        return character.encode("ascii", "surrogateescape"), error.start + 1
    return json.dumps(character)[1:-1], error.start + 1


def print_line(line: str) -> None:
    """Write a line to standard output."""
    _write(sys.__stdout__, line)


def warn(logger: Logger, line: str) -> None:
    """Write a warning both to a log and to standard output."""
    logger.warn("{line}", line=line)
    print_line(f"warning  {line}")


def print_error(line: str) -> None:
    """Write a line to standard error."""
    _write(sys.__stderr__, line)


def exit_with_error(line: str) -> NoReturn:
    """Print one line to standard error and exit with status 1.

    A message passed to ``SystemExit`` would go to the log once twistd has started.
    """
    print_error(f"cartnet: {' '.join(line.split())}")
    raise SystemExit(1)


def _write(stream: TextIO | None, line: str) -> None:
    if stream is None:
        return
    # A closed terminal or pipe is no reason to stop serving.
    with contextlib.suppress(OSError, ValueError):
        stream.write(f"{line}\n")
        stream.flush()
