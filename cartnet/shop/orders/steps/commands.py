"""The log command that applies an order's step."""

import msgspec

from cartnet.replication.objects.commands import Command
from cartnet.shop.machines.locks import Lock


class CopiedContact(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A target's new contact, which the leader builds as it does for ``CorrectOrder``.

    :ivar fields: The fields that were copied from the source.
    """

    fields: tuple[str, ...]
    replaces: str
    contact: str
    found_by: str
    access_key: str


class FollowOrder(Command, frozen=True, tag="follow_order"):
    """Apply an order's step, unless it is done or not ready. It can be repeated.

    :ivar step: The step's id, so that a delayed command cannot apply a later step.
    :ivar copied: The new contact, if the step copies one.
    """

    locks = (Lock.FOLLOW_UPS, Lock.ORDER)

    order: str
    step: int
    copied: CopiedContact | None = None
