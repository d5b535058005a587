"""Constrained types for request fields, and for a replica's own calls.

Each ``description`` completes the sentence "NAME must be ...".
"""

from typing import Annotated, Final

from msgspec import Meta

from cartnet.base.limits import (
    CALL_CHARACTERS_MAX,
    INTEGER_MAX,
    KEY_CHARACTERS_MAX,
    REQUEST_ID_CHARACTERS_MAX,
)

LOG_LINES_MAX: Final = 1_000
"""The most lines of a replica's log that can be requested."""


RequestId = Annotated[
    Annotated[int, Meta(ge=-INTEGER_MAX, le=INTEGER_MAX)]
    | Annotated[str, Meta(min_length=1, max_length=REQUEST_ID_CHARACTERS_MAX)],
    Meta(
        description=f"an integer within {-INTEGER_MAX} to {INTEGER_MAX} or a string of"
        f" 1 to {REQUEST_ID_CHARACTERS_MAX} characters"
    ),
]
CallName = Annotated[
    str,
    Meta(
        min_length=1, max_length=CALL_CHARACTERS_MAX, description="the name of a call"
    ),
]
Key = Annotated[
    str,
    Meta(
        pattern=rf"\A[ -~]{{1,{KEY_CHARACTERS_MAX}}}\Z",
        description=f"1 to {KEY_CHARACTERS_MAX} printable ASCII characters",
    ),
]
Index = Annotated[
    int, Meta(ge=0, le=INTEGER_MAX, description=f"an integer from 0 to {INTEGER_MAX}")
]
Hash = Annotated[str, Meta(pattern=r"\A[0-9a-f]{64}\Z", description="a SHA-256 in hex")]
ReplicaName = Annotated[
    str,
    Meta(pattern=r"\A[A-Za-z0-9._-]{1,64}\Z", description="the name of a replica"),
]
ReplicaAddress = Annotated[
    str, Meta(pattern=r"\A[!-~]{1,256}\Z", description="an address, as host:port")
]
LogLines = Annotated[
    int,
    Meta(ge=1, le=LOG_LINES_MAX, description=f"an integer from 1 to {LOG_LINES_MAX}"),
]
CommandName = Annotated[
    str, Meta(pattern=r"\A[a-z_-]{1,32}\Z", description="the name of a command")
]
