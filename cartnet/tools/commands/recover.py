"""``cartnet recover``: rebuilds a group from one surviving replica."""

import argparse
import sys
import time  # noqa: TID251 (commands use the real system)
from typing import Final

from cartnet.config.configuration import Configuration
from cartnet.tools import progress
from cartnet.tools.commands.options import CONFIG, DATA, Subparsers
lazy from cartnet.ops.rehearsal import with_rehearsal
lazy from cartnet.tools.audit import audited
lazy from cartnet.tools.backup.ownership import keeping_owners
lazy from cartnet.tools.backup.recovery import recover
lazy from cartnet.tools.backup.recovery.guard import require_lost_majority

DESCRIPTION: Final = """\
Recover a group that has permanently lost most of its replicas. Stop the surviving
replicas first, and collect their files in one folder. This command describes each file
and what would be lost, asks for confirmation, and makes one replica the group's only
voter. The other replicas rebuild their files when they connect to it.

It refuses while the voters that answer or accept connections could be a majority.
"""


def add_parser(commands: Subparsers) -> None:
    parser = commands.add_parser(
        "recover",
        parents=[CONFIG, DATA],
        help="rebuild a group that has lost most of its replicas, using one "
        "surviving database file",
        description=DESCRIPTION,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument(
        "group",
        metavar="GROUP",
        help="the group to recover: lb (the balancers), a shard such as s1, or it "
        "(the inventory)",
    )
    parser.add_argument(
        "--from",
        dest="source",
        metavar="NAME",
        help="the replica or file to recover from [default: the intact file with "
        "the newest log]",
    )
    parser.add_argument(
        "--yes", action="store_true", help="do not ask for confirmation"
    )
    parser.add_argument(
        "--force",
        action="store_true",
        help="recover even if a majority may still be running, and lose the writes "
        "that only it holds",
    )


def run(parsed: argparse.Namespace, configuration: Configuration) -> int:
    def confirm() -> bool:
        if parsed.yes:
            return True
        sys.stdout.write(f"To go ahead, type the group's name ({parsed.group}): ")
        sys.stdout.flush()
        return bool(sys.stdin.readline().strip() == parsed.group)

    configuration = with_rehearsal(configuration)
    now_ms = int(1000 * time.time())
    with (
        keeping_owners(configuration.data, configuration.logs),
        audited(
            configuration.logs, "recover", group=parsed.group, source=parsed.source
        ),
    ):
        configuration = recover.with_added_shard(configuration, parsed.group)
        group = recover.find_group(configuration, parsed.group)
        answers = require_lost_majority(
            configuration, group.name, progress.show, parsed.force
        )
        print(*answers, sep="\n")
        for line in recover.run(
            configuration, group, parsed.source, confirm, progress.show, now_ms
        ):
            sys.stdout.write(f"{line}\n")
    return 0
