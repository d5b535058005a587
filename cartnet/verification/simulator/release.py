"""Loads the previous release of cartnet into the same process as this one.

A cluster is upgraded one process at a time, so two releases serve together for a while.
The previous release is imported under a separate package name, and its own ``import
cartnet`` statements are redirected to that package. It runs in the same simulated
environment as this release.
"""

import builtins
import sys
from collections.abc import Sequence
from functools import cache, partial
from importlib import import_module
from importlib.abc import MetaPathFinder
from importlib.machinery import ModuleSpec, SourceFileLoader
from importlib.util import spec_from_file_location
from itertools import count
from pathlib import Path
from types import ModuleType
from typing import Any, Final, override

from cartnet.base import versions
from cartnet.ops.errors import ToolError
from cartnet.verification.simulator.release_adapter import ReleaseAdapter

PACKAGE: Final = "cartnet"

_NUMBERS: Final = count()


class UnsupportedRelease(ToolError):
    """The simulator does not support the release in the given source directory."""

    status = 2


class Release:
    """The previous release, imported under a package name of its own.

    :ivar adapter: builds the release's replicas and clients for the simulator.
    """

    def __init__(self, folder: Path) -> None:
        """
        :param folder: the parent directory of the release's ``cartnet`` package.
        :raises UnsupportedRelease: the folder does not hold the previous release.
        """
        self._package = register_package(folder)
        if not (
            (folder / PACKAGE / "base" / "versions.py").exists()
            and self.module("base.versions").NEWEST == versions.OLDEST_SERVED
        ):
            previous = versions.RELEASES[versions.OLDEST_SERVED]
            raise UnsupportedRelease(
                f"cannot simulate an upgrade from {folder}, because this release runs"
                f" only beside the previous one. Use the source of cartnet {previous}."
            )
        self.adapter = ReleaseAdapter(self.module)

    def module(self, name: str) -> Any:
        """Import one of the release's modules, such as ``base.errors``."""
        return import_module(f"{self._package}.{name}")


@cache
def register_package(folder: Path) -> str:
    """Make any release importable under a package name of its own, and return that."""
    package = f"{PACKAGE}_release_{next(_NUMBERS)}"
    sys.meta_path.insert(0, _Finder(package, folder / PACKAGE))
    return package


def current_module(name: str) -> Any:
    """Import one of this release's modules, as :meth:`Release.module` does."""
    return import_module(f"{PACKAGE}.{name}")


@cache
def load(folder: Path) -> Release:
    """Load a release, at most once per process."""
    return Release(folder)


class _Finder(MetaPathFinder):
    """Finds a release's modules under a different package name."""

    def __init__(self, package: str, folder: Path) -> None:
        self._package = package
        self._folder = folder
        self._builtins = vars(builtins) | {
            "__import__": self._import,
            "__lazy_import__": self._import_lazily,
        }

    @override
    def find_spec(
        self,
        fullname: str,
        path: Sequence[str] | None,
        target: ModuleType | None = None,
    ) -> ModuleSpec | None:
        package, *names = fullname.split(".")
        if package != self._package:
            return None
        location = self._folder.joinpath(*names)
        file = (
            location / "__init__.py"
            if location.is_dir()
            else location.with_suffix(".py")
        )
        if not file.exists():
            return None
        loader = _Loader(fullname, str(file), self._builtins)
        # The stubs still demand load_module, which Python has removed.
        return spec_from_file_location(fullname, file, loader=loader)  # type: ignore[arg-type]

    def _import(self, name: str, *arguments: Any) -> ModuleType:
        return __import__(self._redirect(name), *arguments)

    def _import_lazily(self, name: str, *arguments: Any) -> object:
        call = partial(builtins.__lazy_import__, self._redirect(name), *arguments)
        # Python allows this call only at the top level of a module.
        return eval("call()", {"call": call})  # noqa: S307

    def _redirect(self, name: str) -> str:
        """Return a module's name, with ``cartnet`` meaning the previous release."""
        package, dot, rest = name.partition(".")
        return self._package + dot + rest if package == PACKAGE else name


class _Loader(SourceFileLoader):
    """Executes a module with a custom set of builtins."""

    def __init__(self, name: str, path: str, builtin_names: dict[str, Any]) -> None:
        super().__init__(name, path)
        self._builtins = builtin_names

    @override
    def exec_module(self, module: ModuleType) -> None:
        module.__dict__["__builtins__"] = self._builtins
        super().exec_module(module)
