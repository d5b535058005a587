"""Errors that the handlers and tasks of several features raise."""

from __future__ import annotations

from cartnet.base.errors import ApiError


def still_upgrading(subject: str, consequence: str) -> ApiError:
    """Build the error for a call that needs a newer format version than the group's.

    Do not change the words "still being upgraded". The command line of release 0.5.0
    looks for them, while later ones use the detail ``upgrading``.
    """
    message = f"{subject} is still being upgraded: {consequence}"
    return ApiError("unavailable", message, {"upgrading": True})


def timed_out() -> ApiError:
    """Build the error for a background step that got no response in time."""
    return ApiError("timeout", "no response in time")


def read_timed_out() -> ApiError:
    """Build the error for a read that did not finish by its deadline."""
    return ApiError("unavailable", "the read timed out: try again")
