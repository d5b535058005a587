"""The uploader's reports to the server that runs it."""

from __future__ import annotations

import msgspec


class UploadProgress(msgspec.Struct, frozen=True):
    """The fields of an ``OffsiteStatus`` that change, with the same meanings."""

    uploaded_at: float | None
    chain: str | None
    failure: str | None
    warnings: tuple[str, ...]
