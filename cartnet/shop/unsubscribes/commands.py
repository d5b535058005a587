"""Log commands for unsubscribing. Every address in them is already folded."""

from cartnet.replication.objects.commands import Command
from cartnet.shop.machines.locks import Lock


class CreateUnsubscribeKey(Command, frozen=True, tag="create_unsubscribe_key"):
    """Store the key of the tokens, unless the shop has one."""

    locks = (Lock.PRODUCT_REVIEWS,)

    secret: str


class RecordUnsubscribe(Command, frozen=True, tag="record_unsubscribe"):
    """Void the consents that an address has given so far, and ask for a sweep."""

    locks = (Lock.PRODUCT_REVIEWS,)

    email: str
    by: str | None = None


class FinishUnsubscribe(Command, frozen=True, tag="finish_unsubscribe"):
    """Note that all shards have been swept, unless ``last_number`` has changed."""

    locks = (Lock.PRODUCT_REVIEWS,)

    email: str
    last_number: int


class EraseUnsubscribe(Command, frozen=True, tag="erase_unsubscribe"):
    """Erase a record after a sweep. This is rejected if ``last_number`` has changed."""

    locks = (Lock.PRODUCT_REVIEWS,)

    email: str
    last_number: int


class RemoveConsent(Command, frozen=True, tag="remove_consent"):
    """Remove the marketing consent from one order of a shard.

    :ivar replaces: The digest of the contact in which the leader found the address. If
        the contact has changed since, the command has no effect.
    """

    locks = (Lock.ORDER,)

    order: str
    replaces: str
    by: str | None = None
