"""Errors that the handlers and tasks of several features raise."""

from cartnet.base.errors import ApiError


def still_upgrading(subject: str, consequence: str, **details: str) -> ApiError:
    """Build the error for a call that must wait until a group has been upgraded."""
    message = f"{subject} is still being upgraded: {consequence}"
    return ApiError("unavailable", message, {"upgrading": True, **details})


def timed_out() -> ApiError:
    """Build the error for a background step that got no response in time."""
    return ApiError("timeout", "no response in time")


def read_timed_out() -> ApiError:
    """Build the error for a read that did not finish by its deadline."""
    return ApiError("unavailable", "the read timed out: try again")


def no_shard_map() -> ApiError:
    """Return the error for a shard command on PostgreSQL."""
    return ApiError(
        "conflict",
        "this shop is stored in PostgreSQL, where shards add no capacity and "
        "cannot be changed: add gateway processes or a larger database instead",
    )


class LeadershipLostError(Exception):
    """This replica is no longer the leader. The next leader finishes the order."""
