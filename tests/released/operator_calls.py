"""Calls that an operator makes to one process of a mixed cluster."""

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

import pytest

from tests.system.customers import RetryingClient
from tests.system.line_clients import ErrorResponse, LineClient

PASSWORD = "of the operator"


@contextmanager
def operator_at(address: str) -> Iterator[RetryingClient]:
    with RetryingClient("operator", [address], PASSWORD) as operator:
        operator.log_in()
        yield operator


def failure(address: str, call: str, args: Any, session: str = "") -> ErrorResponse:
    """Make a call once, and return its error."""
    fields = {"session": session} if session else {}
    with LineClient(address) as line, pytest.raises(ErrorResponse) as raised:
        line.call(call, args, key="failing", **fields)
    return raised.value
