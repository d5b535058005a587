"""A helper for counters of things that come and go, such as connections."""

from collections import Counter


def decrement[K](counter: Counter[K], key: K) -> None:
    """Subtract one, and remove the key at zero so that the counter stays small."""
    counter[key] -= 1
    if not counter[key]:
        del counter[key]
