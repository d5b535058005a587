"""Loads a module's lazy imports without blocking the reactor.

A server loads what its requests and rules use before it is ready, because an import on
the reactor would delay every other request. Only a large part that most shops seldom
use, such as the importer, may wait until it is needed.
"""

import sys

from cartnet.base.environment import Environment


async def load_lazy_imports(module_name: str, environment: Environment) -> None:
    """Resolve all ``lazy`` imports of a loaded module, in a thread."""
    await environment.in_thread(_resolve, module_name)


def _resolve(module_name: str) -> None:
    module = sys.modules[module_name]
    for name in list(vars(module)):
        getattr(module, name)
