"""Defines mutants, and applies one for the duration of a context."""

from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from typing import Any

Replace = Callable[[Any, str, Any], Any]
"""Replaces an attribute of a class or module, and returns the original."""


@dataclass(frozen=True)
class Mutant:
    """One deliberate bug.

    :ivar name: ``M`` and a number.
    :ivar description: the wrong behaviour that the mutant causes.
    :ivar install: makes the replacements.
    """

    name: str
    description: str
    install: Callable[[Replace], None]

    @contextmanager
    def applied(self) -> Iterator[None]:
        """Apply the mutant until the context exits. Apply only one at a time."""
        with ExitStack() as restored:

            def replace(owner: Any, attribute: str, replacement: Any) -> Any:
                original = vars(owner)[attribute]
                restored.callback(setattr, owner, attribute, original)
                setattr(owner, attribute, replacement)
                return original

            self.install(replace)
            yield


MUTANTS: dict[str, Mutant] = {}
"""All defined mutants, by name."""


def mutant(name: str, description: str) -> Callable[[Callable[[Replace], None]], None]:
    """Return a decorator that registers a function as a mutant's installer."""

    def define(install: Callable[[Replace], None]) -> None:
        assert name not in MUTANTS, f"there are two {name}"
        MUTANTS[name] = Mutant(name, description, install)

    return define
