"""Errors that several features raise."""

from cartnet.shop.api.errors import still_upgrading


def test_every_command_line_recognises_an_upgrade():
    """Release 0.5.0 looks for the words, and later releases for the detail."""
    error = still_upgrading("the shop", "try again later")

    assert error.code == "unavailable"
    assert "still being upgraded" in error.message
    assert error.details == {"upgrading": True}
