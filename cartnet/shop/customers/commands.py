"""Log commands that change a customer's order, or give up a lost shard's usernames."""

from cartnet.replication.objects.commands import Command
from cartnet.shop.machines.locks import Lock


class EraseGuestOrder(Command, frozen=True, tag="erase_guest_order"):
    """Anonymise one order of a guest.

    :ivar contact_digest: A hash of the order's contact details, as they were when the
        leader found the guest's e-mail address in them. If they have changed since, the
        command has no effect.
    """

    locks = (Lock.ORDER,)

    order: str
    contact_digest: str


class ChangeOrderEmail(Command, frozen=True, tag="change_order_email"):
    """Give one order the new email address of its account.

    :ivar user: The order's owner. If it has another by now, the command has no effect.
    :ivar replaces: The digest of the contact that the leader read.
    :ivar access_key: A new secret for the private link.
    :ivar by: The staff member who changes the address; null if the customer does.
    """

    locks = (Lock.ORDER,)

    order: str
    user: str
    replaces: str
    contact: str
    found_by: str
    access_key: str
    by: str | None = None


class RaiseEpoch(Command, frozen=True, tag="raise_epoch"):
    """Store the shard map's epoch in a shard that returns after being declared lost.

    The shard then refuses sign-ups that were assigned to it in an earlier epoch.
    """

    locks = None

    epoch: int


class ReleaseName(Command, frozen=True, tag="release_name"):
    """Erase an account whose username has moved to another shard, but keep its orders.

    :ivar created_at: The account's creation time. A later account with the same name is
        not erased.
    """

    locks = None

    username: str
    created_at: int
