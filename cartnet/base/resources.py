"""Locates the data files that ship with cartnet."""

from pathlib import Path


def resource(name: str) -> Path:
    """Return the path of a data file that ships with cartnet, such as ``cartnet.ini``.

    This works both in an installed wheel and in the source tree.

    :raises FileNotFoundError: if the installation is incomplete.
    """
    here = Path(__file__).resolve().parents[1]
    for candidate in (here / name, here.parent / name):
        if candidate.exists():
            return candidate
    raise FileNotFoundError(
        f"incomplete installation: {name} is neither in {here} nor in its parent"
        " folder; install cartnet again"
    )
