"""Derives an item's plain-text description from its Markdown description.

The leader does this before it proposes a change, because replicas with different
versions of the Markdown parser must still store the same text.
"""

from functools import cache
from typing import Any

from msgspec.structs import replace

from cartnet.base.environment import Environment
from cartnet.base.limits import DESCRIPTION_CHARACTERS_MAX
from cartnet.replication.objects.commands import Command
from cartnet.shop.pages.markdown import plain_text


async def with_plain_descriptions[C: "Command"](
    command: C, environment: Environment
) -> C:
    """Return ``command`` with a plain-text version of each Markdown description."""
    changes = getattr(command, "items", (command,))
    if not any(map(_lacks_plain_text, changes)):
        return command
    completed = await environment.in_thread(_complete, changes)
    if hasattr(command, "items"):
        return replace(command, items=completed)
    only: C = completed[0]
    return only


def _lacks_plain_text(change: Any) -> bool:
    return (
        bool(getattr(change, "description_markdown", None))
        and change.description is None
    )


def _complete(changes: tuple[Any, ...]) -> tuple[Any, ...]:
    @cache  # The variants of a product share their description.
    def convert(markdown: str) -> str:
        return plain_text(markdown)[:DESCRIPTION_CHARACTERS_MAX]

    return tuple(
        replace(each, description=convert(each.description_markdown))
        if _lacks_plain_text(each)
        else each
        for each in changes
    )
