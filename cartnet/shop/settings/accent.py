"""Derives readable light and dark theme colours from the shop's accent colour.

Each colour is the accent itself if that has enough contrast. Otherwise it is the
nearest darker shade in the light theme, and the nearest lighter one in the dark theme.
The nearest shade of black or white would be a grey, in which buttons look disabled, so
black becomes almost white in the dark theme, and white almost black in the light one.
"""

from bisect import bisect_left
from collections.abc import Callable
from typing import Final, NamedTuple

DEFAULT_ACCENT: Final = "#2a50d3"
"""The accent of a shop that has chosen none, as in ``css/base.css``."""

_BLACK: Final = "#000000"
_WHITE: Final = "#ffffff"
_TEXT_CONTRAST: Final = 4.5
"""The contrast that level AA of WCAG 2 requires of text."""
_INVERTED_CONTRAST: Final = 15
"""The contrast of a black or white accent that has been inverted."""
_DARK_CARD: Final = "#161616"
"""The background of the storefront's dark cards: --surface in css/shop/page.css."""
_SOFT_SHARE: Final = 0.08
"""The share of the accent that is mixed into a card's background to tint it."""


class Palette(NamedTuple):
    """The colours of one theme, each as ``#rrggbb``.

    :ivar text: Links, icons and focus rings. It is readable on every surface.
    :ivar soft: A tinted background for highlights, such as a selected option.
    :ivar fill: The background of buttons, with text in ``on_fill``.
    """

    text: str
    text_hover: str
    soft: str
    fill: str
    fill_hover: str
    on_fill: str


def palettes(accent: str) -> tuple[Palette, Palette]:
    """Return the palettes of the light and the dark theme."""
    # The surfaces are --surface and --surface-3 in css/base.css. Mails use them too,
    # and they leave less contrast than the storefront's own.
    light = _palette(
        accent,
        _darken,
        surface=_WHITE,
        greyest_surface="#e7eaf0",
        card=_WHITE,
        fill_contrast=1.25,
        grey_chroma=10,
    )
    dark = _palette(
        accent,
        _lighten,
        surface="#151920",
        greyest_surface="#262c37",
        card=_DARK_CARD,
        fill_contrast=3,
        grey_chroma=40,
    )
    return light, dark


def _palette(
    accent: str,
    shade: Callable[[str, int], str],
    *,
    surface: str,
    greyest_surface: str,
    card: str,
    fill_contrast: float,
    grey_chroma: int,
) -> Palette:
    """Return one theme's palette.

    :param grey_chroma: the chroma up to which a shade of the accent looks grey. A cream
        keeps its tint when it is darkened, but an ink blue loses it when lightened.
    """

    def nearest(background: str, contrast: float) -> str:
        steps = bisect_left(
            range(256), contrast, key=lambda n: _contrast(shade(accent, n), background)
        )
        return shade(accent, steps)

    if _chroma(accent) <= grey_chroma and _contrast(accent, surface) < fill_contrast:
        text = fill = nearest(surface, _INVERTED_CONTRAST)
    else:
        text = nearest(greyest_surface, _TEXT_CONTRAST)
        fill = nearest(surface, fill_contrast)
    on_fill = _WHITE if _contrast(_WHITE, fill) >= _TEXT_CONTRAST else _BLACK
    return Palette(
        text=text,
        text_hover=shade(text, 40),
        soft=_mix(card, fill, _SOFT_SHARE),
        fill=fill,
        fill_hover=(_darken if on_fill == _WHITE else _lighten)(fill, 32),
        on_fill=on_fill,
    )


def _darken(colour: str, steps: int) -> str:
    return _mix(colour, _BLACK, steps / 255)


def _lighten(colour: str, steps: int) -> str:
    """Lighten a colour by raising its red, green and blue by the same amount.

    Mixing it with white instead would make it greyer.
    """
    return "#" + bytes(min(each + steps, 255) for each in _channels(colour)).hex()


def _mix(colour: str, other: str, share: float) -> str:
    pairs = zip(_channels(colour), _channels(other), strict=True)
    return "#" + bytes(round(a + (b - a) * share) for a, b in pairs).hex()


def _channels(colour: str) -> bytes:
    return bytes.fromhex(colour[1:])


def _chroma(colour: str) -> int:
    """Return how colourful a colour is, from 0 for a grey to 255."""
    channels = _channels(colour)
    return max(channels) - min(channels)


def _contrast(first: str, second: str) -> float:
    darker, lighter = sorted((_luminance(first), _luminance(second)))
    return (lighter + 0.05) / (darker + 0.05)


def _luminance(colour: str) -> float:
    red, green, blue = (
        value / 12.92 if value <= 0.04045 else ((value + 0.055) / 1.055) ** 2.4
        for value in (each / 255 for each in _channels(colour))
    )
    return float(0.2126 * red + 0.7152 * green + 0.0722 * blue)
