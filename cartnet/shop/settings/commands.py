"""The log commands that save the shop's settings, and that close a new shop."""

from typing import Annotated

from cartnet.base import versions
from cartnet.replication.objects.commands import Command
from cartnet.replication.objects.layout import Since
from cartnet.shop.machines.commands import KeyedCommand
from cartnet.shop.machines.locks import Lock
from cartnet.shop.settings.payment_details import DetailChange


class StartClosed(Command, frozen=True, tag="start_closed"):
    """Make a new shop start closed, and without the demo items.

    It has no effect once the inventory is initialised.
    """

    locks = (Lock.SETTINGS,)


class SaveSettings(KeyedCommand, frozen=True, tag="save_settings"):
    """Replace the settings, provided their version is still ``expected_version``.

    :ivar settings: All settings as JSON. The leader has validated them.
    :ivar request_hash: A hash of the caller's arguments. It is stored with the
        idempotency key, to detect a reuse of the key with other arguments.
    :ivar payment_changes: The changes to tell the owner about. The leader finds them,
        because the old values of the first save are in the configuration file.
    :ivar ends_payment: Whether the change removes the last way to pay. If it leaves the
        shop closed, the next opening is checked like a first one.
    """

    call = "change_settings"
    key_fields = ("expected_version", "request_hash")
    locks = (Lock.SETTINGS, Lock.CATALOGUE)  # `prior_prices` changes every item.

    expected_version: int
    settings: str
    request_hash: str
    by: str
    payment_changes: Annotated[tuple[DetailChange, ...] | None, Since(versions.V9)] = (
        None
    )
    ends_payment: Annotated[bool, Since(versions.V15)] = False
