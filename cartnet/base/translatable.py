"""Marks messages for translation, without loading Babel."""


def N_(message: str) -> str:  # noqa: N802
    """Mark a message for extraction. It is translated later, where it is shown."""
    return message
