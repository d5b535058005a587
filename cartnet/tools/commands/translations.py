"""``cartnet translations``: updates and checks .po files.

For the manual:

The exit status is 1 if a translation is unusable.
"""

import argparse
import sys
from pathlib import Path

from cartnet.ops.errors import ToolError
from cartnet.tools.commands.options import Subparsers
lazy from cartnet.tools import translations


def add_parser(commands: Subparsers) -> None:
    parser = commands.add_parser(
        "translations",
        help="create, update and check the .po file of a language",
        description="Add the shop's current texts to each FILE, remove the texts that "
        "are no longer used, and check the translations.",
    )
    parser.add_argument(
        "files", nargs="+", type=Path, metavar="FILE", help="such as locales/it.po"
    )


def run(parsed: argparse.Namespace) -> int:
    summaries, problems = translations.update(parsed.files)
    sys.stdout.write("".join(f"{line}\n" for line in summaries))
    if problems:
        raise ToolError("\n".join(problems))
    return 0
