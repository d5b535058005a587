"""The off-site backup uploader's progress reports to the server that runs it."""

import msgspec


class UploadProgress(msgspec.Struct, frozen=True):
    """The uploader's progress. Each field means the same as in ``OffsiteStatus``."""

    uploaded_at: float | None
    chain: str | None
    failure: str | None
    warnings: tuple[str, ...]
    rounds: int = 0
    steps: int = 0
    lost_writes: str | None = None
