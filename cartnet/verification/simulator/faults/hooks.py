"""Tracks the hooks that a fault has added to disks and hosts."""

from typing import Any


class Hooks:
    """The hooks that one fault has added, so that it can remove exactly those."""

    def __init__(self) -> None:
        self._added: list[tuple[dict[Any, None], Any]] = []

    def add[T](self, hooks: dict[T, None], hook: T) -> None:
        """Add ``hook`` to the hook set of a disk or host."""
        hooks[hook] = None
        self._added.append((hooks, hook))

    def clear(self) -> None:
        """Remove every added hook that has not already removed itself."""
        for hooks, hook in self._added:
            hooks.pop(hook, None)
        self._added.clear()
