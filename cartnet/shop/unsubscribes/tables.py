"""The inventory's tables for unsubscribed addresses."""

from typing import Final

import msgspec

from cartnet.replication.objects.layout import stored

IS_PENDING: Final = "is_pending = 1"
"""The SQL condition for the records that some shard may not have acted on yet."""


@stored(
    "unsubscribes",
    "email",
    indexes=(f"unsubscribes_pending ON unsubscribes (email) WHERE {IS_PENDING}",),
)
class UnsubscribeRow(msgspec.Struct, frozen=True, gc=False):
    """The record that an address has unsubscribed.

    :ivar email: The folded address.
    :ivar last_number: The shop's last order number at that time. Unlike clocks, numbers
        tell exactly which consents came earlier.
    :ivar by: The member of staff who entered it; null if the customer used a link.
    :ivar is_pending: 1 until every shard has been swept.
    """

    email: str
    at: int
    last_number: int
    by: str | None = None
    is_pending: int = 1

    @property
    def subject(self) -> str:
        """The text whose hash identifies this record after it has been erased.

        It includes the time, because otherwise the hash would confirm an address.
        """
        return f"{self.email} {self.at}"


@stored("unsubscribe_key", "id")
class UnsubscribeKeyRow(msgspec.Struct, frozen=True, gc=False):
    """The key that encrypts the tokens. It is created for the first link.

    :ivar secret: The key in hexadecimal.
    """

    id: int
    secret: str
