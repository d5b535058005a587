"""Patterns for products without a picture.

``placeholderImage`` in ``js/shop/components.js`` draws the same patterns in the cart.
"""

from typing import Final

SHAPES: Final = (
    "M0 0h20a20 20 0 0 1-20 20z",
    "M20 0v20a20 20 0 0 1-20-20z",
    "M20 20h-20a20 20 0 0 1 20-20z",
    "M0 20v-20a20 20 0 0 1 20 20z",
    "M10 0a10 10 0 0 1 0 20a10 10 0 0 1 0-20z",
    "M0 20l20-20v20z",
    "M0 0h10v20h-10z",
    "M0 0h20v20h-20z",
)
"""The SVG paths that a cell can have, each on a 20 by 20 grid."""


def placeholder(name: str) -> str:
    """Return an SVG image of four shapes, chosen by a hash of ``name``.

    The name itself does not appear in the markup.
    """
    bits = 2166136261  # The FNV-1a hash.
    for character in name:
        bits = (bits ^ ord(character)) * 16777619 & 0xFFFFFFFF
    bits = (bits ^ bits >> 15) * 2246822507 & 0xFFFFFFFF
    bits ^= bits >> 13
    cells = "".join(
        f'<path d="{SHAPES[bits >> 7 * cell & 7]}"'
        f' class="tone-{bits >> 7 * cell + 3 & 3}"'
        f' transform="translate({cell % 2 * 22} {cell // 2 * 22})"/>'
        for cell in range(4)
    )
    return f'<svg class="tile" viewBox="-8 -8 58 58" aria-hidden="true">{cells}</svg>'
