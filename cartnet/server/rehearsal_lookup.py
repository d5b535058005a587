"""Finds the rehearsal that ``--rehearsal`` joins, before the process opens anything."""

import signal
import time  # noqa: TID251 (the reactor is not running yet)
from contextlib import suppress
from dataclasses import replace
from typing import Any, Final

from cartnet.base.errors import ApiError
from cartnet.base.logs.terminal import print_error
from cartnet.base.timeouts import pause
from cartnet.config.placement import ProcessPlan
from cartnet.config.sections import ConfigurationError
from cartnet.ops.rehearsal import ask_database
from cartnet.replication.client.group import GroupClient
from cartnet.server.shard_lookup import ask_group
from cartnet.shop.api.sender import send
from cartnet.shop.restores.calls import READ_REHEARSAL_ID

_RETRY_SECONDS: Final = 1.0

_REFUSAL: Final = (
    "--rehearsal: The data in {} is not a rehearsal. Make one elsewhere with cartnet"
    " restore --rehearsal, or start the real shop without this option."
)


def join_rehearsal(plan: ProcessPlan) -> ProcessPlan:
    """Wait until PostgreSQL or another host names the rehearsal, and add its id.

    :raises ConfigurationError: if this process has other data, or nobody to ask.
    """
    url = plan.configuration.engine
    # A reactor would swallow the KeyboardInterrupt of a Ctrl-C.
    handler = signal.signal(signal.SIGINT, signal.SIG_DFL)
    try:
        found = _wait_for_host(plan) if url is None else _wait_for_database(url)
    finally:
        signal.signal(signal.SIGINT, handler)
    return replace(plan, configuration=replace(plan.configuration, rehearsal=found))


def _wait_for_database(url: str) -> str:
    found, has_failed = ask_database(url)
    if has_failed:
        print_error("cartnet: waiting for the database. cartnet doctor can test it.")
    while has_failed:
        time.sleep(_RETRY_SECONDS)
        found, has_failed = ask_database(url)
    if found is None:
        raise ConfigurationError(_REFUSAL.format("PostgreSQL"))
    return found


def _wait_for_host(plan: ProcessPlan) -> str:
    configuration, inventory = plan.configuration, plan.configuration.topology.inventory
    files = [*configuration.data.glob("*.db"), *plan.databases.values()]
    if any(each.exists() for each in files):
        raise ConfigurationError(_REFUSAL.format(configuration.data))
    if {*inventory.names} <= {*plan.replicas}:
        raise ConfigurationError(
            f"--rehearsal: The folder {configuration.data} has no data. Check --data,"
            " or fill the folder with cartnet restore --rehearsal."
        )
    print_error(f"cartnet: {configuration.data} is empty; waiting to join a rehearsal")
    return ask_group(configuration, (*plan.replicas, "console")[0], inventory, _ask)


async def _ask(inventory: GroupClient, reactor: Any) -> str:
    while True:
        with suppress(ApiError):
            call = READ_REHEARSAL_ID()
            found = await send(inventory.call, call, stale=True, resend=True)
            if found.id is not None:
                return found.id
        await pause(reactor, _RETRY_SECONDS)
