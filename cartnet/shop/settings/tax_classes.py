"""Translates the names of WooCommerce's tax classes into the shop's."""

from collections.abc import Container
from typing import Final

RENAMED_CLASSES: Final = {"reduced-rate": "reduced"}
"""WooCommerce's classes for which the settings suggest another name."""


def shop_class(name: str, known: Container[str]) -> str:
    """Return the shop's name for an imported tax class.

    :param known: The classes that have a rate in the settings. They keep their names.
    """
    return name if name in known else RENAMED_CLASSES.get(name, name)
