"""The command line of the chaos test."""

import argparse
import os
import shutil
import sys
import tempfile
import time
from dataclasses import replace
from pathlib import Path

from tests.system.storm.namespaces import is_isolated, isolated_command
from tests.system.storm.storm import Options, run_storm


def parser() -> argparse.ArgumentParser:
    """Build the argument parser."""
    found = argparse.ArgumentParser(
        prog="python -m tests.system.storm",
        description="Run a chaos test: shoppers and a live check use a cluster of real "
        "processes in a temporary folder while faults are injected. The exit "
        "status is 0 if all checks pass. Otherwise it is 1, and the folder is "
        "kept.",
    )
    for name, kind, default, help_text in (
        ("--seconds", float, 60, "the duration of the run"),
        ("--shoppers", int, 6, "the number of shoppers, besides the live check"),
        ("--shards", int, 2, "the number of shards, with three replicas each"),
        ("--items", int, 0, "the number of items that import jobs keep changing"),
    ):
        found.add_argument(
            name,
            type=kind,
            default=default,
            metavar="S" if kind is float else "N",
            help=f"{help_text} [default: {default}]",
        )
    found.add_argument(
        "--seed",
        type=int,
        default=int(time.time()),
        metavar="N",
        help="the seed for faults and client actions; real timing varies, so it "
        "does not replay a run [default: the time]",
    )
    found.add_argument(
        "--each",
        action="store_true",
        help="run each replica in its own process [default: all in one process]",
    )
    # The fake Stripe listens on loopback, which a network namespace cannot reach.
    exclusive = found.add_mutually_exclusive_group()
    exclusive.add_argument(
        "--cards",
        action="store_true",
        help="also take card payments and make refunds through a fake Stripe, whose "
        "webhooks are lost, repeated and reordered [default: no payments by card]",
    )
    exclusive.add_argument(
        "--namespaces",
        action="store_true",
        help="give each replica its own process and network namespace, if this "
        "machine allows it [default: a proxy between the replicas]",
    )
    return found


def main() -> int:
    options = Options(**vars(parser().parse_args()))
    options = replace(options, each=options.each or options.namespaces)
    if options.namespaces and not is_isolated():
        command = isolated_command(
            [sys.executable, "-m", "tests.system.storm", *sys.argv[1:]]
        )
        if command is not None:
            os.execvp(command[0], command)
        print("network namespaces are unavailable; using a proxy instead")
        options = replace(options, namespaces=False)
    layout = "one process per replica" if options.each else "all in one process"
    if options.namespaces:
        layout += ", each in a network namespace"
    print(f"seed {options.seed}, {layout}, {options.seconds:g} s", flush=True)
    folder = Path(tempfile.mkdtemp(prefix="storm-"))
    lines, findings = run_storm(folder / "cluster", options)
    print("\n".join(lines))
    if findings.broken:
        print(f"the cluster's folder was kept: {folder / 'cluster'}")
        return 1
    shutil.rmtree(folder)
    return 0


if __name__ == "__main__":
    sys.exit(main())
