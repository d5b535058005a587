"""Installs a release's templates, and records what the samples have reached."""

import ast
import re
import shutil
import sys
from functools import cache
from pathlib import Path
from typing import Any, Final

import pytest
from jinja2.defaults import DEFAULT_NAMESPACE

import cartnet
from cartnet import __version__
from cartnet.base.resources import resource
from tests.released import LATEST, open_archive

RELEASES: Final = (LATEST, __version__)
"""The releases whose templates the samples must cover completely."""

_FOLDER: Final = "web_console/templates/"
_BRANCH: Final = re.compile(r"\{%-?\s*(?:if|elif|else|for|macro)\b.*?%\}", re.DOTALL)


@cache
def _read_templates(release: str) -> dict[str, str]:
    """Return a release's templates, by their paths in the templates' folder."""
    if release == __version__:
        folder = resource("web_console") / "templates"
        return {
            path.relative_to(folder).as_posix(): path.read_text("utf-8")
            for path in folder.rglob("*.html")
        }
    with open_archive(release) as archive:
        return {
            member.name.removeprefix(_FOLDER): file.read().decode()
            for member in archive
            if member.name.startswith(_FOLDER) and (file := archive.extractfile(member))
        }


class Coverage:
    """Templates and constructors that report their use.

    :ivar missed: the branches and the constructor calls that nothing has reached yet.
    """

    def __init__(self, release: str, patch: pytest.MonkeyPatch) -> None:
        self.missed: set[str] = set()
        self._release = release
        self._patch = patch
        patch.setitem(DEFAULT_NAMESPACE, "reach", self.missed.discard)

    def install(self, folder: Path, *, mail: bool) -> None:
        """Copy the release's templates of mails or of pages over today's.

        A template that the release lacks is today's, as in an owner's source folder.
        """
        shutil.copytree(
            resource("web_console") / "templates", folder, dirs_exist_ok=True
        )
        for name, source in _read_templates(self._release).items():
            if name.startswith("mail/") == mail:
                (folder / name).write_text(self._mark_branches(name, source), "utf-8")
        assert self.missed, f"{self._release} has no templates"

    def _mark_branches(self, name: str, source: str) -> str:
        def mark(tag: re.Match[str]) -> str:
            line = source.count("\n", 0, tag.start()) + 1
            branch = f"{name}:{line} {tag[0]} at character {tag.start()}"
            self.missed.add(branch)
            return f"{tag[0]}{{% if reach({branch!r}) %}}{{% endif %}}"

        return _BRANCH.sub(mark, source)

    def watch(self, class_: type[Any], package: str = "") -> None:
        """Expect a call from each place that creates an object of a class.

        :param package: limits this to the modules that mention it, if other classes
            have the same name.
        """
        places = _find_calls(class_.__name__, package)
        assert places, f"nothing creates a {class_.__name__}"
        self.missed |= places
        original = class_.__init__

        def record(instance: object, *args: Any, **fields: Any) -> None:
            caller = sys._getframe(1)
            self.missed.discard(f"{caller.f_code.co_filename}:{caller.f_lineno}")
            if not isinstance(instance, tuple):
                original(instance, *args, **fields)

        self._patch.setattr(class_, "__init__", record)

    def check(self) -> None:
        missed = "\n".join(sorted(self.missed))
        assert not missed, f"Add samples that reach these places:\n{missed}"


@cache
def _find_calls(name: str, package: str) -> frozenset[str]:
    """Return FILE:LINE for each call of a name, in modules that mention a package."""
    places = set()
    for path in Path(cartnet.__file__).parent.rglob("*.py"):
        source = path.read_text("utf-8")
        if f"{name}(" in source and package in source:
            places |= {
                f"{path}:{node.lineno}"
                for node in ast.walk(ast.parse(source))
                if isinstance(node, ast.Call)
                and ast.unparse(node.func).rpartition(".")[2] == name
            }
    return frozenset(places)
