"""The style sheet that applies an accent colour to elements of the class ``branded``.

The content security policy forbids inline styles, so each colour has a file of its own.
"""

from typing import Final

from cartnet.shop.settings.accent import palettes

_PROPERTIES: Final = {
    "--accent": "text",
    "--accent-strong": "text_hover",
    "--accent-soft": "soft",
    "--accent-fill": "fill",
    "--accent-fill-strong": "fill_hover",
    "--on-accent": "on_fill",
}


def accent_styles(accent: str) -> str:
    """Return the style sheet for a colour such as ``#1a7f5a``."""
    light, dark = palettes(accent)
    declarations = "".join(
        f"  {name}: light-dark({getattr(light, field)}, {getattr(dark, field)});\n"
        for name, field in _PROPERTIES.items()
    )
    return f".branded {{\n{declarations}}}\n"
