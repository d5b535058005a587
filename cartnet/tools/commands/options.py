"""The options that several subcommands share, as argparse's parent parsers."""

import argparse
from pathlib import Path
from typing import Final

type Subparsers = argparse._SubParsersAction[argparse.ArgumentParser]

CONFIG: Final = argparse.ArgumentParser(add_help=False)
CONFIG.add_argument(
    "-c",
    "--config",
    type=Path,
    metavar="FILE",
    help="the configuration file [default: ./cartnet.ini, or the built-in demo "
    "configuration]",
)

DATA: Final = argparse.ArgumentParser(add_help=False)
DATA.add_argument(
    "--data",
    type=Path,
    metavar="DIR",
    help="the folder of the replicas' database files [default: as configured]",
)

CONSOLE: Final = argparse.ArgumentParser(add_help=False)
CONSOLE.add_argument(
    "--url",
    metavar="URL",
    help="connect through the shop's web server at URL, such as http://127.0.0.1:8080",
)
CONSOLE.add_argument(
    "--password-file",
    type=Path,
    metavar="FILE",
    help="read the operator account's password from FILE [default: the "
    "configured password, or the generated one in the data folder]",
)


def is_bucket(backup: str) -> bool:
    """Return whether a FILE argument is the address of an off-site backup."""
    return backup.startswith(("s3://", "file://"))
