"""Splits an upload's values into parts that each fit in one request."""

from collections.abc import Callable, Iterable, Iterator
from typing import Final

import msgspec

from cartnet.base.limits import IMPORT_PART_BYTES_MAX, JSON_DELIMITERS_MAX

_DELIMITERS_MAX: Final = JSON_DELIMITERS_MAX // 2


def split_into_parts[T](
    values: Iterable[T], count_max: int, count_of: Callable[[T], int] = lambda _: 1
) -> Iterator[tuple[T, ...]]:
    """Yield the values in order, with as many in each part as a request can carry.

    :param count_max: The call's own limit for one part.
    :param count_of: Returns the amount that a value counts towards that limit.
    """
    part: list[T] = []
    count = length = delimiters = 0
    for each in values:
        encoded = msgspec.json.encode(each) + b","
        marks = sum(map(encoded.count, b'",[]{}'))
        if part and (
            count + count_of(each) > count_max
            or length + len(encoded) > IMPORT_PART_BYTES_MAX
            or delimiters + marks > _DELIMITERS_MAX
        ):
            yield tuple(part)
            part, count, length, delimiters = [], 0, 0, 0
        part.append(each)
        count += count_of(each)
        length += len(encoded)
        delimiters += marks
    if part:
        yield tuple(part)
