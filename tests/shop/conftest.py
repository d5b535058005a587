import dataclasses
from typing import Any

import pytest

from tests.shop import market as market_module
from tests.shop import memory


@pytest.fixture
def true_wall_clock(monkeypatch: pytest.MonkeyPatch) -> None:
    def with_true_wall_clock(clock: Any, token_bytes: Any) -> Any:
        environment = memory.memory_seams(clock, token_bytes)
        return dataclasses.replace(
            environment, wall=lambda: memory.EPOCH + clock.seconds()
        )

    monkeypatch.setattr(market_module, "memory_seams", with_true_wall_clock)
