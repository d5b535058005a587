"""Every package's docstring lists its contents."""

import re
from importlib import import_module
from pathlib import Path

import pytest

import cartnet

TOP = Path(cartnet.__path__[0])
PACKAGES = sorted(
    str(init.parent.relative_to(TOP)) for init in TOP.glob("**/__init__.py")
)


@pytest.mark.parametrize("package", PACKAGES)
def test_docstring_lists_each_module_and_subpackage(package):
    folder = TOP / package
    name = ".".join(["cartnet", *Path(package).parts])
    listed = re.findall(r"(?m)^    (\w+(?:\.py|/)) ", import_module(name).__doc__)
    modules = [file.name for file in folder.glob("*.py") if file.stem != "__init__"]
    subpackages = [f"{init.parent.name}/" for init in folder.glob("*/__init__.py")]
    assert sorted(listed) == sorted(modules + subpackages)
