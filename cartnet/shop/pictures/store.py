"""The interface of the picture store, on the inventory's replicas or in PostgreSQL."""

from collections.abc import Sequence
from typing import Final, Protocol

CHUNK_BYTES: Final = 128 * 1024
"""Pictures are transferred in chunks of this size, to avoid blocking the reactor.
"""


class PictureStore(Protocol):
    """Stores pictures for ever, by name.

    Every method raises ``ApiError`` if the store cannot be reached.
    """

    async def put(self, name: str, data: bytes) -> None:
        """Store a picture, and return once it would survive the loss of a host."""

    async def has(self, name: str) -> bool:
        """Return whether the picture exists, without reading it."""

    async def get(self, name: str) -> bytes | None:
        """Return a picture, or None if no stored copy matches the hash in its name."""

    async def lacking(self, names: Sequence[str]) -> list[str]:
        """Return the pictures that are missing, or have too few copies.

        A picture has enough copies if it would survive the loss of a host.
        """
