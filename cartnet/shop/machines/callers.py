"""The identity of a caller who has staff rights."""

from typing import Final, Literal, NamedTuple, get_args

OPERATOR: Final = "operator"
"""The reserved username of the shop's administrator, whose account lives in the
inventory group.
"""

CallerKind = Literal["account", "token"]
"""A staff member has an ``account``. An API token or an app is a ``token``: an app's
key is stored as an API token, so those two never have the same name at once.
"""

CALLER_KINDS: Final[tuple[CallerKind, ...]] = get_args(CallerKind)


class CallerId(NamedTuple):
    """A caller's name and kind. Only both together decide what the caller owns.

    Its text form, such as ``token:erp``, is stored, and is what a balancer sends in
    ``by``. No name contains a colon. Responses show only the name.

    :ivar kind: None for the operator, whose name is reserved. It is also None if a
        release before 0.9.0 has identified the caller, who may then be of either kind.
    """

    name: str
    kind: CallerKind | None = None

    def __str__(self) -> str:
        return f"{self.kind}:{self.name}" if self.kind else self.name

    @classmethod
    def parse(cls, text: str) -> CallerId:
        for kind in CALLER_KINDS:
            if text.startswith(f"{kind}:"):
                return cls(text.removeprefix(f"{kind}:"), kind)
        return cls(text)


def names_of(callers: list[CallerId]) -> tuple[str, ...]:
    """Return the callers' names as responses show them, each once."""
    return tuple(dict.fromkeys(each.name for each in callers))
