"""Parses the domain and the hosts that are given to ``cartnet init``."""

import argparse
from typing import Final

lazy import idna

from cartnet.replication.cluster.address import is_loopback, join, split

HOSTS_MIN: Final = 3
"""The fewest hosts that still have a majority after one of them is lost."""

HOSTS_MAX: Final = 9


def parse_domain(text: str) -> str:
    """Return the ASCII form of a domain name, which may be written as a URL."""
    name = text.strip().lower().removeprefix("https://").removeprefix("http://")
    name = name.removesuffix("/")
    if any(each in name for each in "/:"):
        raise argparse.ArgumentTypeError(
            "The shop needs a domain of its own, without a port or a path. Write it as"
            " shop.example."
        )
    try:
        domain = idna.encode(name, uts46=True).decode().removesuffix(".")
    except UnicodeError:
        domain = ""
    if "." not in domain or domain.rpartition(".")[2].isdigit():
        raise argparse.ArgumentTypeError(
            "This is not a public domain name. Write it as shop.example."
        )
    return domain


def parse_hosts(text: str) -> tuple[str, ...]:
    """Parse a comma-separated list of hosts, removing brackets from IPv6 addresses."""
    hosts = tuple(each.strip().strip("[]").lower() for each in text.split(","))
    if len(set(hosts)) < len(hosts) or not HOSTS_MIN <= len(hosts) <= HOSTS_MAX:
        raise argparse.ArgumentTypeError(
            f"A cluster needs {HOSTS_MIN} to {HOSTS_MAX} different hosts. Separate them"
            " with commas, or omit --hosts for one server."
        )
    for host in hosts:
        if not _is_reachable_host(host):
            raise argparse.ArgumentTypeError(
                f"Other hosts cannot connect to {host!r}. Give an IP address or a host"
                " name, without a port."
            )
    return hosts


def _is_reachable_host(host: str) -> bool:
    try:
        split(join(host, 1))
    except ValueError:
        return False
    # An IPv6 zone, which follows a %, means something only on one machine.
    return not is_loopback(host) and "%" not in host
