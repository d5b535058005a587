"""Keeps the documented ``from cartnet.storage import owner`` working."""

from cartnet.replication.storage import owner

__all__ = ["owner"]
