"""The table of idempotency keys."""

import msgspec

from cartnet.replication.objects.layout import stored


# Rows are looked up by user and key. The primary key is the log index, so the oldest
# rows are found without an index on time. Rows are also numbered per user, so the key
# to drop when a user has too many is found without counting rows.
@stored(
    "remembered_keys",
    "username",
    "key",
    primary="log_index",
    unique=("username, key", "username, number"),
)
class IdempotencyKeyRow(msgspec.Struct, frozen=True, gc=False):
    """The stored outcome of a call that had an idempotency key.

    :ivar arguments: The call's arguments as canonical JSON, so that equal arguments
        compare equal as strings. Once their order is anonymised, only a hash is left.
    :ivar order_index: For a checkout, the log index of its ``begin_checkout``.
    :ivar refusal: The rejection as JSON, including its message, or null.
    """

    log_index: int
    username: str
    key: str
    number: int
    call: str
    arguments: str
    remembered_at: int
    order_index: int | None
    refusal: str | None
