"""The net content of an item, such as ``0.75 l``."""

from decimal import Decimal


def parse(net_content: str) -> tuple[Decimal, str]:
    """Return the amount and the unit of a valid net content."""
    amount, unit = net_content.split(" ")
    return Decimal(amount), unit
