"""The messages that tell an operator what to do about an old copy of the data."""

from __future__ import annotations

from pathlib import Path
from shlex import quote
from sysconfig import get_path
from typing import TYPE_CHECKING

from cartnet.base.manual import cite_manual
from cartnet.ops.backups.offsite.listing import format_time
from cartnet.ops.replica_files import is_whole_shop_here

if TYPE_CHECKING:
    from cartnet.config.configuration import Configuration


def describe_closed_shop(configuration: Configuration, time: int, address: str) -> str:
    """Say why a shop does not open, and how to open it.

    :param time: the time of the bucket's last write, in Unix seconds.
    :param address: the backup that has the lost orders.
    """
    return (
        "The shop's data is older than its off-site backup, which has writes up to"
        f" {format_time(time)}. This happens when a snapshot or another old copy of"
        " the data is put back. The shop stays closed, because it would use order and"
        f" invoice numbers again. {_describe_remedies(configuration, address)}"
    )


def describe_open_shop(configuration: Configuration, address: str) -> str:
    """Say that a running shop has lost writes, and what to do about it."""
    return (
        "The off-site backup has writes that the shop has lost. This happens when a"
        " snapshot or another old copy of the data is put back, or runs on a second"
        " server. The shop is open, and uses order and invoice numbers again, so stop"
        f" cartnet now. {_describe_remedies(configuration, address)} The first command"
        " drops the orders that only the present data has."
    )


def _describe_remedies(configuration: Configuration, address: str) -> str:
    # The commands are read in a log or a mail, and pasted into any folder.
    program = quote(f"{get_path('scripts')}/cartnet")
    source = quote(str(Path(configuration.source).absolute()))
    data = quote(str(configuration.data.absolute()))
    restore = f"{program} restore --config {source} --data"
    if not configuration.logs.is_absolute():  # The restore writes to the audit log.
        restore = f"cd {quote(str(Path.cwd()))} && {restore}"
    if is_whole_shop_here(configuration):
        return (
            f"To get the lost orders back, run `{restore} {data} --replace"
            f" {quote(address)}`. To keep the present data instead, and continue with"
            f" new numbers, run `{restore} {data} --replace {data}`."
        )
    section = cite_manual("operator/restoring", "Restoring three hosts")
    return (
        f"Stop all hosts. To get the lost orders back, run `{restore} NEW"
        f" {quote(address)}`. To keep the present data instead, copy the contents of"
        f" all hosts' data folders into one folder OLD, and run `{restore} NEW OLD`."
        f" Then distribute the files in the new folder NEW: see {section}."
    )
