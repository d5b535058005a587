"""The messages that tell an operator what to do about an old copy of the data."""

from pathlib import Path
from shlex import quote
from sysconfig import get_path

from cartnet.base.manual import cite_manual
from cartnet.config.configuration import Configuration
from cartnet.ops.backups.offsite.listing import format_time
from cartnet.ops.replica_files import is_whole_shop_here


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
        " server. The shop is open, and may use order and invoice numbers again, so"
        f" stop cartnet now. {_describe_remedies(configuration, address)} The first"
        f" command {_describe_drop(configuration)}."
    )


def describe_second_server(configuration: Configuration, address: str) -> str:
    """Say that a clone has written the chain ``address``, and what to do about it."""
    return (
        "A second server has run a copy of this shop, and has written to its off-site"
        " backup. This shop is open, because it has orders or payments that the copy"
        " lacks. Both use the same order and invoice numbers, so stop the copy now. If"
        f" it had no real customers, delete its backup, {address}. Otherwise restore"
        " that with --rehearsal to see their orders, and stop cartnet here too."
        f" {_describe_keeping(configuration)}"
    )


def _describe_drop(configuration: Configuration) -> str:
    orders = "the orders that only the present data has"
    if is_whole_shop_here(configuration):
        return f"lists {orders}, and drops them only if you add --drop-changes"
    return f"drops {orders}"


def _describe_remedies(configuration: Configuration, address: str) -> str:
    restore, keeping = _format_restore(configuration), _describe_keeping(configuration)
    if is_whole_shop_here(configuration):
        data = quote(str(configuration.data.absolute()))
        command = f"{restore} {data} --replace {quote(address)}"
        return f"To get the lost orders back, run `{command}`. {keeping}"
    command = f"{restore} NEW {quote(address)}"
    return f"Stop all hosts. To get the lost orders back, run `{command}`. {keeping}"


def _describe_keeping(configuration: Configuration) -> str:
    restore = _format_restore(configuration)
    purpose = "To keep the present data, and continue with new numbers,"
    if is_whole_shop_here(configuration):
        data = quote(str(configuration.data.absolute()))
        return f"{purpose} run `{restore} {data} --drop-changes --replace {data}`."
    section = cite_manual("operator/restoring", "Restoring three hosts")
    return (
        f"{purpose} copy the contents of all hosts' data folders into one folder OLD,"
        f" and run `{restore} NEW OLD`. Then distribute the files in the new folder"
        f" NEW: see {section}."
    )


def _format_restore(configuration: Configuration) -> str:
    """Return the command for a restore, up to the value of ``--data``."""
    # The commands are read in a log or a mail, and pasted into any folder.
    program = quote(f"{get_path('scripts')}/cartnet")
    source = quote(str(Path(configuration.source).absolute()))
    restore = f"{program} restore --config {source} --data"
    if configuration.logs.is_absolute():  # The restore writes to the audit log.
        return restore
    return f"cd {quote(str(Path.cwd()))} && {restore}"
