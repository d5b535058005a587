"""``cartnet certs``: creates the cluster's TLS certificates."""

import argparse
import sys
from pathlib import Path

from cartnet.config.configuration import Configuration
from cartnet.ops.option_types import integer_between
from cartnet.tools.commands.options import CONFIG, Subparsers
lazy from cartnet.tools import certificates


def add_parser(commands: Subparsers) -> None:
    parser = commands.add_parser(
        "certs",
        parents=[CONFIG],
        help="create TLS certificates for the cluster's processes",
        description="Create a certificate authority, a certificate for each replica and"
        " one for the consoles. Existing files are kept. Give each host "
        "authority.pem, the files of its own replicas and the console's "
        "files. Keep authority-key.pem secret.",
    )
    parser.add_argument(
        "--days",
        type=integer_between(1, 3650),
        default=730,
        metavar="N",
        help="the number of days for which new certificates are valid [default: 730]",
    )
    parser.add_argument(
        "--renew",
        action="store_true",
        help="replace the existing certificates, including those of shards added"
        " later; the authority's certificate is kept",
    )
    parser.add_argument("folder", type=Path, metavar="FOLDER")


def run(parsed: argparse.Namespace, configuration: Configuration) -> int:
    topology, folder = configuration.topology, parsed.folder
    names = (*topology.names, "console")
    created = certificates.create_missing(
        folder, topology.cluster, names, parsed.days, renew=parsed.renew
    )
    sys.stdout.write(
        f"made in {folder}: {' '.join(created) or 'nothing, all are there'}\n"
    )
    if configuration.tls is None:
        sys.stdout.write(
            "add this to [cluster] in cartnet.ini on every host, and once all have it,"
            " change offered to required:\n"
            f"tls = offered\ntls_certificate = {folder}/{{replica}}.pem\n"
            f"tls_key = {folder}/{{replica}}-key.pem\n"
            f"tls_authority = {folder}/authority.pem\n"
        )
    return 0
