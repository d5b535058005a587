"""The parts of Python's database API (PEP 249) that cartnet uses."""

from collections.abc import Callable
from typing import Any, Protocol


class Cursor(Protocol):
    """The subset of a DB-API cursor that state machines and storage use."""

    def execute(self, sql: str, parameters: Any = ..., /) -> Any: ...

    def executemany(self, sql: str, parameters: Any, /) -> Any: ...

    def fetchone(self) -> Any: ...

    def fetchmany(self, size: int, /) -> list[Any]: ...

    def fetchall(self) -> list[Any]: ...


class Connection(Protocol):
    """The subset of a DB-API connection that storage uses, in autocommit mode."""

    def cursor(self) -> Any: ...

    def create_function(
        self, name: str, narg: int, func: Callable[..., Any], /
    ) -> None: ...

    def interrupt(self) -> None: ...

    def close(self) -> None: ...
