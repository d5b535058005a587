"""The tables of second factors and one-time codes."""

import msgspec

from cartnet.replication.objects.layout import stored


@stored("totp_factors", "username")
class FactorRow(msgspec.Struct, frozen=True, gc=False):
    """An account's second factor.

    :ivar secret: ``SECRET_PREFIX``, followed by the secret in base32.
    :ivar last_step: The time step of the last accepted TOTP code. Null until the first
        code has confirmed the factor, which turns it on.
    :ivar attempt: The id of the last attempt that succeeded.
    :ivar failures: The number of wrong codes since the user's last correct one.
    :ivar failed_at: The wall time of the last wrong code.
    """

    username: str
    secret: str
    last_step: int | None = None
    attempt: str | None = None
    failures: int = 0
    failed_at: int = 0


@stored(
    "one_time_codes",
    "code_hash",
    indexes=("one_time_codes_of_user ON one_time_codes (username)",),
)
class OneTimeCodeRow(msgspec.Struct, frozen=True, gc=False):
    """A random code that replaces a TOTP code once.

    :ivar ends_at: When a code from the admin port expires. Null for a recovery code.
    """

    code_hash: str
    username: str
    ends_at: int | None = None


@stored("totp_requirement", "id")
class RequirementRow(msgspec.Struct, frozen=True, gc=False):
    """A row that exists while staff need a second factor to use their rights."""

    id: int
    required_at: int
